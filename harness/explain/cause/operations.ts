/**
 * The operations of a traced run as intervals: which node answered, what it had received then, and the messages that
 * led from the request to the answer. Each is told in one step, or in two if something happens in between.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import { joinNames } from '../../core/wording.ts';
import { type Attempt, attemptsOf } from '../attempts.ts';
import { type Brief, Briefing } from './brief.ts';
import { type Moment, placeOf } from './moment.ts';
import { phraseOf, unknownOutcomeText } from './operation-text.ts';
import type { Phrase } from './phrases.ts';
import type { Trace, TracedMessage } from './trace.ts';
import { TurnWords } from './turn-text.ts';
import { haveSameBytes, type Turn, Turns } from './turns.ts';

/** A traced run, with all that is needed to tell it. */
export interface Telling {
  readonly traced: Trace;
  readonly turns: Turns;
  readonly words: TurnWords;
  readonly briefing: Briefing;
}

/** `values` and `wanted` are those of `TurnWords`. */
export function tellingOf(traced: Trace, values: ReadonlySet<unknown>, wanted?: readonly TracedMessage[]): Telling {
  const turns = new Turns(traced);
  const words = new TurnWords(traced, turns, values, wanted);
  return { traced, turns, words, briefing: new Briefing({ traced, turns, words }) };
}

export interface Operation {
  readonly attempt: Attempt;
  readonly phrase: Phrase;
  /** Undefined if no node answered, or if the client combined several answers. */
  readonly answer: Answer | undefined;
  /** The turn that decided the result: that of the answer, or else that of the client. */
  readonly decision: Turn | undefined;
  /** The turns of its client, and those that their messages caused. */
  readonly turns: ReadonlySet<Turn>;
  /** The nodes to which the node that got the request sent messages because of it, which were all lost. */
  readonly missing: readonly NodeId[];
  /** The step that tells all of it. */
  readonly whole: Moment;
  /** Undefined if it has no end within the story. */
  readonly halves: readonly [begin: Moment, end: Moment] | undefined;
}

export interface Answer {
  readonly node: NodeId;
  readonly atNs: number;
  /**
   * It has received no message of another node between the request and the answer. Not for the question who leads,
   * because a node answers it from what it knows.
   */
  readonly isAlone: boolean;
}

/** The diagram shows the last messages of a long chain. */
const MAX_CHAIN = 10;

/** In the order of their invocations. An operation that ends after `endPlace` is told without its end. `only` has indices of invocations. */
export function operationsOf(telling: Telling, endPlace: number, only?: ReadonlySet<number>): readonly Operation[] {
  const { history } = telling.traced;
  const attempts = attemptsOf(history);
  return attempts
    .filter(({ id }) => only?.has(id) ?? true)
    .map((attempt) => {
      const end = history.find(({ index, process }) => index > attempt.id && process === attempt.process);
      const place = end === undefined ? undefined : placeOf(end.index, telling.traced);
      return operationOf(
        attempt,
        phraseOf(attempt, attempts),
        place !== undefined && place <= endPlace ? place : undefined,
        telling,
      );
    });
}

function operationOf(attempt: Attempt, phrase: Phrase, endPlace: number | undefined, telling: Telling): Operation {
  const { turns, traced } = telling;
  const { id, process, fromNs, toNs, outcome } = attempt;
  const { own, requests } = turnsOf(attempt, turns);
  const start = `Client ${process} ${phrase.request}`;
  const begin = {
    timeNs: fromNs,
    place: placeOf(id, traced),
    text: `${start}.`,
    brief: (briefing: Briefing) => briefing.operation(attempt, `${start}.`),
    attempt,
    messages: [],
    context: requests.slice(0, 1),
  };
  const last = turns.of(`c${process}`).findLast((turn) => turn.timeNs === toNs && turn.id < (endPlace ?? 0));
  const answering = last && answeringTurn(last, own);
  const lost = lostFrom(answering?.host ?? requests.at(-1)?.to, { attempt, own }, telling.traced);
  const missing = [...new Set(lost.map(({ to }) => to))];
  const known = { attempt, phrase, turns: own, missing };
  if (endPlace === undefined || outcome === 'info') {
    const text = outcome === 'info' ? `${start}${unknownOutcomeText(attempt)}` : begin.text;
    const begins = outcome === 'info' ? undefined : `c${process}`;
    const brief: Brief = (briefing) => briefing.operation(attempt, text);
    const whole = { ...begin, text, brief, begins, context: [...requests.slice(0, 1), ...requests.slice(-1)] };
    return { ...known, answer: undefined, decision: undefined, whole, halves: undefined };
  }
  const answer = answering && answerOf(attempt, answering, telling);
  const decision = answering ?? last;
  // The request is told already.
  const reception =
    answer !== undefined && decision?.received?.from === `c${process}`
      ? undefined
      : decision && telling.words.reception(decision, { isOfOperation: true });
  const hasDetail = reception !== undefined && !telling.traced.hasConnections;
  const texts = endTexts(attempt, phrase, answer, hasDetail ? reception.text : undefined);
  const rest = { whole: lossText(lost, 'sends', telling), end: lossText(lost, 'has sent', telling) };
  const chain = turns.chainTo(last).filter(({ timeNs }) => timeNs > fromNs);
  const told = {
    node: answer?.node,
    turn: decision,
    messages: [...(reception?.messages ?? []), ...(last?.received === undefined ? [] : [last.received]), ...lost],
    context: [...chain.slice(0, MAX_CHAIN).flatMap(({ received }) => received ?? []), ...requests.slice(-1)],
  };
  const briefOf =
    (part: 'whole' | 'end'): Brief =>
    (briefing) => {
      // If a client has asked the only node several things, its last message says little about the result.
      const isTold = hasDetail && decision && (answering !== undefined || traced.plan.reproduction.nodes.length > 1);
      const after = isTold ? briefing.reception(decision, { most: 0, isOfOperation: true }) : undefined;
      const text = endTexts(attempt, phrase, answer, after)[part];
      return briefing.operation(
        attempt,
        `${part === 'whole' ? start : ''}${text}.${/\(\d+ of \d+/.test(after ?? '') ? '' : rest[part]}`,
      );
    };
  const end = {
    ...told,
    attempt,
    timeNs: toNs,
    place: endPlace,
    text: `${texts.end}.${rest.end}`,
    brief: briefOf('end'),
  };
  const whole = {
    ...begin,
    ...told,
    untilNs: toNs,
    text: `${start}${texts.whole}.${rest.whole}`,
    brief: briefOf('whole'),
  };
  return { ...known, answer, decision, whole, halves: [{ ...begin, begins: `c${process}` }, end] };
}

/** Names the lost message, unless it has no name or a step of its own. */
function lossText(lost: readonly TracedMessage[], verb: string, { traced, words }: Telling): string {
  const [first] = lost;
  if (first === undefined) return '';
  const receivers = joinNames(lost.map(({ to }) => to));
  const isNamed = !traced.hasConnections && lost.every((one) => one.name === first.name && !words.isWanted(one));
  return isNamed && first.name !== undefined
    ? ` ${first.from} ${verb} ${first.name} to ${receivers} (lost).`
    : ` ${receivers} ${lost.length === 1 ? 'does' : 'do'} not receive it.`;
}

/** `whole` continues the request. `reception` is the message that made the node answer, or that ended the operation. */
function endTexts(
  { process, f, outcome, error }: Attempt,
  { label, what = label, answer: result }: Phrase,
  answer: Answer | undefined,
  reception: string | undefined,
): { readonly whole: string; readonly end: string } {
  const why = error === undefined ? '' : `: ${error}`;
  const finishes = `Client ${process} finishes ${what}`;
  if (answer === undefined) {
    const after = reception === undefined ? '' : `, after receiving ${reception}`;
    const end =
      outcome === 'fail' ? `fails${why}${after}` : `${f === 'whoLeads' ? 'says' : 'returns'} ${result}${after}`;
    return { whole: `. It ${end}`, end: `${finishes}. It ${end}` };
  }
  const alone = answer.isAlone ? ', without hearing from another node' : '';
  const after = reception === undefined ? alone : `, after receiving ${reception}`;
  const [present, past] =
    outcome === 'fail' ? [`refuses${why}`, `refused${why}`] : [`answers ${result}`, `answered ${result}`];
  return {
    whole: `. ${answer.node} ${present}${after}`,
    end: `${finishes}. ${answer.node} has ${past}${after}`,
  };
}

function turnsOf({ process, fromNs, toNs }: Attempt, turns: Turns) {
  const ofClient = turns.of(`c${process}`).filter(({ timeNs }) => timeNs >= fromNs && timeNs <= toNs);
  // What the client sends at the end belongs to its next operation.
  const requests = ofClient.flatMap(({ sent }) => sent).filter(({ sentNs }) => sentNs < toNs);
  const own = new Set(ofClient);
  const caused = new Set(requests);
  for (const turn of turns.all) {
    if (turn.received === undefined || !caused.has(turn.received) || own.has(turn)) continue;
    own.add(turn);
    for (const message of turn.sent) caused.add(message);
  }
  return { own, requests };
}

/**
 * The turn that sent the message with which the operation ended. Undefined if the client got other messages of that
 * name: then it has asked several nodes, or one node several things, and has made the result itself.
 */
function answeringTurn(last: Turn, own: ReadonlySet<Turn>): Turn | undefined {
  const reply = last.received;
  if (reply === undefined) return undefined;
  const [first] = own;
  const isOther = ({ id, host, received, timeNs }: Turn): boolean =>
    id < last.id &&
    host === last.host &&
    received !== undefined &&
    // The answer to the operation before.
    (timeNs > (first?.timeNs ?? 0) || first?.received === undefined) &&
    received.name === reply.name &&
    (received.from !== reply.from || !haveSameBytes(received, reply));
  return [...own].some(isOther) ? undefined : last.cause;
}

function answerOf({ f, process, fromNs }: Attempt, answering: Turn, { traced, turns }: Telling): Answer {
  const { nodes } = traced.plan.reproduction;
  const { host: node, untilNs: atNs } = answering;
  const meanwhile = turns.of(node).filter(({ timeNs }) => timeNs >= fromNs && timeNs <= atNs);
  const request = meanwhile.findLast(({ id, received }) => id <= answering.id && received?.from === `c${process}`);
  const hasHeard = meanwhile.some(
    ({ id, received }) => id > (request?.id ?? -1) && received !== undefined && nodes.includes(received.from),
  );
  return { node, atNs, isAlone: nodes.length > 1 && !hasHeard && f !== 'whoLeads' };
}

/** For each node that no message of the coordinator reached during the operation: the last one that it caused. */
function lostFrom(
  coordinator: NodeId | undefined,
  { attempt, own }: { readonly attempt: Attempt; readonly own: ReadonlySet<Turn> },
  { plan, messages }: Trace,
): readonly TracedMessage[] {
  const during = messages.filter(
    ({ from, sentNs }) => from === coordinator && sentNs >= attempt.fromNs && sentNs <= attempt.toNs,
  );
  const caused = new Set([...own].flatMap(({ sent }) => sent));
  return plan.reproduction.nodes.flatMap((node) => {
    const all = during.filter(({ to }) => to === node);
    return all.every(({ isLost }) => isLost) ? (all.findLast((message) => caused.has(message)) ?? []) : [];
  });
}

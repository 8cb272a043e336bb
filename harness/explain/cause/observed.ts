/**
 * Tells how a run of real processes failed, from what was recorded: faults, the roles that nodes reported, their logs,
 * and which node answered. Such a run cannot be repeated, so nothing proves that the failure needs each step.
 * Messages between nodes are known only under Maelstrom's protocol.
 */

import type { MessageLog } from '../../../histories/codecs/messages.ts';
import type { Op } from '../../../histories/op.ts';
import type { ConnectionLog } from '../../../histories/runs/connections.ts';
import type { LogLine } from '../../../histories/runs/merged-log.ts';
import { hasFinished, nodesIn, type StateChange } from '../../../histories/states.ts';
import { haveReadBack, trialAt, trialsIn } from '../../../histories/trials.ts';
import { outageOf } from '../../../nemesis/aiming/outage.ts';
import { classOf, POWER, RESTART } from '../../../nemesis/decisions/fault-class.ts';
import { traitsOf } from '../../../nemesis/index.ts';
import { lastingStallIn } from '../../../nemesis/stalls/stall.ts';
import { nsToMs } from '../../core/time.ts';
import { count } from '../../core/wording.ts';
import { faultsOfTrial } from '../../runner/trials/blame.ts';
import { NOT_READY } from '../../runner/trials/readiness.ts';
import { lossOf } from '../../runner/verdict/lost-write.ts';
import { type Reign, Reigns, roleText } from '../../runner/verdict/reigns.ts';
import { faultsAtServiceEnd } from '../../runner/verdict/service-end.ts';
import { type Attempt, attemptsOf } from '../attempts.ts';
import { type CallSegment, callSteps } from '../calls.ts';
import { connectionSteps } from '../connections.ts';
import { bootText, endText, type ToldFault, toldFaults } from '../faults.ts';
import { logSteps } from '../log-lines.ts';
import type { Story } from '../story-data.ts';
import { capitalize } from '../telling.ts';
import { Exchanges } from './observed-exchanges.ts';
import { type Message, Messages } from './observed-messages.ts';
import { type Observation, observationOf, type Told } from './observed-title.ts';
import { type Evidence, faultsAt, type Trail, trailOf } from './observed-trail.ts';
import { unknownOutcomeText } from './operation-text.ts';
import { faultsUntil, type PictureMessage, type PictureState, statesUntil } from './picture.ts';
import { overtakenText, type StalledThreads, type Suspect, stallText, suspectOf } from './stalled-threads.ts';
import type { Cause, Step } from './steps.ts';
import { witnessPhrase } from './witness-phrase.ts';

interface Recorded {
  readonly story: Pick<Story, 'kind' | 'verdict' | 'headline' | 'witness'> &
    Partial<Pick<Story, 'checker' | 'diskLoss'>>;
  readonly history: readonly Op[];
  readonly states: readonly StateChange[];
  readonly messages?: MessageLog | undefined;
  /** Of unchanged programs in the simulation. */
  readonly connections?: ConnectionLog | undefined;
  readonly calls?: readonly CallSegment[] | undefined;
  readonly threads?: StalledThreads | undefined;
  readonly lines?: readonly LogLine[] | undefined;
}

interface ObservedStep {
  readonly timeNs: number;
  readonly untilNs?: number;
  readonly node?: string | undefined;
  readonly text: string;
  readonly kind?: Step['kind'];
  readonly isViolation?: true | undefined;
  readonly isBackground?: true;
  readonly arrows?: readonly Omit<PictureMessage, 'step'>[];
}

const MAX_OPERATIONS = 4;
const MAX_FAULTS = 2;
const MAX_CHANGES = 2;

/** Undefined without a violation that operations or logs show, or if no node is known. */
export function observedCause(recorded: Recorded): Cause | undefined {
  const { story, history, messages: log } = recorded;
  // The harness stops every node at the end.
  const states = recorded.states.filter(({ time, up }) => up || time < (history.at(-1)?.time ?? 0));
  const nodes = nodesIn(states);
  if (story.verdict !== false || nodes.length === 0) return undefined;
  const [reigns, faults] = [new Reigns(states), toldFaults(history, nodes)];
  const run = { ...recorded, states, nodes, reigns, faults };
  const isWitness = ({ id }: Attempt): boolean => story.witness.some((one) => one.id === id);
  const messages = log && new Messages(log, nodes);
  const attempts = attemptsOf(history).map((one) => (messages && isWitness(one) ? messages.withNode(one) : one));
  const witness = attempts.filter(isWitness);
  const wrong = witness.findLast(({ id }) => story.witness.some((one) => one.id === id && one.isCulprit));
  const last = wrong ?? witness.at(-1);
  if (last === undefined) return causeInLogs(run);
  const told = (attempt: Attempt): Told => {
    const text = story.witness.find(({ id }) => id === attempt.id)?.text;
    return { attempt, phrase: witnessPhrase(attempt, { attempts, witness, text }) };
  };
  const others = witness.filter((one) => one !== last).map(told);
  const [culprit, loss] = [told(last), wrong && lossOf(wrong.id, witness, run, reigns)];
  const seen = observationOf({ culprit: wrong && culprit, others, reigns, loss });
  const named = others.filter((one) => seen.operations.includes(one));
  const shown = [...new Set([...named, ...others.toReversed()])].slice(0, MAX_OPERATIONS - 1);
  const key = story.witness.find((one) => one.key !== undefined)?.key;
  const evidence = { witness: [last, ...shown.map(({ attempt }) => attempt)] as const, attempts, faults, key };
  const followed = messages === undefined ? undefined : follow({ ...evidence, messages });
  const operations = [culprit, ...(followed?.operations.map(told) ?? shown)];
  const trials = trialsIn(history);
  const trial = haveReadBack(trials) ? trialAt(trials, endOf(last)) : undefined;
  const firstNs = Math.min(...operations.map(({ attempt }) => attempt.fromNs));
  // The earlier trials have passed their checks.
  const span = { fromNs: Math.max(firstNs, trial?.faultNs ?? 0), toNs: endOf(last) };
  const { steps: ofMessages = [], lossesNs = [] } = followed ?? {};
  const effective = (trial ? faultsOfTrial(trial, faults) : faults).filter((fault) =>
    mayMatter(fault, { messages, ofMessages, operations }),
  );
  // Messages show what became of a write. Without them, the faults at its time are the best clue.
  const missed = wrong && !messages ? shown.find(({ attempt }) => attempt.toNs < wrong.fromNs)?.attempt : undefined;
  const suspect = suspectBefore(span.toNs, run, attempts);
  const ofCluster = clusterSteps({ ...run, span, suspect, seen, faults: effective, lossesNs, missed });
  const events = [
    ...ofCluster,
    ...ofCalls(run, span, last.node, operations),
    ...quotes(
      run,
      span,
      [...witness, last].flatMap(({ node }) => node ?? []),
      wrong && { node: wrong.node, fromNs: wrong.fromNs, key: key === undefined ? undefined : String(key) },
    ),
  ];
  const times = [
    ...[...events, ...ofMessages].flatMap(({ timeNs, untilNs = timeNs }) => [timeNs, untilNs]),
    ...operations.flatMap(({ attempt }) => [attempt.fromNs, attempt.toNs]),
  ];
  const ofOperations = operations.flatMap((one) =>
    operationSteps(one, times, { isWrong: one.attempt === wrong, messages }).map(
      (step): ObservedStep => ({ ...step, kind: 'operation' }),
    ),
  );
  const steps = [...events, ...ofOperations, ...ofMessages];
  const arrivals = ofMessages.flatMap(({ arrows = [] }) => arrows.map(({ sentNs, arrivedNs = sentNs }) => arrivedNs));
  const endNs = Math.max(1, ...times.filter(Number.isFinite), ...arrivals);
  return causeOf({ ...run, suspect }, steps, seen, endNs);
}

const suspectBefore = (endNs: number, { faults, story, threads }: Run, attempts: readonly Attempt[]) =>
  suspectOf({ faults: faults.filter(({ fromNs }) => fromNs <= endNs), witness: story.witness, attempts, threads });

interface Run extends Recorded {
  readonly nodes: readonly string[];
  readonly reigns: Reigns;
  readonly faults: readonly ToldFault[];
  readonly suspect?: Suspect<ToldFault> | undefined;
}

/** For a violation without operations, such as a failed node or a cluster that does not recover. */
function causeInLogs(run: Run): Cause | undefined {
  const { story, history, nodes } = run;
  const culprit = story.witness.find(({ isCulprit }) => isCulprit);
  const timeNs = story.checker === 'liveness' ? history.at(-1)?.time : culprit?.fromNs;
  if (timeNs === undefined) return undefined;
  const named = nodes.filter((node) => node === culprit?.process);
  // The latest fault is only the probe. The story begins with those from which the node has not recovered.
  const trial = trialAt(trialsIn(history), timeNs);
  const timesNs =
    story.kind === 'replica-left-behind'
      ? lastOutageOf(named, run, timeNs)
      : (trial ? faultsOfTrial(trial, run.faults) : []).flatMap(({ decidedNs }) =>
          decidedNs <= timeNs ? decidedNs : [],
        );
  const [span, seen] = [
    { fromNs: timesNs[0] ?? timeNs, toNs: timeNs },
    { operations: [], reigns: [], timesNs },
  ];
  const quoted = [...quotes(run, span, named), ...ofCalls(run, span, named[0], [])];
  const suspect = suspectBefore(timeNs, run, attemptsOf(history));
  const hasPlace = story.diskLoss !== undefined || suspect !== undefined;
  if (quoted.length === 0 && timesNs.length === 0 && !hasPlace) return undefined;
  const violation = { timeNs, node: named[0], text: story.headline, isViolation: true } as const;
  const stuck = run.states.findLast(
    ({ node, time }) => story.kind === NOT_READY && node === named[0] && time <= timeNs,
  );
  const states = run.states.map((state) => (state === stuck ? { ...state, role: 'not ready' } : state));
  const lasting = run.faults.filter(({ event }) => !lastingStallIn(event));
  const atServiceEnd = story.checker === 'liveness' ? faultsAtServiceEnd(history, lasting) : [];
  return causeOf(
    { ...run, states, suspect },
    [...clusterSteps({ ...run, span, suspect, seen, lossesNs: [], atServiceEnd }), ...quoted, violation],
    seen,
    timeNs,
  );
}

/** When the faults were decided that last took one of these nodes out together. */
function lastOutageOf(victims: readonly string[], { faults, nodes }: Run, beforeNs: number): readonly number[] {
  const own = faults.filter(
    ({ decidedNs, event: { f, decision = null } }) =>
      decidedNs < beforeNs && outageOf({ f, value: decision }, nodes).out.some((node) => victims.includes(node)),
  );
  return own.filter(({ toNs }) => own.every(({ decidedNs }) => decidedNs <= toNs)).map(({ decidedNs }) => decidedNs);
}

/** From the last fault before the span. Nodes whose messages are known mostly log these, which the steps tell better. The last node is the suspect. */
function quotes(
  { lines = [], messages, connections, history, faults, states, nodes: all }: Run,
  span: Surroundings['span'],
  nodes: readonly string[],
  asked?: { readonly node: string | undefined; readonly fromNs: number; readonly key: string | undefined },
): readonly ObservedStep[] {
  if (messages !== undefined) return [];
  const answeredBy = asked?.node;
  const fromNs = faults.findLast(({ decidedNs }) => decidedNs <= span.fromNs)?.decidedNs ?? history[0]?.time ?? 0;
  const outage = states.findLast(
    ({ node, up, time }) => node === answeredBy && !up && time >= fromNs && time < span.toNs,
  );
  const steps = [
    ...logSteps(lines, {
      fromNs,
      toNs: span.toNs,
      calmUntilNs: faults[0]?.decidedNs ?? fromNs,
      nodes,
      answeredBy,
      asked,
      outage,
    }),
    ...connectionSteps(connections?.events ?? [], { fromNs, toNs: span.toNs, nodes: all, suspect: nodes.at(-1) }),
  ];
  // Together they would push all else off the screen.
  return connections ? steps.map((step) => ({ ...step, isBackground: true })) : steps;
}

function ofCalls(
  { calls = [], nodes }: Run,
  span: Surroundings['span'],
  suspect: string | undefined,
  told: readonly Told[],
): readonly ObservedStep[] {
  const operations = told.map(({ attempt }) => attempt);
  const steps = callSteps(calls, { ...span, nodes, suspect, operations });
  return steps.map(({ isBackground, ...step }) => ({ ...step, ...(isBackground && { isBackground }) }));
}

function causeOf(run: Run, chosen: readonly ObservedStep[], seen: Observation, endNs: number): Cause {
  const { story, nodes, states, reigns, faults } = run;
  const steps = chosen.toSorted((a, b) => a.timeNs - b.timeNs);
  const { thread } = run.suspect ?? {};
  return {
    cause: thread?.isConfirmed ? thread.sentence : (seen.title ?? seen.symptom ?? story.headline),
    kind: seen.kind ?? story.kind,
    symptom: seen.symptom ?? story.headline,
    isRecorded: true,
    ...(story.diskLoss && { diskLoss: story.diskLoss }),
    ...(thread && { thread }),
    ...(run.connections && { isSeeded: true }),
    steps: steps.map(({ timeNs, untilNs = timeNs, node, text, kind, isViolation, isBackground }) => ({
      timeMs: nsToMs(timeNs),
      ...(untilNs > timeNs && { untilMs: nsToMs(untilNs) }),
      node,
      text,
      ...(kind && { kind }),
      isViolation,
      ...(isBackground && { isBackground }),
    })),
    picture: {
      nodes,
      endNs,
      states: withOutdated(statesUntil(endNs, states), reigns, endNs),
      faults: faultsUntil(endNs, faults, nodes),
      messages: steps.flatMap(({ arrows = [] }, at) => arrows.map((arrow) => ({ step: at + 1, ...arrow }))),
      contacts: [],
    },
  };
}

const endOf = ({ fromNs, toNs }: Attempt): number => (Number.isFinite(toNs) ? toNs : fromNs);

interface Shown {
  readonly messages: Messages | undefined;
  readonly ofMessages: readonly ObservedStep[];
  readonly operations: readonly Told[];
}

/** The final healing can end a fault at once. A partition matters only if a step is during it, or explains a loss in it. */
function mayMatter({ event, lasts, decidedNs, toNs }: ToldFault, { messages, ofMessages, operations }: Shown): boolean {
  if (lasts && decidedNs === toNs) return false;
  if (messages === undefined || !traitsOf(event.nemesis).isBetweenNodes) return true;
  if (!messages.hasPeersTalking(decidedNs, toNs)) return false;
  const timesNs = ofMessages.flatMap(({ timeNs, arrows = [] }) => [timeNs, ...arrows.map(({ sentNs }) => sentNs)]);
  return (
    ofMessages.length === 0 ||
    timesNs.some((timeNs) => decidedNs <= timeNs && timeNs <= toNs) ||
    operations.some(({ attempt }) => attempt.fromNs <= toNs && endOf(attempt) >= decidedNs)
  );
}

interface Followed extends Pick<Trail, 'operations'>, Pick<Surroundings, 'lossesNs'> {
  readonly steps: readonly ObservedStep[];
}

/** The steps that the messages of Maelstrom's protocol add. */
function follow(evidence: Evidence): Followed {
  const { messages, witness } = evidence;
  const trail = trailOf(evidence);
  const { operations, notes } = trail;
  const exchanges = new Exchanges(messages, trail, Math.max(...witness.map(endOf)));
  const acts = [
    ...exchanges.all.map(({ sent: [first] }) => ({ timeNs: first.sentNs, node: first.from })),
    ...[witness[0], ...operations].map(({ toNs, node }) => ({ timeNs: toNs, node, isAnswer: true })),
  ];
  const steps = exchanges.all.map((exchange) => {
    const { sent, returned } = exchange;
    const arrows = exchanges.arrows([...sent, ...returned]);
    return { timeNs: sent[0].sentNs, node: sent[0].from, text: exchanges.text(exchange, acts), arrows };
  });
  const lossesNs = exchanges.all
    .flatMap(({ sent, returned }) => [...sent.filter((one) => trail.messages.includes(one)), ...returned])
    .filter(({ isLost, againNs }) => isLost || againNs !== undefined)
    .map(({ sentNs }) => sentNs);
  return { operations, steps: [...steps, ...notes], lossesNs };
}

interface Surroundings extends Pick<Run, 'states' | 'story' | 'nodes' | 'suspect' | 'connections'> {
  /** From the first operation that is shown to the wrong answer. */
  readonly span: { readonly fromNs: number; readonly toNs: number };
  readonly seen: Observation;
  readonly faults: readonly ToldFault[];
  readonly reigns: Reigns;
  /** When the messages of the steps were sent that the network lost or repeated. */
  readonly lossesNs: readonly number[];
  /** The earlier operation that the wrong answer contradicts, such as a lost write. */
  readonly missed?: Attempt | undefined;
  /** For a cluster that does not recover. */
  readonly atServiceEnd?: readonly ToldFault[];
}

/** The faults around the operations, each from its beginning, and the elections and crashes that followed them. */
function clusterSteps(surroundings: Surroundings): readonly ObservedStep[] {
  const { span, seen, faults, reigns, lossesNs, missed, story, nodes, atServiceEnd = [] } = surroundings;
  const begun = faults.filter(({ fromNs }) => fromNs <= span.toNs);
  const during = begun.filter(({ toNs }) => toNs >= span.fromNs);
  const explaining = seen.timesNs.flatMap((timeNs) => faultAt(timeNs, surroundings) ?? []);
  // The messages show what the network did, so other faults of the network explain nothing.
  const losing = lossesNs.flatMap((timeNs) => faultsAt(timeNs, begun));
  const others = (during.length > 0 ? during : begun.slice(-1)).filter(
    ({ event }) => losing.length === 0 || traitsOf(event.nemesis).stopsNodes,
  );
  const first = missed === undefined ? [] : faultsOfWrite(missed, during);
  const near = [
    ...atServiceEnd,
    ...first,
    ...explaining,
    ...losing,
    ...others.slice(first.length > 1 ? -1 : -MAX_FAULTS),
  ];
  const fitting = begun.filter(({ decidedNs }) => decidedNs === story.diskLoss?.timeNs);
  // Beside the power failure that fits, the earlier crashes of a single node would only distract.
  const isEarlier = ({ toNs }: ToldFault): boolean =>
    nodes.length === 1 && fitting.some(({ decidedNs }) => toNs < decidedNs);
  const shown = withStall(
    [...near.filter((fault) => !isEarlier(fault)), ...fitting],
    begun,
    surroundings.suspect?.fault,
  );
  const untold =
    missed === undefined ? [] : during.filter((fault) => !shown.includes(fault) && !lastingStallIn(fault.event));
  const sinceNs = Math.min(span.fromNs, ...shown.map(({ fromNs }) => fromNs));
  const isWithin = (timeNs: number): boolean => timeNs >= sinceNs && timeNs <= span.toNs;
  const elected = reigns.all.filter(({ isPromoted, fromNs }) => isPromoted && isWithin(fromNs));
  const successor = elected.filter(({ fromNs }) => missed !== undefined && fromNs >= missed.fromNs).slice(0, 1);
  return [
    ...shown.flatMap((fault) =>
      faultSteps(fault, surroundings).map((step, at): ObservedStep => (at === 0 ? { ...step, kind: 'fault' } : step)),
    ),
    ...untold.slice(0, 1).map(({ decidedNs }) => ({
      timeNs: decidedNs,
      text: `From here on, the steps leave out ${count(untold.length, 'faults')}. The report has all.`,
    })),
    ...[...new Set([...seen.reigns, ...successor, ...elected.slice(-MAX_CHANGES)])].map(reignStep),
    ...crashes(surroundings)
      .filter(([down]) => down !== undefined && isWithin(down.timeNs))
      .slice(-MAX_CHANGES)
      .flat()
      .filter(({ timeNs }) => isWithin(timeNs)),
  ];
}

/** A run has hundreds of stalls. Only the suspect is told, with its kill or pause. */
function withStall(shown: readonly ToldFault[], all: readonly ToldFault[], stall?: ToldFault): readonly ToldFault[] {
  const during = all.filter(({ decidedNs }) => stall && decidedNs >= stall.decidedNs && decidedNs <= stall.toNs);
  return [...new Set([...during, ...shown])].filter((fault) => fault === stall || !lastingStallIn(fault.event));
}

/** The faults in force during a write, the next one, and the next that stops nodes, which may forget the write. */
function faultsOfWrite(write: Attempt, faults: readonly ToldFault[]): readonly ToldFault[] {
  const active = faults.filter(({ decidedNs, toNs }) => decidedNs <= write.toNs && toNs >= write.fromNs);
  const later = faults.filter(({ decidedNs }) => decidedNs > write.toNs);
  const stopping = later.filter(({ event }) => traitsOf(event.nemesis).stopsNodes);
  return [...new Set([...active, ...later.slice(0, 1), ...stopping.slice(0, 1)])];
}

/** The last fault that was decided before this time. A kill takes effect before it is recorded as done. */
const faultAt = (timeNs: number, { faults, span }: Surroundings): ToldFault | undefined =>
  faults.findLast((fault) => fault.fromNs <= span.toNs && fault.decidedNs <= timeNs);

function faultSteps(fault: ToldFault, { faults, span, states, suspect, connections }: Surroundings): ObservedStep[] {
  const { decidedNs, fromNs, endingNs, toNs, text } = fault;
  if (fault === suspect?.fault) {
    const [start, overtaken] = [{ timeNs: decidedNs, text: stallText(suspect.thread) }, overtakenText(suspect.thread)];
    const end = { timeNs: toNs, text: `The thread resumes. ${overtaken}`, isBackground: true } as const;
    return overtaken && toNs <= span.toNs ? [start, end] : [start];
  }
  const nodes = states.map(({ node }) => node);
  const sentence = (clause: string): string => `${capitalize(clause, nodes)}.`;
  const [start, over] = [{ timeNs: decidedNs, untilNs: fromNs, text: sentence(text) }, endText(fault, faults)];
  // Otherwise the time in which the fault took effect reads like its duration.
  if (fault.lasts && fromNs > decidedNs && endingNs > span.toNs)
    return [{ ...start, text: `${start.text} This fault is still active after the violation.` }];
  if (over === undefined || toNs > span.toNs) return [start];
  const boot = connections && bootText(fault);
  return [start, { timeNs: endingNs, untilNs: toNs, text: boot ? `${sentence(over)} ${boot}` : sentence(over) }];
}

function reignStep(reign: Reign): ObservedStep {
  const { node, fromNs, isPromoted } = reign;
  return { timeNs: fromNs, node, text: `${node} ${isPromoted ? 'becomes' : 'is'} ${roleText(reign)}.` };
}

/** Each time that a node went down without a fault that tells so, with its restart. */
function crashes({ states, faults }: Surroundings): readonly (readonly ObservedStep[])[] {
  const stopping = faults.filter(
    ({ event: { nemesis, f, decision = null } }) =>
      traitsOf(nemesis).stopsNodes || [RESTART, POWER].includes(classOf({ f, value: decision })),
  );
  return states.flatMap((change, at) => {
    const { node, time, up } = change;
    if (up || hasFinished(change) || states.slice(0, at).findLast((state) => state.node === node)?.up !== true)
      return [];
    if (stopping.some((fault) => time <= fault.toNs && time >= fault.decidedNs)) return [];
    const restart = states.slice(at).find((state) => state.node === node && state.up);
    const back = restart === undefined ? [] : [{ timeNs: restart.time, node, text: `${node} is up again.` }];
    return [[{ timeNs: time, node, text: `${node} goes down.`, kind: 'fault' }, ...back]];
  });
}

/** Two steps if something else happens between the request and the answer. */
function operationSteps(
  told: Told,
  times: readonly number[],
  { isWrong, messages }: { readonly isWrong: boolean; readonly messages: Messages | undefined },
): readonly ObservedStep[] {
  const { process, node, fromNs, toNs, outcome, error } = told.attempt;
  const { request, answer, label } = told.phrase;
  const { requests = [], answers = [] } = messages?.of(told.attempt) ?? {};
  const contact = requests[0]?.to;
  const isSplit = times.some((timeNs) => timeNs > fromNs && timeNs < toNs);
  const to = contact === undefined || (contact === node && !isSplit) ? '' : ` to ${contact}`;
  const [start, isViolation] = [`Client ${process} ${request}${to}`, isWrong || undefined];
  if (outcome === 'info') return [{ timeNs: fromNs, text: `${start}${unknownOutcomeText(told.attempt)}`, isViolation }];
  const failure = `fails${error === undefined ? '' : `: ${error}`}`;
  const arrows = arrowsOf(told, requests[0], answers.at(-1));
  const alone = node !== undefined && messages?.isSilent(node, told.attempt) ? ', without asking anyone' : '';
  // Without messages, the node may only be the contact of the client, and have passed on the answer of another one.
  const returns = `returns ${answer}${node === undefined ? '' : ` through ${node}`}`;
  const said = node === undefined || answers.length === 0 ? undefined : `${node} answers ${answer}${alone}`;
  if (!isSplit) {
    const end = said ?? `It ${returns}`;
    return [
      { timeNs: fromNs, node, text: `${start}. ${outcome === 'ok' ? end : `It ${failure}`}.`, isViolation, arrows },
    ];
  }
  const result = said === undefined ? returns : `ends: ${said}`;
  const text = `The "${label}" of client ${process} ${outcome === 'ok' ? result : failure}.`;
  return [
    { timeNs: fromNs, text: `${start}.`, arrows: arrows.slice(0, 1) },
    { timeNs: toNs, node, text, isViolation, arrows: arrows.slice(1) },
  ];
}

const MAX_LABEL_LENGTH = 24;

/** The request and the answer. Without their messages it is not known when the node served it, so that is the middle. */
function arrowsOf(
  { attempt: { process, node, fromNs, toNs }, phrase }: Told,
  request: Message | undefined,
  answer: Message | undefined,
): readonly Omit<PictureMessage, 'step'>[] {
  if (node === undefined) return [];
  const [client, middleNs] = [`c${process}`, Math.round((fromNs + toNs) / 2)];
  const arrivedNs = request !== undefined && request.arrivedNs <= toNs ? request.arrivedNs : middleNs;
  const short = (text: string): string =>
    text.length <= MAX_LABEL_LENGTH ? text : `${text.slice(0, MAX_LABEL_LENGTH)}…`;
  return [
    { from: client, to: request?.to ?? node, label: short(phrase.label), sentNs: fromNs, arrivedNs },
    {
      from: node,
      to: client,
      label: short(phrase.answerLabel ?? phrase.answer),
      sentNs: answer?.sentNs ?? middleNs,
      arrivedNs: toNs,
    },
  ];
}

/** Marks a leader from the time at which a newer one is known. */
function withOutdated(states: readonly StateChange[], reigns: Reigns, endNs: number): readonly PictureState[] {
  const marked = states.flatMap((state, at): readonly PictureState[] => {
    const reign = state.up && state.primary === true ? reigns.of(state.node, state.time) : undefined;
    const sinceNs = reign && reigns.newerThan(reign)[0]?.fromNs;
    const untilNs = states.slice(at + 1).find(({ node }) => node === state.node)?.time ?? endNs;
    if (sinceNs === undefined || sinceNs >= Math.max(untilNs, state.time + 1)) return [state];
    return sinceNs <= state.time
      ? [{ ...state, isOutdated: true }]
      : [state, { ...state, time: sinceNs, isOutdated: true }];
  });
  return marked.sort((a, b) => a.time - b.time);
}

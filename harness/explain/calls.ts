/** Chooses the few calls of gRPC and HTTP/2 that the steps tell about a failure of unchanged programs. */
import type { Fate } from '../../histories/codecs/messages.ts';
import type { Contents } from '../core/contents.ts';
import { OBSERVER } from '../environments/sim/cluster.ts';
import { isHealthCheck } from './activity/health-checks.ts';
import type { Attempt } from './attempts.ts';
import { contentText, type Field, fieldsOf, isOpaque } from './cause/content.ts';
import { shortened } from './cause/services/protocols.ts';
import type { Window } from './faults.ts';

/** A stored segment that carries calls or their answers. */
export interface CallSegment {
  readonly from: string;
  readonly to: string;
  readonly sentNs: number;
  /** When it arrived or was lost. */
  readonly endNs: number;
  readonly fate: Fate | undefined;
  /** Parses them, so most segments are never asked. */
  calls(): readonly Contents[];
}

type Call = Contents & { readonly segment: CallSegment };

interface Near extends Window {
  readonly nodes: readonly string[];
  /** The node of the violation, if it is known. */
  readonly suspect: string | undefined;
  /** The operations that the steps tell. The first one is the wrong one. */
  readonly operations: readonly Attempt[];
}

const [MAX_FIELDS_LENGTH, MAX_LENGTH] = [80, 160];

/**
 * What the nodes have answered to the operations, the last call of another node that has reached the suspect, its
 * refusal, and a call that has not arrived. Of those, it prefers one with a value that the wrong operation has missed.
 */
export function callSteps(segments: readonly CallSegment[], { fromNs, toNs, nodes, suspect, operations }: Near) {
  const values = operations.flatMap(valuesOf);
  const stepOf = ({ segment, ...contents }: Call, start: string, timeNs = segment.sentNs) => {
    const { from, to, sentNs, endNs, fate } = segment;
    const content = textOf(contents, values);
    const arrow = {
      from,
      to,
      label: contents.name,
      content,
      sentNs,
      arrivedNs: fate === 'delivered' ? endNs : undefined,
    };
    return { timeNs, node: from, text: `${start}: ${content}.`, arrows: [arrow], isBackground: true };
  };
  const ofClients = segments.filter(({ to }) => !nodes.includes(to));
  const steps = operations.flatMap((attempt, at) => {
    const answer = answerTo(attempt, ofClients);
    // A step within an operation divides it in two.
    const timeNs = at === 0 ? undefined : attempt.toNs;
    return answer ? stepOf(answer, `${answer.segment.from} answers client ${attempt.process}`, timeNs) : [];
  });
  const inner = segments.filter(
    ({ from, to, sentNs }) =>
      sentNs <= toNs && from !== to && nodes.includes(from) && nodes.includes(to) && to === (suspect ?? to),
  );
  const heard = suspect ? inner.filter(({ fate, endNs }) => fate === 'delivered' && endNs <= toNs) : [];
  const lastOnes = callsIn(heard.toSorted((a, b) => a.endNs - b.endNs).slice(-LAST_SEGMENTS));
  const last = lastOnes.findLast(isTelling) ?? lastOnes.findLast(hasBody);
  if (last) steps.push(stepOf(last, `${last.segment.from} sends to ${last.segment.to}`));
  const refusal = last && refusalOf(last, segments, toNs);
  if (refusal) steps.push(stepOf(refusal, `${refusal.segment.from} answers ${refusal.segment.to}`));
  const dropped = inner.filter(({ sentNs, fate }) => sentNs >= fromNs && (fate === 'cut' || fate === 'loss'));
  const lostOnes = callsIn(dropped);
  const missed = missedIn(lostOnes, operations);
  const lost = missed ?? lostOnes.find(isTelling) ?? lostOnes.find(hasBody) ?? lostOnes[0];
  if (lost === undefined) return steps;
  const { from, to, fate } = lost.segment;
  const step = stepOf(lost, `${from} sends to ${to}, but ${fate === 'cut' ? 'a partition drops it' : 'it is lost'}`);
  return [...steps, { ...step, isBackground: missed === undefined }];
}

/** Headers, trailers and the resets after a partition have segments without a message. */
const LAST_SEGMENTS = 1_000;

const callsIn = (segments: readonly CallSegment[]): readonly Call[] =>
  segments.flatMap((segment) => segment.calls().map((one) => ({ ...one, segment })));

/** The next answer to that method, if it is an error. Without it, the reader would think that the call has had its effect. */
function refusalOf({ name, segment: asked }: Call, segments: readonly CallSegment[], toNs: number): Call | undefined {
  const back = segments.filter(
    ({ from, to, sentNs }) => from === asked.to && to === asked.from && sentNs >= asked.endNs && sentNs <= toNs,
  );
  const answer = callsIn(back.slice(0, LAST_SEGMENTS)).find((one) => one.name?.startsWith(`${name} `));
  return / (?:OK|reply|[123]\d\d)$/.test(answer?.name ?? '') ? undefined : answer;
}

function missedIn(calls: readonly Call[], [wrong, ...others]: readonly Attempt[]): Call | undefined {
  const seen = wrong === undefined ? [] : valuesOf(wrong);
  const carrying = others.flatMap((attempt) => {
    const missed = valuesOf(attempt).filter((value) => !seen.includes(value));
    const carries = ({ segment, fields }: Call): boolean =>
      segment.sentNs >= attempt.fromNs && fieldsOf(fields).some(({ value }) => missed.includes(String(value)));
    return calls.find(carries) ?? [];
  });
  return carrying[0];
}

/** Without the key, which many calls have. */
const valuesOf = ({ input, output }: Attempt): readonly string[] =>
  fieldsOf([input, output]).flatMap(({ path, value }) => (path.includes('key') || value === null ? [] : String(value)));

/** `KV/Put (key a, value 1)` */
function textOf({ name = '', fields, text }: Contents, values: readonly string[]): string {
  const importanceOf = ({ value }: Field): number => (values.includes(String(value)) ? 2 : isOpaque(value) ? 0 : 1);
  const shown = contentText(fields, { maxLength: MAX_FIELDS_LENGTH, importanceOf });
  return shortened([name, shown === undefined ? text : `(${shown})`].filter(Boolean).join(' '), MAX_LENGTH);
}

const hasBody = ({ fields, text }: Contents): boolean => (fields ?? text) !== undefined;

const isTelling = (call: Contents): boolean => hasBody(call) && !isHealthCheck(call);

/** Clients may share a connection, so an answer counts only if no other one fits. An empty one tells nothing new. */
function answerTo(
  { process, node, fromNs, toNs, outcome }: Attempt,
  segments: readonly CallSegment[],
): Call | undefined {
  const during = segments.filter(
    ({ sentNs, endNs, fate }) => sentNs >= fromNs && endNs <= toNs && fate === 'delivered',
  );
  const own = during.filter(({ to }) => to === `c${process}`);
  const fitting = callsIn(own.length > 0 ? own : during.filter(({ from, to }) => from === node && to !== OBSERVER));
  const [answer, other] = fitting.length === 1 ? fitting : fitting.filter(hasBody);
  const isNews = outcome !== 'ok' || fieldsOf(answer?.fields).length > 0;
  return other === undefined && isNews ? answer : undefined;
}

/**
 * Adds size, time and place to the findings of all checkers: when the affected operations were acknowledged, through which
 * nodes, and which faults were near. A checker only lists these operations. The sentences put a fault beside a violation,
 * and never call it the cause.
 */
import type { Verdict } from '../../../checkers/checker.ts';
import { at, isTimed, lengthOf } from '../../../checkers/violation.ts';
import type { Affected, Extent, Finding, Period } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { byInjection, type ToldFault as Fault, faultsWithSentences } from '../../../nemesis/told-faults.ts';
import { addTo } from '../../core/lists.ts';
import { count, joinNames, number } from '../../core/wording.ts';
import type { Verdicts } from '../result.ts';
import { faultsAtServiceEnd } from './service-end.ts';

export function withExtents(verdicts: Verdicts, history: readonly Op[], cluster?: readonly string[]): Verdicts {
  const all = Object.values(verdicts);
  if (all.every(({ valid }) => valid !== false)) return verdicts;
  const findings = all.flatMap((verdict) => (verdict.valid === false && verdict.finding) || []);
  const extended = (verdict: Verdict): Verdict =>
    verdict.valid === false ? withExtent(asLostCommit(verdict, findings), history, cluster) : verdict;
  return Object.fromEntries(Object.entries(verdicts).map(([name, verdict]) => [name, extended(verdict)]));
}

interface Found {
  readonly because?: string;
  readonly finding?: Finding;
}

/** `isolation` sees that a commit is missing, and another checker proves that it is lost. The kind stays. */
function asLostCommit<T extends Found>(found: T, others: readonly Finding[]): T {
  const { because, finding } = found;
  const id = finding?.facts.missingCommit;
  const loss = others.find(({ affected }) => affected?.how === 'lost' && affected.ids.some((one) => one === id));
  if (finding === undefined || loss?.affected === undefined) return found;
  const start = 'Lost commit, seen as an anomaly. ';
  const renamed = { ...finding, headline: start + finding.headline, affected: loss.affected };
  return { ...found, because: start + because, finding: renamed };
}

export function withExtent<T extends Found>(found: T, history: readonly Op[], cluster?: readonly string[]): T {
  const { finding } = found;
  if (finding === undefined || finding.extent !== undefined) return found;
  const ends = endsIn(history);
  const operations = finding.operations.map((one) => {
    const node = typeof one.process === 'number' ? ends.get(one.id)?.node : undefined;
    return node === undefined ? one : { ...one, node };
  });
  const faults = faultsWithSentences(history, cluster)
    .filter(({ event, isVoid }) => event.outcome !== undefined && !isVoid)
    .sort(byInjection);
  const { affected } = finding;
  const culprit = operations.findLast(({ role }) => role === 'culprit');
  const last = culprit && ends.get(culprit.id);
  const around = () => (last === undefined ? aroundFailure(finding, history, faults) : aroundAnswer(last, faults));
  const extent = affected ? extentOf(affected, ends, faults) : around();
  // The lists of reads can be long, and the extent has their nodes.
  const { lackedBy: _, foundBy: _found, ...kept } = affected ?? {};
  return {
    ...found,
    finding: { ...finding, operations, ...(affected && { affected: kept }), ...(extent && { extent }) },
  };
}

type Instant = Pick<Op, 'index' | 'time'>;

/** The completion of an operation. */
interface End extends Instant {
  readonly isOk: boolean;
  readonly isTimed: boolean;
  readonly node: string | undefined;
}

/** By the index of the invocation. */
function endsIn(history: readonly Op[]): ReadonlyMap<number, End> {
  const [calls, ends] = [new Map<Op['process'], Op>(), new Map<number, End>()];
  // The only node of a cluster is not worth naming.
  const hasNodes = new Set(history.map((op) => (op.type === 'ok' && op.node) || '').filter(Boolean)).size > 1;
  for (const op of history) {
    const { process, type, index, time } = op;
    const call = calls.get(process);
    if (type === 'invoke') calls.set(process, op);
    else if (call !== undefined) {
      const hasTimes = isTimed({ id: call.index, callTime: call.time, returnTime: time, completion: index });
      const node = op.type === 'ok' && hasNodes ? op.node : undefined;
      ends.set(call.index, { index, time, isOk: type === 'ok', isTimed: hasTimes, node });
    }
  }
  return ends;
}

const NOUNS = {
  lost: ['missing write', 'acknowledged'],
  missed: ['undelivered write', 'acknowledged'],
  repeated: ['repeated operation', 'acknowledged'],
  wrong: ['wrong answer', 'given'],
} as const;

const MOST_PERIODS_TOLD = 3;

function extentOf(affected: Affected, ends: ReadonlyMap<number, End>, faults: readonly Fault[]): Extent | undefined {
  const endsOf = (ids: readonly number[] = []): End[] =>
    ids.flatMap((id) => ends.get(id) ?? []).sort((a, b) => a.index - b.index);
  const all = endsOf(affected.ids);
  if (all.length === 0 || !Object.hasOwn(NOUNS, affected.how)) return undefined;
  const [noun, verb] = NOUNS[affected.how];
  const whole = periodOf(all, []);
  const periods = periodsOf(all, faults);
  const subject = all.length === 1 ? `The ${noun} was` : `The ${number(all.length)} ${noun}s were`;
  const when = all.every((end) => end.isTimed) ? spanText(whole) : '';
  const nodes = nodesOf(all);
  const clauses = [when, through(nodes)].filter((clause) => clause !== '');
  const [lacking, finding] = [nodesOf(endsOf(affected.lackedBy)), endsOf(affected.foundBy)];
  const seen = finding.at(-1);
  const [them, some] = all.length === 1 ? ['it', 'it'] : ['them', 'at least one of them'];
  const sentences = [
    ...(all.length > 1 || clauses.length > 0 ? [`${subject} ${[verb, clauses.join(', ')].join(' ').trim()}.`] : []),
    ...periodTexts(periods, all.length),
    ...(lacking.length > 0 ? [`At the end, reads ${through(lacking)} lack ${some}.`] : []),
    ...(seen?.isTimed
      ? [`${['Reads', through(nodesOf(finding))].join(' ').trim()} found ${some}, last at ${at(seen.time)}.`]
      : []),
    ...(affected.foundBy?.length === 0 ? [`No other operation ever read ${them}.`] : []),
  ];
  return { ...whole, nodes, ...(lacking.length > 0 && { lackingNodes: lacking }), periods, sentences };
}

/** Splits operations where a fault begins or ends between them. */
function periodsOf(ends: readonly End[], faults: readonly Fault[]): readonly Period[] {
  const groups = new Map<string, End[]>();
  for (const end of ends) {
    const near = [nextAfter(end, faults), ...activeAt(end, faults)];
    addTo(groups, near.map((fault) => fault && `${fault.event.index} ${fault.fromNs}`).join(), end);
  }
  return Array.from(groups.values(), (group) => periodOf(group, faults));
}

/** `ends` is not empty, and has the same faults throughout. */
function periodOf(ends: readonly End[], faults: readonly Fault[]): Period {
  const [first, last] = [ends[0], ends.at(-1)];
  if (first === undefined || last === undefined) throw new Error('a period without operations');
  const [next, active] = [nextAfter(last, faults), activeAt(last, faults)];
  return {
    count: ends.length,
    fromNs: first.time,
    toNs: last.time,
    ...(active.length > 0 && { activeFaults: active.map(nearFault) }),
    ...(next && { nextFault: nearFault(next) }),
  };
}

/** The event of a strike is its decision, which can be much earlier. */
const isAfter = ({ event, isStrike, fromNs }: Fault, { index, time }: Instant): boolean =>
  isStrike ? fromNs > time : event.index > index;

const nextAfter = (end: End, faults: readonly Fault[]): Fault | undefined =>
  faults.find((fault) => isAfter(fault, end));

/** Only those that had certainly taken effect, and had not begun to end. */
const activeAt = (instant: Instant, faults: readonly Fault[]): readonly Fault[] =>
  faults.filter((fault) => fault.lasts && !isAfter(fault, instant) && instant.time < fault.endingNs);

const nearFault = ({ event, text, decidedNs, fromNs }: Fault) => ({
  nemesis: event.nemesis,
  text,
  decidedNs,
  fromNs,
});

function periodTexts(periods: readonly Period[], total: number): readonly string[] {
  const [only] = periods;
  if (only !== undefined && periods.length === 1) return faultTexts(only);
  const largest = periods.toSorted((a, b) => b.count - a.count).slice(0, MOST_PERIODS_TOLD);
  const others = total - largest.reduce((sum, period) => sum + period.count, 0);
  return [
    ...periods
      .filter((period) => largest.includes(period))
      .map((period) => [`${number(period.count)} of them ${spanText(period)}.`, ...faultTexts(period)].join(' ')),
    ...(others > 0
      ? [`${number(others)} more in ${count(periods.length - largest.length, 'periods')} between other faults.`]
      : []),
  ];
}

function faultTexts({ toNs, activeFaults = [], nextFault }: Omit<Period, 'count' | 'fromNs'>): readonly string[] {
  const active = activeFaults.map(({ text, fromNs }) => `${text} (since ${at(fromNs)})`);
  const texts = active.length === 0 ? [] : [`Faults at that time: ${active.join('; ')}.`];
  if (nextFault === undefined) return texts;
  const { text, decidedNs, fromNs } = nextFault;
  // A real fault takes effect at some time between its decision and its outcome.
  const when = at(decidedNs) === at(fromNs) ? `at ${at(fromNs)}` : `between ${at(decidedNs)} and ${at(fromNs)}`;
  const gap = decidedNs > toNs ? `, begun ${lengthOf(decidedNs - toNs)} later` : '';
  return [...texts, `Next fault${gap}: ${text} (${when}).`];
}

const spanText = ({ fromNs, toNs }: Period): string =>
  at(fromNs) === at(toNs) ? `at ${at(toNs)}` : `from ${at(fromNs)} to ${at(toNs)}`;

/** Empty if the node of one is not known, because the list would seem complete. */
function nodesOf(ends: readonly End[]): readonly string[] {
  const nodes = ends.flatMap(({ node }) => node ?? []);
  if (nodes.length < ends.length) return [];
  return [...new Set(nodes)].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/** A node may pass a request on, so the history shows only the node of the client. */
const through = (nodes: readonly string[]): string => (nodes.length === 0 ? '' : `through ${joinNames(nodes)}`);

/** For a finding that has only a witness. */
function aroundAnswer(end: End, faults: readonly Fault[]): Extent | undefined {
  if (!end.isOk || !end.isTimed) return undefined;
  const nodes = nodesOf([end]);
  const { sentences, ...around } = faultsUntil(end, faults) ?? { fromNs: end.time, toNs: end.time, sentences: [] };
  if (nodes.length + sentences.length === 0) return undefined;
  const answer = [`The marked operation returned at ${at(end.time)}`, through(nodes)].join(' ').trim();
  return { ...around, nodes, sentences: [[`${answer}.`, ...sentences].join(' ')] };
}

/** For a finding about nodes, or about their recovery. */
function aroundFailure(
  { kind, timeNs }: Finding,
  history: readonly Op[],
  faults: readonly Fault[],
): Extent | undefined {
  const isStandstill = ['no-recovery', 'clients-not-served', 'keys-not-served'].includes(kind);
  const time = isStandstill ? history.at(-1)?.time : timeNs;
  if (time === undefined) return undefined;
  // A node can fail while the fault is injected, before its outcome is recorded.
  if (faults.some(({ decidedNs, fromNs }) => decidedNs < time && time < fromNs)) return undefined;
  const extent = faultsUntil({ index: history.findLast((op) => op.time <= time)?.index ?? -1, time }, faults);
  const atEnd = isStandstill ? faultsAtServiceEnd(history, faults) : [];
  if (extent === undefined || atEnd.every((fault) => fault === faults.at(-1))) return extent;
  const sentence = `Faults around the end of service: ${atEnd.map((fault) => withSpan(fault, time)).join('; ')}.`;
  const isLastTold = extent.activeFaults === undefined && atEnd.at(-1) === faults.at(-1);
  return { ...extent, sentences: [sentence, ...(isLastTold ? [] : extent.sentences)] };
}

/** The faults that were active at an instant, or else the last one. A later fault cannot have to do with it. */
function faultsUntil({ index, time }: Instant, faults: readonly Fault[]): Extent | undefined {
  const activeFaults = activeAt({ index, time }, faults).map(nearFault);
  const instant = { fromNs: time, toNs: time, nodes: [] };
  if (activeFaults.length > 0) return { ...instant, activeFaults, sentences: faultTexts({ toNs: time, activeFaults }) };
  const last = faults.findLast((fault) => !isAfter(fault, { index, time }));
  if (last === undefined) return undefined;
  return { ...instant, sentences: [`Last fault before: ${withSpan(last, time)}.`] };
}

function withSpan(fault: Fault, untilNs: number): string {
  const { lasts, fromNs, toNs } = fault;
  return `${nearFault(fault).text} (${lasts ? `${at(fromNs)} to ${at(Math.min(toNs, untilNs))}` : `at ${at(fromNs)}`})`;
}

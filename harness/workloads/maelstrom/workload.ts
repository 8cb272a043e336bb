/**
 * What the workloads of Maelstrom share: their contract, the checkers of answers and availability, their ends, and the
 * sentence for a violation that Maelstrom lets pass.
 */

import type { AnyChecker, Checker, Item, Verdict } from '../../../checkers/checker.ts';
import { QUIET_SECONDS } from '../../../checkers/contents/settled.ts';
import { functionOf, withEveryKind } from '../../../checkers/each-kind.ts';
import { mostFrequentError } from '../../../checkers/exceptions.ts';
import { healedAt, healingText, nemesisBites } from '../../../checkers/nemesis.ts';
import { okFraction } from '../../../checkers/ok-fraction.ts';
import { Servers } from '../../../checkers/servers.ts';
import { doubtAboutKeys, type KeysOf, keysText, uncheckedIn, unservedKeys } from '../../../checkers/unserved-keys.ts';
import { at, invalid, operationAt, shownWithCulprit, withMore } from '../../../checkers/violation.ts';
import type { Invocation, Op, Output, Vocabulary } from '../../../histories/op.ts';
import { traitsOf } from '../../../nemesis/index.ts';
import type { Settings } from '../../../targets/settings.ts';
import type { Json } from '../../core/json.ts';
import { msToNs, secondsToNs } from '../../core/time.ts';
import { from, repeat } from '../../generators/basic.ts';
import { phases, sequence } from '../../generators/composition.ts';
import type { Generator, GeneratorContext } from '../../generators/generator.ts';
import { clients, eachThread } from '../../generators/threads.ts';
import { delay, limit, sleep, untilOk } from '../../generators/timing.ts';
import { RETRY_DELAY_MS, retryUntilOk } from '../ending.ts';
import type { AnyWorkload, FinalOptions, LoadOptions, Workload } from '../workload.ts';
import { type Body, isUnanswered, isUnavailable, malformationIn, type Request } from './requests.ts';
import { settingOf } from './settings.ts';

export interface MaelstromWorkload extends AnyWorkload {
  /** Performs an operation, as `AnyClient.invoke` does. Clients have no state, so any part of a run can be repeated. */
  invoke(request: Request, invocation: Invocation): Promise<Json>;
  /** A request that each node gets after `init`. */
  setup?(nodes: readonly string[], settings: Settings): Body;
  /** The default of `--op-timeout`. */
  timeoutSeconds(latencyMs: number): number;
}

interface Parts<V extends Vocabulary>
  extends Workload<V>,
    Partial<Pick<MaelstromWorkload, 'setup' | 'timeoutSeconds'>> {
  invoke(request: Request, invocation: Invocation<V>): Promise<Output<V>>;
  /** Whether each node has to answer at the end, even one that has never served. */
  readonly needsEveryNode?: boolean;
}

export const TIMEOUT_SECONDS = 5;

export function maelstromWorkload<V extends Vocabulary>(parts: Parts<V>): MaelstromWorkload {
  const { needsEveryNode: _, ...workload } = parts;
  return {
    timeoutSeconds: () => TIMEOUT_SECONDS,
    ...workload,
    checkers: (options) => [
      answers,
      ...workload.checkers(options),
      okFraction(Number(settingOf(options.settings, 'availability'))),
    ],
    finalGenerator: (options) => phases<Invocation>(workload.finalGenerator(options), untilPeersServe(options)),
    adjust(checker, options) {
      if (checker.name === 'liveness') return withFollowers(checker, options, parts);
      return checker.name === 'nemesis' ? withSilentNodes(checker) : checker;
    },
  };
}

/** Adds to a violation why the user may have seen the same program pass. `reason` is a clause about Maelstrom. */
export const stricter = (verdict: Verdict, reason: string): Verdict =>
  verdict.valid === false ? withMore(verdict, `This is stricter than Maelstrom, which ${reason}.`) : verdict;

/** A run has thousands of keys, so the end reads and writes only samples of this size, from all times of the run. */
export const FINAL_KEYS = 64;

/** For a checker of the final reads, which count only if nodes had a quiet time after all writes that it sees. */
export const beforeRewrites = <V extends Vocabulary>(
  checker: Checker<V>,
  isRewrite: (op: Op<V>) => boolean,
): Checker<V> => ({
  ...checker,
  check(history, signal) {
    const first = history.findIndex((op) => op.process !== 'nemesis' && isRewrite(op));
    return checker.check(first < 0 ? history : history.slice(0, first), signal);
  },
});

export const withEvidence = (verdict: Verdict, more: Verdict['evidence']): Verdict => ({
  ...verdict,
  evidence: { ...verdict.evidence, ...more },
});

/** Calls an operation of a checker by the name of its request, in the table below a finding. */
export function withRequestName(verdict: Verdict, f: string, type: string): Verdict {
  if (verdict.valid !== false || verdict.finding === undefined) return verdict;
  const operations = verdict.finding.operations.map((one) =>
    one.text.startsWith(`${f} `) ? { ...one, text: type + one.text.slice(f.length) } : one,
  );
  return { ...verdict, finding: { ...verdict.finding, operations } };
}

const answers: Checker = {
  name: 'answers',
  summary: 'Each answer has the fields of its request, and no others.',
  async check(history) {
    const first = history.find((op) => malformationIn(op) !== undefined);
    if (first === undefined) return { valid: true };
    const because = `Client ${first.process} got a malformed answer at ${at(first.time)} ${malformationIn(first)}.`;
    const operations = shownWithCulprit([operationAt(history, first.index)], ({ text }) => text);
    const verdict = invalid('malformed-answer', because, { operations });
    // Maelstrom fails a run in which a kind of operation never succeeds.
    const isRare = history.some(({ type, f }) => type === 'ok' && f === first.f);
    return isRare ? stricter(verdict, 'fails no run for some malformed answers') : verdict;
  },
};

type Contacts = Pick<LoadOptions, 'nodes' | 'contactOf'>;

/** The requests after the healing to nodes that had served their kind side by side with others, and have served nothing since. */
function owedRequests(history: readonly Op[], { contactOf }: Contacts): readonly Op[] {
  const healed = healedAt(history);
  if (contactOf === undefined || healed === undefined) return [];
  const contactIn = ({ process }: Op): string => contactOf(Number(process));
  const [served, open] = [new Set<string>(), new Map<Op['process'], Op>()];
  for (const op of history.slice(healed + 1)) {
    if (op.type === 'invoke') open.set(op.process, op);
    else if (open.has(op.process) && (op.type === 'ok' || malformationIn(op) !== undefined)) served.add(contactIn(op));
  }
  const unserved = [...open.values()].filter((op) => !served.has(contactIn(op))).sort((a, b) => a.index - b.index);
  if (unserved.length === 0) return [];
  const servers = new Servers(functionOf, contactOf);
  for (const op of history.slice(0, healed)) servers.record(op);
  return unserved.filter((op) => servers.isPeer(contactIn(op), op));
}

/** The end of a workload gives up on a node early, because it may be a follower. Any other gets the whole time for recovery. */
const untilPeersServe = (options: FinalOptions): Generator<Invocation> =>
  clients(
    deferred(({ threads }) => {
      const owed = owedRequests(options.history ?? [], options);
      const last = new Map(owed.map(({ process, f, value }) => [Number(process) % threads.length, { f, value }]));
      return eachThread(retryUntilOk(from<Invocation>((_, thread) => last.get(Number(thread)) ?? null)));
    }),
  );

/** Whether a key of the load was refused by all nodes, or by one that has served any key beside others. That is no follower. */
function isKeyOwed(history: readonly Op[], { nodes, contactOf }: Contacts, keysOf: KeysOf | undefined): boolean {
  const healed = healedAt(history);
  if (contactOf === undefined || keysOf === undefined || healed === undefined) return false;
  const servers = new Servers(functionOf, contactOf);
  for (const op of history.slice(0, healed)) servers.record(op);
  return unservedKeys(history, { healed, keysOf, recoveryNs: 0 }).some(({ attempts }) => {
    const asked = new Map(attempts.map(({ call }) => [contactOf(Number(call.process)), call]));
    const isOwed = ([node, call]: readonly [string, Op]) =>
      servers.isPeer(node, call) && !servers.isSelective(node, call);
    return asked.size >= nodes || asked.entries().some(isOwed);
  });
}

/** A follower may refuse its clients for ever, with error 11. A node that has served beside others is no follower. */
function withFollowers(
  liveness: AnyChecker,
  contacts: Contacts,
  { needsEveryNode, finalKeys }: Pick<Parts<Vocabulary>, 'needsEveryNode' | 'finalKeys'>,
): AnyChecker {
  const withReason = (verdict: Verdict): Verdict => stricter(verdict, 'demands no success after healing');
  return {
    ...liveness,
    async check(history, signal) {
      const verdict = await liveness.check(history, signal);
      const { evidence } = verdict;
      if (verdict.valid === true || evidence === undefined) return verdict;
      if (owedRequests(history, contacts).length > 0) return withReason(verdict);
      const end = history.slice(healedAt(history));
      const isSilent = end.some(isUnanswered);
      const isServed = Number(evidence.succeeded) > 0 || end.some((op) => malformationIn(op) !== undefined);
      // Only the nodes that had served were asked for the keys of the load, and they may have become followers since.
      const { reads, writes, leftOut } = uncheckedIn(history);
      const last = end.findLast(({ type, process }) => (type === 'fail' || type === 'info') && process !== 'nemesis');
      const isOfFollower = () => last && isUnavailable(last) && !isKeyOwed(history, contacts, finalKeys?.keysOf);
      if (isServed && reads.length + writes.length > 0 && !isOfFollower())
        return { valid: 'unknown', because: verdict.because, evidence };
      const doubt = doubtAboutKeys(history);
      if (isServed && doubt !== undefined) return { valid: 'unknown', because: doubt, evidence };
      const unseen = [...leftOut, ...(writes.length > 0 ? [`a last write to ${keysText(writes)}`] : [])];
      const withGaps = { ...evidence, ...(unseen.length > 0 && { unseen }) };
      if (isServed && !(needsEveryNode && isSilent))
        return withEveryKind({ valid: true, evidence: withGaps }, history, {});
      if (verdict.valid !== false) return verdict;
      if (isServed || (isSilent && Number(evidence.clients) >= contacts.nodes)) return withReason(verdict);
      const because = `No request succeeded after ${healingText(history)}, but the nodes that were asked may be followers.${mostFrequentError(end)}`;
      return { valid: 'unknown', because, evidence };
    },
  };
}

/** Nodes that make ids, or that use only services, send nothing that a fault of the network could hit. */
function withSilentNodes(nemesis: AnyChecker): AnyChecker {
  return {
    ...nemesis,
    async check(history, signal) {
      const verdict = await nemesis.check(history, signal);
      const counts: { readonly [name: string]: { faults: number; bites: number } } = Object(verdict.evidence?.nemeses);
      const haveAllBegun = Object.entries(counts).every(
        ([name, { faults, bites }]) => bites > 0 || (faults > 0 && traitsOf(name).hitsOnlyMessages),
      );
      if (verdict.valid === true || !haveAllBegun) return verdict;
      const lenient = await nemesisBites([]).check(history, signal);
      const checklist = Object.keys(counts).map((name): Item => ({ kind: 'nemesis', name, state: 'held' }));
      return lenient.valid === true ? { ...lenient, checklist } : lenient;
    },
  };
}

/** Creates a generator when its turn comes, with the time and the threads of that moment. */
export function deferred<O>(create: (context: GeneratorContext) => Generator<O>): Generator<O> {
  const waiting: Generator<O> = { op: (context) => create(context).op(context), update: () => waiting };
  return waiting;
}

/** An end at which all clients try, until one of them is served. */
export const untilOneIsServed = <O>(attempts: Generator<O>): Generator<O> =>
  clients(untilOk(eachThread(delay(msToNs(RETRY_DELAY_MS), attempts))));

/** Enough for a refused client to find the leader in a small cluster. */
const FINAL_ATTEMPTS = 10;

/** An end at which the nodes get time to agree, and then each client reads once. */
export const readAfterQuiet = <O>(read: O): Generator<O> =>
  clients(sequence(sleep(secondsToNs(QUIET_SECONDS)), eachThread(limit(FINAL_ATTEMPTS, retryUntilOk(repeat(read))))));

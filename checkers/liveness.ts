/**
 * Checks that the cluster recovered: after all faults were healed, every client must be served again. It reads only
 * events after the last `heal-all`. A client thread that keeps trying a function and never succeeds is a violation.
 * There are three exceptions: every request was refused, which can be correct (another client holds the lock), the run
 * ended early, or the node of the client has ended because its files were damaged. A timeout is no refusal.
 * The same holds for each key of the load that the recovery has tried. A node that has served reads beside others may not
 * refuse them.
 */
import { nsToSeconds, secondsToNs } from '../harness/core/time.ts';
import { joinNames } from '../harness/core/wording.ts';
import type { Op, Vocabulary } from '../histories/op.ts';
import type { Checker, Verdict } from './checker.ts';
import { functionOf, type KindOptions, withEveryKind } from './each-kind.ts';
import { errorsOutside, isCrash, isUnexplained, mostFrequentError } from './exceptions.ts';
import {
  type EndedNodes,
  endedAfterDamage,
  hadDamage,
  hadFaults,
  healedAt,
  healingText,
  isRecoveryOver,
  latenessIn,
} from './nemesis.ts';
import { type AskedNodes, type StuckNode, stuckNodes } from './stuck-nodes.ts';
import { doubtAboutKeys, type KeysOf, keysText, type UnservedKey, uncheckedIn, unservedKeys } from './unserved-keys.ts';
import { invalid, withAdvice, withMore } from './violation.ts';

export interface LivenessOptions extends KindOptions {
  /**
   * Number of client threads. If the outcome of an operation is unknown, its process continues as the process with this
   * number added.
   */
  readonly concurrency: number;
  /** Time after which a client gives up a request. Default: 5. */
  readonly opTimeoutSeconds?: number;
  /** @internal With this, each key of the load must be served within `keyRecoverySeconds`. */
  readonly keysOf?: KeysOf | undefined;
  /** @internal Default: `recoverySeconds`. */
  readonly keyRecoverySeconds?: number | undefined;
  /** @internal With this, a node that has served reads beside others must do so again within `recoverySeconds`. */
  readonly askedNodes?: AskedNodes | undefined;
  /** @internal */
  readonly recoverySeconds?: number | undefined;
  /** @internal The run ends at a fixed time, although its clients may need longer. */
  readonly endsTooSoon?: boolean;
}

/**
 * If timers of the runner are late by more than this share of the timeout, requests may time out because the machine is
 * busy.
 */
const MOST_LATENESS = 0.1;

/** If each success takes this share of the timeout, abandoned requests can pile up until no answer comes in time. */
const SLOW_SHARE = 0.25;

/** So many slow successes in a row are no coincidence. */
const LAST_SUCCESSES = 3;

/** After this share of the time for recovery, a success counts as late. */
const LATE_SHARE = 0.5;

/** After healing, clients wait at least a second, because the question is whether the cluster serves, not how fast. */
export const recoveryTimeoutSeconds = (opTimeoutSeconds: number): number => Math.max(opTimeoutSeconds, 1);

/** Creates the checker `liveness`, for the recovery after all faults are healed. */
export const liveness = ({
  concurrency,
  opTimeoutSeconds = 5,
  kindOf = functionOf,
  ...internal
}: LivenessOptions): Checker => ({
  name: 'liveness',
  summary: 'At the end, when no fault is active, every client is served.',
  async check(history) {
    const healed = healedAt(history);
    if (healed === undefined) {
      return { valid: 'unknown', because: 'The run has no final phase: nothing records that all faults were healed.' };
    }
    const timeoutSeconds = recoveryTimeoutSeconds(opTimeoutSeconds);
    // The clients of the load keep their timeout until they are replaced.
    const ofLoad = new Set(history.slice(0, healed).map(({ process }) => process));
    const timeoutNsOf = (process: number) => secondsToNs(ofLoad.has(process) ? opTimeoutSeconds : timeoutSeconds);
    const counting = { concurrency, timeoutNsOf, kindOf };
    const ofClients = attemptsAfter(history.slice(healed + 1), counting);
    const spanNs = (history.at(-1)?.time ?? 0) - (history[healed]?.time ?? 0);
    // Not among the parameters, because the declarations leave out internal fields.
    const {
      keysOf,
      askedNodes,
      recoverySeconds = 0,
      keyRecoverySeconds = recoverySeconds,
      endsTooSoon = false,
    } = internal;
    const isOver = isRecoveryOver(history) && !endsTooSoon;
    const onClients = verdictOf(ofClients, nsToSeconds(spanNs), {
      isOver,
      ended: endedAfterDamage(history),
      healing: healingText(history),
    });
    const recoveryNs = secondsToNs(recoverySeconds);
    const hadTurns = isOver && uncheckedIn(history).late.length === 0;
    const unserved =
      keysOf && hadTurns ? unservedKeys(history, { healed, keysOf, recoveryNs: secondsToNs(keyRecoverySeconds) }) : [];
    const isRefusalInDoubt = onClients.valid === 'unknown' && isOver && !hadDamage(history);
    const stuck =
      askedNodes && isRefusalInDoubt ? stuckNodes(history, { ...askedNodes, healed, recoveryNs, kindOf }) : [];
    const onNodes = withNodes(onClients, stuck, history);
    const { verdict, attempts } = withKeys({ verdict: onNodes, attempts: ofClients }, unserved, history, counting);
    if (verdict.valid === true) return withUnchecked(withEveryKind(verdict, history, { kindOf }), history, attempts);
    if (verdict.valid !== false) return verdict;
    if (attempts.some(({ succeeded, errors }) => succeeded === 0 && errors.every(isUnexplained) && errors.length > 0)) {
      return inDoubt(verdict, 'But the cluster has answered, and the answers were not understood (see exceptions).');
    }
    const hanging = attempts.filter(isHanging);
    if (hanging.length > 0 && hanging.every((one) => wasGivenUp(one, attempts))) {
      return inDoubt(verdict, 'But each was tried only once, and later requests were served.');
    }
    const lateNs = (history[healed]?.time ?? 0) + spanNs * LATE_SHARE;
    if (isCatchingUp(attempts, lateNs)) {
      const doubt = inDoubt(verdict, 'But until the end, more and more clients were served.');
      return withAdvice(doubt, 'Raise --recovery or --op-timeout, or lower --concurrency.');
    }
    if (hasBrokenClient(history)) {
      return inDoubt(verdict, 'The client itself had errors (see exceptions), so this may be its fault.');
    }
    const fastestSeconds = fastestOf(successesIn(history.slice(0, healed), kindOf));
    if (fastestSeconds >= timeoutSeconds * SLOW_SHARE && attempts.some(({ tried, refused }) => refused < tried)) {
      const doubt = `But even the fastest success before that took ${fastestSeconds.toFixed(1)} s, so the cluster may only be overloaded.`;
      return withAdvice(inDoubt(verdict, doubt), 'Raise --op-timeout, or lower --concurrency.');
    }
    // With faults, slow successes do not show an overload, because they may have waited for a healing.
    const slowed = hadFaults(history) ? undefined : slowedDown(history, attempts, { timeoutSeconds, kindOf });
    if (slowed !== undefined) {
      return withAdvice(inDoubt(verdict, slowed), 'Raise --op-timeout, or lower --concurrency.');
    }
    const [lateMs, timeoutMs] = [latenessIn(history), timeoutSeconds * 1_000];
    if (lateMs < timeoutMs * MOST_LATENESS) return verdict;
    return inDoubt(
      verdict,
      `But this machine was too busy to be sure: timers of the harness were up to ${lateMs} ms late, and requests time out ` +
        `after ${timeoutMs} ms. Run it again with less load on the machine, or with a longer --op-timeout.`,
    );
  },
});

const STUCK_NODES =
  'If a node is only slow to catch up, raise --recovery. If it may stay out until an operator comes, write promises: { nodesReturn: false } in the target.';

function withNodes(ofClients: Verdict, stuck: readonly StuckNode[], history: readonly Op[]): Verdict {
  const kind = stuck[0]?.kind;
  const alike = stuck.filter((one) => one.kind === kind);
  if (alike.length === 0) return ofClients;
  const nodes = alike.map(({ node }) => node).sort();
  const attempts = alike.flatMap((one) => one.attempts);
  const headline =
    `${joinNames(nodes)} did not recover: ${kind} had succeeded there, but failed in all ${attempts.length} attempts ` +
    `after ${healingText(history)}, while another node served it.`;
  const error = mostFrequentError(attempts.flatMap(({ end }) => end ?? [])).trim();
  const verdict = withAdvice(withMore(invalid('clients-not-served', headline, { nodes }), error), STUCK_NODES);
  return { ...verdict, evidence: { ...ofClients.evidence } };
}

const SLOW_KEYS = 'If old keys are only slow, raise --recovery.';

interface Judged {
  readonly verdict: Verdict;
  /** The attempts on which it rests. */
  readonly attempts: readonly Attempts[];
}

/** Keys are blamed in place of clients only if the same kind of operation has succeeded on another key. */
function withKeys(
  ofClients: Judged,
  unserved: readonly UnservedKey[],
  history: readonly Op[],
  counting: Counting,
): Judged {
  const stuck = unserved
    .filter(({ isStuck }) => isStuck)
    .flatMap(({ key, access, attempts }) => {
      const events = attempts.flatMap(({ call, end }) => (end ? [call, end] : [call]));
      return attemptsAfter(events, { ...counting, concurrency: 1 }).map((one) => ({ ...one, key, access }));
    })
    .filter(({ f }) => ofClients.attempts.some((other) => other.f === f && other.succeeded > 0));
  const first = stuck.find(isHanging) ?? (ofClients.verdict.valid === true ? stuck[0] : undefined);
  if (first === undefined) return ofClients;
  const { key, access, tried, errors } = first;
  const alike = unserved.filter((one) => one.access === access).map((one) => String(one.key));
  const others = [...new Set([...alike, ...uncheckedIn(history).writes])].filter((one) => one !== String(key));
  const ofOthers = others.length === 0 ? '' : `The last ${access} of ${keysText(others)} did not succeed either.`;
  const more = (ofOthers + mostFrequentError(errors)).trim();
  const evidence = { ...ofClients.verdict.evidence, keys: [String(key), ...others] };
  const judged = (verdict: Verdict): Judged => ({ verdict, attempts: [...ofClients.attempts, first] });
  if (!isHanging(first)) {
    const because = `After ${healingText(history)}, every ${access} of key ${key} was refused.`;
    return judged(withMore({ valid: 'unknown' as const, because, evidence }, more));
  }
  const headline = `Key ${key} did not recover: none of ${tried} ${access}s succeeded after ${healingText(history)}, although other keys were served.`;
  const verdict = { ...withAdvice(withMore(invalid('keys-not-served', headline), more), SLOW_KEYS), evidence };
  if (!hadDamage(history)) return judged(verdict);
  if (ofClients.verdict.valid === false) return ofClients;
  return judged(inDoubt(verdict, 'But files were damaged, and a system may rightly stop serving their data.'));
}

/** Nobody has seen whether the last writes to a key have survived, if no read of it succeeded after the last fault. */
function withUnchecked(verdict: Verdict, history: readonly Op[], attempts: readonly Attempts[]): Verdict {
  const { reads, writes, leftOut } = uncheckedIn(history);
  const unseen = [verdict.evidence?.unseen ?? [], leftOut].flat();
  const evidence = { ...verdict.evidence, ...(unseen.length > 0 && { unseen }) };
  const doubt = doubtAboutKeys(history);
  if (doubt !== undefined) return { valid: 'unknown', because: doubt, evidence };
  if (reads.length + writes.length === 0) return { ...verdict, evidence };
  const more = reads.length > 1 ? ` and ${reads.length - 1} more reads` : '';
  const because =
    reads.length > 0
      ? `The last writes were not checked: ${reads[0]}${more} did not succeed after ${healingText(history)}.`
      : `No write of ${keysText(writes)} succeeded after ${healingText(history)}.`;
  return { valid: 'unknown', because: because + mostFrequentError(attempts.flatMap(({ errors }) => errors)), evidence };
}

/** Whether the client did not repeat its only attempt, although the cluster later served that client or that kind. */
const wasGivenUp = ({ thread, f, tried, errors: [error] }: Attempts, all: readonly Attempts[]): boolean =>
  tried === 1 &&
  error !== undefined &&
  all.some((other) => (other.thread === thread || other.f === f) && (other.firstSuccessNs ?? 0) > error.time);

/** Whether several clients had their first success so late: the cluster is overloaded, and works off its clients. */
const isCatchingUp = (attempts: readonly Attempts[], lateNs: number): boolean =>
  threadsOf(attempts.filter(({ firstSuccessNs = 0 }) => firstSuccessNs > lateNs)).length > 1 &&
  attempts.some(({ firstSuccessNs = lateNs }) => firstSuccessNs < lateNs);

/** The kind and the duration of each success, in the order of their ends. */
function successesIn(history: readonly Op[], kindOf: Counting['kindOf']) {
  const invoked = new Map<Op['process'], Op>();
  const successes: { readonly kind: string; readonly seconds: number }[] = [];
  for (const op of history) {
    if (op.type === 'invoke') invoked.set(op.process, op);
    const call = op.type === 'ok' ? invoked.get(op.process) : undefined;
    if (call !== undefined) successes.push({ kind: kindOf(call), seconds: nsToSeconds(op.time - call.time) });
  }
  return successes;
}

/** 0 if nothing has succeeded. */
const fastestOf = (successes: readonly { readonly seconds: number }[]): number =>
  successes.reduce((fastest, { seconds }) => Math.min(fastest, seconds), successes[0]?.seconds ?? 0);

/**
 * A sentence if the last successes of an unserved kind were all slow. The answers of an overloaded cluster take longer
 * and longer until none comes in time, but a cluster that hangs answers as usual until it stops.
 */
function slowedDown(
  history: readonly Op[],
  attempts: readonly Attempts[],
  { timeoutSeconds, kindOf }: { readonly timeoutSeconds: number } & Pick<Counting, 'kindOf'>,
): string | undefined {
  const successes = successesIn(history, kindOf);
  for (const unserved of new Set(attempts.filter(isHanging).map(({ f }) => f))) {
    const last = successes.filter(({ kind }) => kind === unserved).slice(-LAST_SUCCESSES);
    if (last.length < LAST_SUCCESSES || fastestOf(last) < timeoutSeconds * SLOW_SHARE) continue;
    return (
      `But the last ${last.length} successes of ${unserved} took at least ${fastestOf(last).toFixed(1)} s each, ` +
      'without any fault, so the cluster may only be overloaded.'
    );
  }
  return undefined;
}

/** A crashed client can look like a cluster that does not recover. */
function hasBrokenClient<V extends Vocabulary>(history: readonly Op<V>[]): boolean {
  if (errorsOutside(history).some(({ kind }) => kind === 'uncaught')) return true;
  return history.some((op) => op.process !== 'nemesis' && 'error' in op && isCrash(op.error));
}

const inDoubt = ({ because, evidence = {} }: Exclude<Verdict, { valid: true }>, doubt: string) => ({
  valid: 'unknown' as const,
  because: `${because} ${doubt}`,
  evidence,
});

/** The operations of one client thread that are of one kind. */
interface Attempts {
  readonly thread: number;
  readonly f: string;
  tried: number;
  succeeded: number;
  firstSuccessNs?: number;
  /** How many certainly did not happen, and how many of those ended before the timeout. */
  failed: number;
  refused: number;
  /** The completions that are not `ok`. */
  readonly errors: Op[];
}

interface Recovery {
  /** Whether the time of the plan is over. */
  readonly isOver: boolean;
  readonly ended: EndedNodes;
  /** See `healingText`. */
  readonly healing: string;
}

function verdictOf(attempts: readonly Attempts[], seconds: number, { isOver, ended, healing }: Recovery): Verdict {
  const sum = (of: (one: Attempts) => number): number => attempts.reduce((total, one) => total + of(one), 0);
  const clients = new Set(attempts.map(({ thread }) => thread)).size;
  const unserved = attempts.filter(({ succeeded }) => succeeded === 0);
  const [hanging, refused] = [attempts.filter(isHanging), unserved.filter(isRefused)];
  const [tried, succeeded] = [sum((one) => one.tried), sum((one) => one.succeeded)];
  const evidence = { clients, tried, succeeded, unserved: threadsOf(unserved).length };
  const unknown = (because: string): Verdict => ({ valid: 'unknown', because, evidence });
  if (tried === 0) return unknown(`No operation was tried after ${healing}.`);
  if (unserved.length === 0) return { valid: true, evidence };
  if (!isOver) return unknown('The run ended before every client had the time to be served again.');
  // Nodes that have ended refuse their clients, and all others must be served. If nobody is served, all clients may belong
  // to one such node.
  const haveAllFailed = unserved.every((one) => one.failed === one.tried);
  const isExcused = haveAllFailed || succeeded > 0 || !ended.isMinority;
  if (ended.nodes.length > 0 && isExcused) {
    if (succeeded > 0 && haveAllFailed) return { valid: true, evidence: { ...evidence, ended: ended.nodes } };
    return unknown(
      `${tried - succeeded} of ${tried} operations did not succeed after all faults were healed, but ` +
        `${ended.nodes.join(' and ')} had ended because of damaged files, which is right.`,
    );
  }
  const errorOf = (some: readonly Attempts[]): string => mostFrequentError(some.flatMap(({ errors }) => errors));
  if (succeeded === 0) {
    const because =
      `The cluster did not recover: none of ${tried} operations by ${clients} clients ` +
      `succeeded in the ${seconds.toFixed(1)} s after ${healing}.`;
    const kinds = [...new Set(attempts.map(({ f }) => f))];
    const details =
      kinds.length === 1 ? [`The clients tried only ${kinds[0]}, so other operations may still work.`] : [];
    return { ...withMore(invalid('no-recovery', because, { details }), errorOf(unserved).trim()), evidence };
  }
  if (hanging.length > 0) {
    const because = unservedText(attempts, `in the ${seconds.toFixed(1)} s after ${healing}`);
    return { ...withMore(invalid('clients-not-served', because), errorOf(hanging).trim()), evidence };
  }
  return unknown(
    `After ${healing}, every request of ${threadsOf(refused).length} of ${clients} clients was refused: ${listed(refused)}.${errorOf(refused)}`,
  );
}

/** "8 of 8 clients" would read as if nothing worked, so kinds of operations that fail for everybody are named as such. */
function unservedText(attempts: readonly Attempts[], when: string): string {
  const kindsOf = (some: readonly Attempts[]): readonly string[] => [...new Set(some.map(({ f }) => f))];
  const hanging = attempts.filter(isHanging);
  const [kinds, served] = [kindsOf(hanging), kindsOf(attempts.filter(({ succeeded }) => succeeded > 0))];
  const [affected, clients] = [threadsOf(hanging).length, threadsOf(attempts).length];
  if (clients === 1 || affected < clients || kinds.some((kind) => served.includes(kind)))
    return `The cluster did not recover for ${affected} of ${clients} clients: ${listed(hanging)} never succeeded ${when}.`;
  const tried = attempts.reduce((total, one) => total + (kinds.includes(one.f) ? one.tried : 0), 0);
  return (
    `The cluster did not recover for ${joinNames(kinds)}: none of ${tried} attempts by ${clients} clients ` +
    `succeeded ${when}, although ${joinNames(served)} did.`
  );
}

interface Counting {
  readonly concurrency: number;
  timeoutNsOf(process: number): number;
  kindOf(operation: Op): string;
}

/** Counts operations that were invoked after healing. */
function attemptsAfter(events: readonly Op[], { concurrency, timeoutNsOf, kindOf }: Counting): readonly Attempts[] {
  const found = new Map<string, Attempts>();
  const open = new Map<Op['process'], { readonly attempts: Attempts; readonly sinceNs: number }>();
  for (const op of events) {
    const { process, type, time } = op;
    if (process === 'nemesis') continue;
    if (type === 'invoke') {
      const thread = process % concurrency;
      const f = kindOf(op);
      const key = `${thread} ${f}`;
      const attempts = found.get(key) ?? { thread, f, tried: 0, succeeded: 0, failed: 0, refused: 0, errors: [] };
      found.set(key, attempts);
      attempts.tried++;
      open.set(process, { attempts, sinceNs: time });
      continue;
    }
    const begun = open.get(process);
    if (begun === undefined) continue;
    open.delete(process);
    const { attempts, sinceNs } = begun;
    if (type === 'ok') {
      attempts.succeeded++;
      attempts.firstSuccessNs ??= time;
    } else attempts.errors.push(op);
    if (type !== 'fail') continue;
    attempts.failed++;
    // A read without an answer has failed, too, because it changes nothing.
    if (time - sinceNs < timeoutNsOf(process)) attempts.refused++;
  }
  return [...found.values()];
}

const isRefused = ({ tried, failed, refused }: Attempts): boolean => failed === tried && refused > 0;
const isHanging = (attempts: Attempts): boolean => attempts.succeeded === 0 && !isRefused(attempts);
const threadsOf = (attempts: readonly Attempts[]): readonly number[] => [
  ...new Set(attempts.map(({ thread }) => thread)),
];

const MOST_LISTED = 4;

/** `client 3 (read), client 7 (write)`. */
function listed(attempts: readonly Attempts[]): string {
  const some = attempts.slice(0, MOST_LISTED).map(({ thread, f }) => `client ${thread} (${f})`);
  return [...some, ...(attempts.length > some.length ? ['...'] : [])].join(', ');
}

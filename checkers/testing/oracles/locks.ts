/** The oracles of locks with leases: tokens, fences, belief, expiry and the order of leases. */
import type { Random } from '../../../harness/core/random.ts';
import type { Op } from '../../../histories/op.ts';
import type { LockServiceOps } from '../../../histories/vocabularies.ts';
import type { Checker } from '../../checker.ts';
import { linearizableAs } from '../../locks/attempts.ts';
import { belief as beliefChecker } from '../../locks/belief.ts';
import { expiry as expiryChecker } from '../../locks/expiry.ts';
import { fencedWrites } from '../../locks/fenced-writes.ts';
import { leaseModel } from '../../locks/lease-model.ts';
import { tokenOrder } from '../../locks/tenures.ts';
import {
  answered,
  before,
  byResource,
  type Call,
  type Calls,
  type Definition,
  MS,
  someOrder,
  somePair,
  tried,
  trusted,
} from './definition.ts';
import type { Subject } from './draw.ts';
import { lockService } from './lock-service.ts';

type LockCalls = Calls<LockServiceOps>;
type LockSubject = Subject<LockServiceOps>;

const grantsIn = (calls: LockCalls) => answered(calls, 'tryAcquire', 'acquire');
type Grant = ReturnType<typeof grantsIn>[number];

const HOLDER = ['renew', 'renew', 'release', 'crash'] as const;

export const tokens = (random: Random): LockSubject => ({
  checker: tokenOrder,
  system: lockService(random, { fs: ['release', 'release', 'renew'], lasts: 1 }),
  definition: {
    objectOf: byResource,
    violates: (shown) =>
      somePair(
        grantsIn(shown),
        (a, b) => a.output.token === b.output.token || (before(a, b) && a.output.token > b.output.token),
      ),
    isChecked: (objects) => grantsIn(objects.flat()).length > 0,
  },
});

export const fence = (random: Random): LockSubject => ({
  checker: fencedWrites as unknown as Checker<LockServiceOps>,
  system: lockService(random, { fs: ['store', 'store', 'release'], lasts: 1 }),
  definition: {
    objectOf: byResource,
    violates: (shown) =>
      answered(shown, 'store').some((write) =>
        grantsIn(shown).some((grant) => before(grant, write) && grant.output.token > write.output.token),
      ),
    isChecked: (objects) => answered(objects.flat(), 'store').length > 0,
  },
});

/** What the client of a grant did next, up to and including the operation with which it stopped to hold the lock. */
function holding(grant: Grant, all: LockCalls) {
  const later = all.filter(({ process, id }) => process === grant.process && id > grant.id);
  const isOwn = (call: Call<LockServiceOps>) => byResource(call) === grant.input.resource;
  const stop = later.find(
    (call) =>
      call.f === 'tryAcquire' ||
      call.f === 'acquire' ||
      (isOwn(call) && (call.f === 'release' || call.f === 'crash')) ||
      (isOwn(call) && call.f === 'renew' && (call.outcome === 'fail' || call.outcome === 'info')),
  );
  const renewals = answered(later, 'renew').filter((call) => isOwn(call) && call.id < (stop?.id ?? Infinity));
  const leases = [
    { by: grant, until: grant.start + grant.output.waitedMs * MS + trusted(grant.input.ttlMs) },
    ...renewals.map((by) => ({ by, until: by.start + trusted(by.input.ttlMs) })),
  ];
  return { leases, stop, stoppedAt: stop?.f === 'renew' ? stop.end : (stop?.start ?? Infinity) };
}

type History = readonly Op<LockServiceOps>[];

/** The time that the completion of a call names with `beliefMs`. */
function saidIn(call: Call<LockServiceOps>, history: History): number | undefined {
  const { beliefMs } = Object(history.find(({ index, process }) => index > call.id && process === call.process)?.value);
  return beliefMs === undefined ? undefined : call.start + beliefMs * MS;
}

function beliefDefinition(areCareful: boolean): Definition<LockServiceOps> {
  const stepsOf = (grant: Grant, all: LockCalls, history: History) => {
    const { leases, stop } = holding(grant, all);
    return [
      ...leases.map(({ by, until }) => ({ by, from: by.end, until })),
      ...(stop?.f === 'renew' ? [{ by: stop, from: stop.start, until: -Infinity }] : []),
    ].map((step) => ({ ...step, said: saidIn(step.by, history) }));
  };
  const speaks = (grant: Grant, all: LockCalls, history: History) =>
    stepsOf(grant, all, history).some(({ said }) => said !== undefined);
  const beliefs = (grant: Grant, shown: LockCalls, all: LockCalls, history: History) => {
    const { leases, stop, stoppedAt } = holding(grant, all);
    const back = tried(all, 'tryAcquire', 'acquire', 'renew', 'release', 'crash').find(
      (call) =>
        call.process === grant.process && call.id > (stop?.id ?? 0) && byResource(call) === grant.input.resource,
    );
    if (areCareful || speaks(grant, all, history)) {
      return stepsOf(grant, all, history).flatMap(({ by, from, until, said = until }, i, steps) => {
        const revoked = steps.slice(i + 1).map((later) => Math.max(later.from, later.said ?? Infinity));
        const goesOn = stop?.f === 'crash' && saidIn(by, history) !== undefined;
        return shown.includes(by) && from < said
          ? { from, to: Math.min(said, goesOn ? (back?.start ?? said) : stoppedAt, ...revoked) }
          : [];
      });
    }
    const known = leases.filter(({ by }) => shown.includes(by));
    const hasLeft = stop?.f === 'tryAcquire' || stop?.f === 'acquire';
    const to = hasLeft ? Math.max(...known.map(({ by }) => by.end)) : Math.min(stoppedAt, history.at(-1)?.time ?? 0);
    return [{ from: grant.end, to }];
  };
  return {
    violates: (shown, all, history) =>
      somePair(grantsIn(shown), (one, other) => {
        if (one.input.resource !== other.input.resource) return false;
        const [mine = [], yours = []] = [one, other].map((grant) => beliefs(grant, shown, all, history));
        return mine.some((a) => yours.some((b) => a.from < b.to && b.from < a.to));
      }),
    isChecked: ([calls = []], history) =>
      grantsIn(calls).some(
        (grant) => !speaks(grant, calls, history) || beliefs(grant, calls, calls, history).length > 0,
      ),
  };
}

export function belief(random: Random): LockSubject {
  const areCareful = random.chance(0.6);
  // Trusting holders are safe only if leases never end.
  const lasts = random.pick([areCareful ? 1 : Infinity, 0.4, 0.1]);
  const [speaking, isRash] = [random.pick([0, 0.5, 1]), random.chance(0.5)];
  return {
    checker: beliefChecker({ areCareful }),
    definition: beliefDefinition(areCareful),
    system: {
      ...lockService(random, { fs: HOLDER, lasts }),
      stated({ value }, type) {
        if (!('ttlMs' in value) || !random.chance(speaking)) return {};
        const safe = type === 'ok' ? [0.1, 0.5, 1] : [-0.1, 0];
        return { beliefMs: value.ttlMs * random.pick(isRash ? [0.1, 1, 4] : safe) };
      },
    },
    isBroken: lasts < 1 || (isRash && speaking > 0),
  };
}

/** Whether the client of a grant tried to release the lock before it got it again. */
function isReleased(grant: Grant, all: LockCalls): boolean {
  const later = all.filter(
    (call) => call.process === grant.process && call.id > grant.id && byResource(call) === grant.input.resource,
  );
  return later.find((call) => call.f === 'release' || grantsIn([call]).length > 0)?.f === 'release';
}

/** The pairs of a grant that was never released and a later grant of the same lock. */
const somethingFollows = (shown: LockCalls, all: LockCalls, holds: (old: Grant, young: Grant) => boolean): boolean =>
  somePair(
    grantsIn(shown),
    (old, young) =>
      old.input.resource === young.input.resource &&
      (before(old, young) || (!before(young, old) && young.output.token > old.output.token)) &&
      !isReleased(old, all) &&
      holds(old, young),
  );

const SECOND = 1_000 * MS;
const longest = (ttlMs: number): number => (ttlMs * MS) / 0.95 + SECOND;

/** The requests for a lock that failed although the cluster was healthy and every possible lease had ended. */
function overdue(shown: LockCalls, all: LockCalls, history: readonly Op<LockServiceOps>[]) {
  const faults = history.filter(({ process }) => process === 'nemesis').map(({ f, time }) => ({ f: String(f), time }));
  const leasing = all.filter((call) => call.f === 'tryAcquire' || call.f === 'acquire' || call.f === 'renew');
  const healed = faults.find(({ f }) => f === 'heal-all')?.time ?? Infinity;
  const healthy = faults.some(({ f }) => f === 'start-kill')
    ? healed + 5 * SECOND + longest(Math.max(0, ...leasing.map(({ input }) => input.ttlMs)))
    : 0;
  const firstSuccess = Math.min(...all.map(({ outcome, end }) => (outcome === 'ok' ? end : Infinity)));
  return leasing.filter(
    (refused) =>
      shown.includes(refused) &&
      refused.f !== 'renew' &&
      refused.outcome === 'fail' &&
      refused.start > healthy &&
      leasing.every(({ input, outcome, start, end }) => {
        if (outcome === 'fail' || input.resource !== refused.input.resource || start > refused.end) return true;
        return refused.start > (outcome === 'ok' ? end : Math.max(end, firstSuccess) + SECOND) + longest(input.ttlMs);
      }),
  );
}

const expiryDefinition: Definition<LockServiceOps> = {
  violates: (shown, all, history) =>
    somethingFollows(shown, all, (old, young) =>
      holding(old, all).leases.some(({ by, until }) => shown.includes(by) && young.end < until),
    ) ||
    (grantsIn(all).length > 0 &&
      overdue(shown, all, history).some((call) => 'error' in call && call.error === 'it is held')),
  isChecked([calls = []], history) {
    const isStuck = overdue(calls, calls, history).some((failed) => {
      const grants = grantsIn(calls).filter(({ input }) => input.resource === failed.input.resource);
      return grants.length > 0 && grants.every(({ end }) => end < failed.start);
    });
    return !isStuck && somethingFollows(calls, calls, () => true);
  },
};

export function expiry(random: Random): LockSubject {
  const lasts = random.pick([1, 1, 0.4, 20]);
  const system = lockService(random, { fs: HOLDER, lasts });
  return { checker: expiryChecker, definition: expiryDefinition, system, isBroken: lasts !== 1 };
}

/** Whether the last operation of a sequence is legal. Leases may end at any moment. */
function isLegalLease(sequence: LockCalls): boolean {
  const holders = sequence.map((call) => {
    if (call.outcome !== 'ok') return null;
    return call.f === 'info' ? call.output.holder : 'token' in call.output ? call.output : null;
  });
  const [last, holder] = [sequence.at(-1), holders.at(-1)];
  if (last === undefined || holder === undefined || holder === null) return true;
  const earlier = holders.slice(0, -1).filter((one) => one !== null);
  if (earlier.every(({ token }) => token < holder.token)) return last.f !== 'renew' && last.f !== 'release';
  if (last.f === 'tryAcquire' || last.f === 'acquire' || earlier.some(({ token }) => token > holder.token))
    return false;
  return sequence
    .slice(0, -1)
    .every(
      (call, i) => holders[i]?.token !== holder.token || (holders[i]?.owner === holder.owner && call.f !== 'release'),
    );
}

export const leases = (random: Random): LockSubject => ({
  checker: linearizableAs(leaseModel, { timeLimitMs: Infinity }),
  system: lockService(random, { fs: ['renew', 'release', 'release', 'info'], lasts: 1, mostRequests: 9 }),
  hasOtherProof: true,
  definition: {
    objectOf: byResource,
    violates: (all) => !someOrder(tried(all, 'tryAcquire', 'acquire', 'renew', 'release', 'info'), isLegalLease),
    isChecked: (objects) => objects.flat().some(({ outcome }) => outcome === 'ok'),
  },
});

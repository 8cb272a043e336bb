/** The settings of the lock service and its clients, and the combinations that campaigns test. */

import { sizeSettings, withSmallSizes } from '../raft/sizes.ts';
import type { Setting, Settings } from '../settings.ts';
import type { RefusedPlan, Variant } from '../target.ts';

export const lockSettings = {
  'ttl-ms': {
    describe: 'TTL of a lease in milliseconds, unless it is renewed',
    kind: 'whole',
    // A leader checks for expired leases at every heartbeat, every 50 ms.
    low: 100,
    high: 3_600_000,
    fallback: 2_000,
  },
  expiry: {
    describe:
      'how leases expire: after a time measured by the leader (relative), or at a time of the wall clock (absolute)',
    kind: 'choice',
    values: ['relative', 'absolute'],
    fallback: 'relative',
  },
  fencing: {
    describe: 'whether resources refuse old fencing tokens',
    kind: 'choice',
    values: ['on', 'off'],
    fallback: 'on',
  },
  renewal: {
    describe: 'whether holders renew their leases in the background',
    kind: 'choice',
    values: ['on', 'off'],
    fallback: 'on',
  },
  holder: {
    describe:
      'whether a holder stops when its lease may have expired (careful), or continues until the service refuses it (trusting)',
    kind: 'choice',
    values: ['careful', 'trusting'],
    fallback: 'careful',
  },
  'first-touch': {
    describe:
      'whether a client that gets a lock first reads the resource, so that the fence knows its token from then on',
    kind: 'choice',
    values: ['off', 'on'],
    fallback: 'off',
  },
  record: {
    describe: 'whether a lock holder first checks if its job is done (on), or relies on the lock alone (off)',
    kind: 'choice',
    values: ['on', 'off'],
    fallback: 'on',
  },
  reentrant: {
    describe:
      'whether a holder may acquire its lock again, with the same token, and has to release it as often; for the workload reentrant-lock',
    kind: 'choice',
    values: ['off', 'on'],
    fallback: 'off',
  },
  ...sizeSettings,
} as const satisfies { readonly [name: string]: Setting };

/** The settings of one run, as booleans. */
export interface LockVariant {
  readonly isFenced: boolean;
  readonly renews: boolean;
  readonly isCareful: boolean;
  readonly expiresByWallClock: boolean;
  readonly checksRecord: boolean;
  readonly touchesFirst: boolean;
}

export function variantOf(settings: Settings): LockVariant {
  return {
    isFenced: settings.fencing !== 'off',
    renews: settings.renewal !== 'off',
    isCareful: settings.holder !== 'trusting',
    expiresByWallClock: settings.expiry === 'absolute',
    checksRecord: settings.record !== 'off',
    touchesFirst: settings['first-touch'] === 'on',
  };
}

/** The settings for leases and for the work under them. The workload `reentrant-lock` has neither. */
const OF_LEASES = ['ttl-ms', 'renewal', 'holder', 'fencing', 'first-touch', 'record'] as const;

export function refuse(settings: Settings, { workload }: RefusedPlan): string | undefined {
  if (workload === 'reentrant-lock') {
    const unused = OF_LEASES.filter((name) => name in settings && settings[name] !== lockSettings[name].fallback);
    if (unused.length === 0) return undefined;
    const flags = unused.map((name) => `--${name}`).join(', ');
    return `the locks of the workload reentrant-lock never expire and guard no resource: leave out ${flags}, or choose another workload`;
  }
  if (settings.reentrant !== 'on') return undefined;
  return `a re-entrant lock gives its holder the same token again, and ${workload} expects a new one: choose --workload reentrant-lock`;
}

const workloads = ['lock', 'fenced-counter', 'scheduler'];
const renewal = ['on', 'off'];

/**
 * The settings that must be correct under faults. The setting `holder: trusting` is among them only for `fenced-writes`:
 * if its renewals are delayed, two clients can believe that they hold the same lock.
 */
export const lockVariants: readonly Variant[] = [
  { workloads, settings: { 'ttl-ms': [200, 300, 500, 1_000, 3_000], renewal } },
  // Short leases with faults that delay holders. These test the lock service more than the Raft below it.
  {
    workloads,
    settings: { 'ttl-ms': [200, 300, 500], renewal },
    faults: ['pause:clients', 'pause', 'kill', 'disk:slow-sync'],
  },
  // Late renewals that compete with an expiry.
  {
    workloads: ['lock', 'scheduler'],
    settings: { 'ttl-ms': [200, 300, 500] },
    faults: ['disk:slow-sync'],
    nodes: [1, 3],
  },
  // Holders that pause longer than their lease and then continue. Fencing tokens protect against them.
  {
    workloads: ['fenced-counter', 'scheduler'],
    settings: { 'ttl-ms': [200, 300], renewal },
    faults: ['pause:clients'],
  },
  // Holders whose renewals are lost while the service goes on. They have to stop by their own clock.
  {
    isFocus: true,
    weight: 2,
    workloads: ['lock'],
    settings: { 'ttl-ms': [300, 500, 1_000] },
    faults: ['partition:majority-minority+clients'],
    nodes: [3],
  },
  // The same, after the answer to their last renewal was late.
  {
    isFocus: true,
    weight: 3,
    workloads: ['lock'],
    settings: { 'ttl-ms': [300, 500, 1_000] },
    faults: ['partition:majority-minority+clients', 'packet:delay'],
    nodes: [3],
  },
  // Only the fence protects the resource from holders that trust an expired lease.
  {
    workloads: ['fenced-writes'],
    settings: { 'ttl-ms': [200, 500], holder: ['trusting', 'careful'], 'first-touch': ['on'] },
  },
  { workloads: ['reentrant-lock'], settings: { reentrant: ['on'] } },
  // The defaults, which the first runs of a campaign use.
  { workloads: ['lock'], settings: {} },
  // The drift of a clock adds up over so long a lease.
  { isFocus: true, workloads: ['lock'], settings: {}, faults: ['clock'] },
  withSmallSizes({ weight: 2, workloads, settings: { 'ttl-ms': [200, 500, 1_000], renewal } }),
  withSmallSizes({ workloads: ['reentrant-lock'], settings: { reentrant: ['on'] } }),
];

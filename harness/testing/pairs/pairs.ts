/**
 * Small services, each in a correct version and with one realistic mistake. Every environment must pass the first and
 * fail the second. A pair names the load and the faults under which its mistake matters.
 */
import { fileURLToPath } from 'node:url';
import { defineTarget } from '../../../targets/definition.ts';
import { run, type TestOptions } from '../../library/library.ts';
import type { TestResult } from '../../runner/result.ts';

export interface Pair {
  readonly mistake: string;
  /** A file in `services`, and its arguments. */
  readonly service: string;
  /** For real processes, if `service` fails there only when the kernel happens to schedule its threads in a rare order. */
  readonly realService?: string;
  readonly options: TestOptions;
  readonly hasCas?: boolean;
  /** The nodes that clients use, if not all. */
  readonly contacts?: readonly string[];
}

export const busy: TestOptions = { timeLimitSeconds: 1, rate: 500, concurrency: '10' };
export const calm: TestOptions = { timeLimitSeconds: 2, rate: 100, concurrency: '6' };
export const under = (nemesis: string, more?: TestOptions): TestOptions => ({
  ...calm,
  timeLimitSeconds: 3,
  nemesis,
  nemesisIntervalSeconds: 0.4,
  ...more,
});
const powerFailures = under('disk:lose-unsynced');

const AWAITS = {
  timer: 'a timer',
  scrypt: 'scrypt',
  digest: 'a digest of Web Crypto',
  random: 'random bytes',
  gzip: 'gzip',
  template: 'a file of the project',
  lookup: 'a DNS lookup',
  request: 'an HTTP request',
  message: 'a MessageChannel',
};

export const pairs: readonly Pair[] = [
  ...Object.entries(AWAITS).map(([name, what]) => ({
    mistake: `checks, awaits ${what}, writes`,
    service: `await-race.mjs ${name}`,
    options: busy,
    hasCas: true,
  })),
  { mistake: 'writes a file in place', service: 'replace-file.mjs in-place', options: busy },
  // On a busy machine most of its renames fail, and an unknown run would end the series.
  {
    mistake: 'shares one temporary file',
    service: 'replace-file.mjs shared-name',
    realService: 'replace-file.mjs shared-name slowly',
    options: { ...busy, minOkRate: 0 },
  },
  { mistake: 'fills its cache with an old value', service: 'cache-fill.mjs', options: busy },
  { mistake: 'buffers its log in memory', service: 'write-behind.mjs', options: under('kill') },
  { mistake: 'recovers only the top folder', service: 'nested-files.mjs', options: under('kill') },
  { mistake: 'syncs from a timer', service: 'synced-log.mjs timer', options: powerFailures },
  { mistake: 'opens its log without O_SYNC', service: 'synced-log.mjs o-sync', options: powerFailures },
  { mistake: 'opens its log without O_DSYNC', service: 'synced-log.mjs o-dsync', options: powerFailures },
  {
    mistake: 'syncs while it still appends',
    service: 'sync-overtakes.mjs',
    realService: 'sync-overtakes.mjs by-path',
    options: powerFailures,
  },
  { mistake: 'renames a file that is not synced', service: 'snapshot.mjs file', options: powerFailures },
  { mistake: 'does not sync the directory', service: 'snapshot.mjs directory', options: under('disk:lose-names') },
  { mistake: 'repeats a failed fsync', service: 'retry-fsync.mjs', options: under('disk:lost-fsync') },
  { mistake: 'syncs header and data together', service: 'header-first.mjs', options: under('disk:reorder') },
  {
    mistake: 'reads its last value if the primary is away',
    service: 'fallback-read.mjs',
    options: under('partition', { nodes: 2 }),
  },
  {
    mistake: 'answers before the standby has the write',
    service: 'standby.mjs',
    options: under('kill:n2', { nodes: 2 }),
    contacts: ['n2'],
  },
  {
    mistake: 'retries without an idempotency key',
    service: 'gateway.mjs retry',
    options: { ...calm, nodes: 2 },
    contacts: ['n2'],
  },
  {
    mistake: 'reports a timeout as a refusal',
    service: 'gateway.mjs refuse',
    options: { ...calm, nodes: 2 },
    contacts: ['n2'],
  },
  {
    mistake: 'measures a lease with the wall clock',
    service: 'read-lease.mjs wall-clock',
    options: under('clock:bump', { nodes: 2 }),
  },
  { mistake: 'counts a lease from its arrival', service: 'read-lease.mjs late-answer', options: { ...calm, nodes: 2 } },
  {
    mistake: 'does not check the fencing token',
    service: 'expiring-lock.mjs',
    options: { ...calm, nodes: 3, rate: 50 },
    hasCas: true,
    contacts: ['n2', 'n3'],
  },
];

/** Runs seeds from `options.seed` on, until a run is not valid. */
export function runPair(pair: Pair, version: 'correct' | 'faulty', options: TestOptions): Promise<TestResult> {
  const service = (options.env === 'local' && pair.realService) || pair.service;
  const folder = fileURLToPath(new URL('services', import.meta.url));
  const target = defineTarget(definitionOf({ ...pair, service }, version, folder));
  return run(target, { ...optionsOf(pair), ...options });
}

export const optionsOf = (pair: Pair): TestOptions => ({ nodes: 1, keyCount: 1, ...pair.options });

export function definitionOf(pair: Pair, version: 'correct' | 'faulty', services: string) {
  const [file, ...parameters] = pair.service.split(' ');
  const key = '{{key}}';
  return {
    name: 'pair',
    ports: 8080,
    local: { command: ['node', `${services}/${file}`, ...parameters] },
    environment: { VERSION: version, ADDRESS: '{{address}}', FIRST: '{{first}}', PEERS: '{{peers}}' },
    ...(pair.contacts && { contacts: [...pair.contacts] }),
    operations: {
      read: { request: 'POST /read', body: { key }, value: 'body.result' },
      write: { request: 'POST /write', body: { key, value: '{{value}}' }, fail: 503 },
      ...(pair.hasCas && {
        cas: { request: 'POST /cas', body: { key, from: '{{from}}', to: '{{to}}' }, applied: 'body.result' },
      }),
    },
  };
}

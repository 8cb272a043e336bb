/** The packages of `npm run bench packages`, and the test that each gets. */

export interface Row {
  /** The package, and its program in the folder `services`. */
  readonly name: string;
  /** Several replicas share a folder. */
  readonly nodes: number;
  readonly flags: string;
}

const ONE_BUSY_KEY = '--key-count 1 --rate 200 --concurrency 6';

export const ROWS: readonly Row[] = [
  { name: 'proper-lockfile', nodes: 2, flags: `--workload counter ${ONE_BUSY_KEY}` },
  { name: 'write-file-atomic', nodes: 2, flags: `--workload rw-register ${ONE_BUSY_KEY}` },
  { name: 'cacache', nodes: 2, flags: '--workload rw-register' },
  { name: 'lowdb', nodes: 1, flags: '--workload set --rate 200 --concurrency 6 --nemesis kill@1' },
  { name: 'lru-cache', nodes: 1, flags: '--workload exclusive-lock --ttl-ms 300 --key-count 2 --concurrency 8' },
  { name: 'croner', nodes: 1, flags: '--workload unique-ids' },
  { name: 'p-queue', nodes: 1, flags: `--workload counter ${ONE_BUSY_KEY}` },
  { name: 'rate-limiter-flexible', nodes: 1, flags: '--workload unique-ids --rate 200' },
  { name: 'keyv', nodes: 1, flags: '--workload rw-register --nemesis disk:lose-unsynced@1' },
  { name: 'better-sqlite3', nodes: 2, flags: `--workload counter ${ONE_BUSY_KEY}` },
];

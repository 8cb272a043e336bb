/**
 * The command lines that run the examples of a release, and what they need. They are short, and a faulty system
 * fails many times in each run, because a later version makes other runs from the same seed.
 */
import { existsSync } from 'node:fs';
import { execaSync } from 'execa';
import { programFor } from '../../optional.ts';
import { reasonWithout } from '../../sim/server/servers.ts';

/** Each variant is added to the first words. */
const lines = (first: string, ...variants: readonly string[]): readonly string[] =>
  (variants.length === 0 ? [''] : variants).map((variant) => `${first} ${variant}`.trim());
const test = (first: string, ...variants: readonly string[]) => lines(`test --target examples/${first}`, ...variants);
/** The node is correct without an argument. */
const maelstrom = (first: string, fault: string) =>
  lines(`maelstrom test --bin examples/maelstrom/${first} --node-count 2 --time-limit 2`, '', `-- ${fault}`);

const REAL = '--env local --fabric proxy';
const BUSY = '--time-limit 1 --rate 200 --key-count 1';

export const EXAMPLE_LINES: readonly string[] = [
  test('accounts/target.yaml --episodes 30'),
  test(
    'booking/target.yaml --time-limit 0.3 --key-count 1',
    '--concurrency 1 --rate 200',
    '--concurrency 10 --rate 3000 --ops-per-key 10',
  ),
  test(
    'charges/target.yaml --nemesis outside:lose --nemesis-interval 0.3 --time-limit 5 --rate 20',
    '--shop repaired',
    '--shop first',
  ),
  test(
    'commit-wait/target.ts --nemesis clock:bump+max=5 --nemesis-interval 0.5 --time-limit 10',
    '',
    '--bug waits-for-latest',
  ),
  test(
    'counter/target.ts',
    '--nemesis partition --nemesis-interval 1 --time-limit 20',
    '--bug reads-anywhere --rate 2000 --time-limit 0.5 --key-count 1',
  ),
  test('crdts/target.ts --nemesis partition --nemesis-interval 1 --time-limit 5', '', '--workload linearizable-set'),
  test('hierarchy/target.ts --zones eu:3,us:3,asia:3 --rtt 80 --time-limit 10', '', '--bug delegate-answers-reads'),
  test(`http-kv/target.yaml --nodes 2 ${BUSY}`, '--env sim', `${REAL} --ops-per-key 1000`),
  test(`http-kv/primary.ts --nodes 2 ${BUSY}`, '--env sim', REAL),
  test(
    'jobs/target.ts --nemesis kill:worker --nemesis-interval 0.3 --time-limit 3 --rate 50 --recovery 10',
    '--program repaired.mjs',
    '--program worker.mjs',
  ),
  test('liferaft/target.yaml --nodes 3 --concurrency 1 --rate 10 --time-limit 3'),
  test(
    'lockstep/python/target.yaml --nodes 3',
    '--time-limit 10 --rate 100 --nemesis disk:lose-unsynced --nemesis-interval 0.5',
    '--bug no-sync --nemesis adversary:power+disk+steps=2000 --test-count 30 --jobs 1 --fail-fast',
  ),
  test(`login/target.yaml ${REAL} --episodes 60`, '--repaired yes', '--repaired no'),
  test(
    'longest-chain/target.ts --nemesis partition:majority-minority --nemesis-interval 4 --time-limit 60 --rate 20',
    '',
    '--workload finality --confirmations 1',
  ),
  maelstrom('broadcast.mjs -w broadcast --rate 20', 'falsy'),
  maelstrom('echo.mjs -w echo', 'wrong-field'),
  maelstrom('echo.py -w echo --rate 20', 'previous'),
  maelstrom('g-counter.mjs -w g-counter --rate 100 --latency 10', 'blind'),
  maelstrom('kafka.mjs -w kafka --rate 100', 'no-owner'),
  maelstrom('kafka-lin-kv.mjs -w kafka --rate 100 --key-count 1 --concurrency 10 --latency 10', 'blind'),
  maelstrom('txn.mjs -w txn-rw-register --rate 200 --consistency-models read-committed --availability total', 'abort'),
  maelstrom('unique-ids.mjs -w unique-ids --rate 500', 'clock'),
  maelstrom('unique-ids -w unique-ids --rate 20', 'no-position'),
  test(`nats/target.ts ${REAL} --nodes 3 --time-limit 2`),
  test(`object-store/minio.ts ${REAL} ${BUSY} --if-match-missing skip`),
  test('payments/target.yaml --time-limit 1 --rate 100'),
  test('payments/repaired/target.yaml --time-limit 1 --rate 100'),
  test(`postgres/bank.ts ${REAL} --time-limit 2 --rate 500 --concurrency 10`, '', "--isolation 'read committed'"),
  test(`postgres/transactions.ts ${REAL} --time-limit 2 --rate 500 --concurrency 10`, '', '--isolation read-committed'),
  test('saga/target.yaml --rate 40 --time-limit 1 --concurrency 3', '', '--promise isolation'),
  test(
    'solo/target.ts --time-limit 5 --rate 1000',
    '',
    '--nemesis disk:lose-unsynced --nemesis-interval 0.05 --op-timeout 0.05',
  ),
  test(
    'stake/target.ts --time-limit 10 --nemesis-interval 0.4 --rate 50',
    '--nemesis traitor:n4+n5:equivocate',
    '--nemesis traitor:n2+n3:equivocate',
  ),
  test(
    'storage-engine/target.yaml --nemesis crash:points --rate 100 --key-count 1 --ops-per-key 10 --fail-fast',
    '--time-limit 2 --repaired yes',
    '--time-limit 30 --repaired no',
  ),
  test(
    `tickets/target.ts ${REAL} --nodes 2`,
    '--time-limit 1',
    '--time-limit 3 --rate 1000 --nemesis handover:primaries --nemesis-interval 0.1',
  ),
  test('two-generals/target.ts --time-limit 5', '', '--bug last-sender-waits'),
].flat();

/** The target file or the program that a line names. */
export const fileIn = (line: string): string => /examples\/\S+/.exec(line)?.[0] ?? '';

export const wordsOf = (line: string): readonly string[] =>
  [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);

const works = (program: string, word: string): boolean => !execaSync(program, [word], { reject: false }).failed;

/** Whether this machine has what a file needs. The last four are optional in CI, too. */
const NEEDS: readonly (readonly [file: RegExp, name: string, isInstalled: (checkout: string) => boolean])[] = [
  [/accounts|charges|login|payments|postgres|saga/, 'PostgreSQL', () => reasonWithout('postgres') === undefined],
  [/jobs/, 'Redis', () => reasonWithout('redis-server') === undefined],
  [/nats/, 'nats-server', () => programFor('local', ['nats-server']) !== undefined],
  [/tickets|python|\.py$/, 'python3', () => programFor('local', ['python3']) !== undefined],
  [/unique-ids$/, 'Go', () => works('go', 'version')],
  [/minio/, 'MinIO', () => works('minio', '--version')],
  [/login/, 'gunicorn', () => works('gunicorn', '--version')],
  [/liferaft/, '@markwylde/liferaft', (checkout) => existsSync(`${checkout}/node_modules/@markwylde/liferaft`)],
];

/** The program or package that this machine lacks for a line. */
export const missingFor = (line: string, checkout: string): string | undefined =>
  NEEDS.find(([file, , isInstalled]) => file.test(fileIn(line)) && !isInstalled(checkout))?.[1];

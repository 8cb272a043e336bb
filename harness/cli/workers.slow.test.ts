/** Series, campaigns and searches in real worker processes, with the compiled harness and a target file. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { beforeAll, expect, test } from 'vitest';
import type { Totals } from '../campaign/totals.ts';
import { build, root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import type { Series } from './ci-outputs.ts';

const sandbox = new Sandbox();
beforeAll(build);

/** A counter on one node. In about one run of eight, `trouble` happens when the node starts. */
const targetWith = (trouble: string): string =>
  sandbox.write(
    'target.ts',
    `import { defineTarget, workloads } from 'consistency-harness';
const encode = (message) => new TextEncoder().encode(JSON.stringify(message));
const decode = (bytes) => JSON.parse(new TextDecoder().decode(bytes));
export default defineTarget({
  name: 'lone-counter',
  workloads: [workloads.counter()],
  start({ network, random }) {
    let factor = 1;
    if (random.int(8) === 0) { ${trouble} }
    const totals = new Map();
    network.receive((from, bytes) => {
      const { id, key, delta = 0 } = decode(bytes);
      totals.set(key, (totals.get(key) ?? 0) + factor * delta);
      network.send(from, encode({ id, total: totals.get(key) }));
    });
  },
  open({ runtime, node }) {
    let [lastId, onAnswer] = [0, () => {}];
    runtime.network.receive((_, bytes) => onAnswer(decode(bytes)));
    return {
      invoke: ({ f, value }) =>
        new Promise((resolve) => {
          const id = ++lastId;
          onAnswer = (answer) => answer.id === id && resolve(f === 'add' ? value : { ...value, value: answer.total });
          runtime.network.send(node, encode({ id, ...value }));
        }),
    };
  },
});`,
  );

const node = (words: readonly string[]) =>
  execa('node', ['--max-old-space-size=128', ...words], { cwd: sandbox.path(), reject: false });

async function harness<Result>(typed: string): Promise<Result> {
  const { stdout, stderr } = await node([join(root, 'bin/harness.js'), ...typed.split(' '), '--json']);
  expect(stderr).toBe('');
  return JSON.parse(stdout);
}

const TINY = '--target ./target.ts --nodes 1 --time-limit 1 --rate 30 --seed 1';
const series = (more: string) => harness<Series>(`test ${TINY} --no-shrink ${more}`);

test.each(['', ' --fail-fast'])('a series%s has the same result with any number of jobs', async (flag) => {
  targetWith('factor = 2;');
  const resultWith = async (jobs: number) => {
    const { wallMs: _, failures, ...rest } = await series(`--test-count ${40} --jobs ${jobs}${flag}`);
    return { ...rest, failures: failures.map((failure) => ({ ...failure, run: failure.run !== null })) };
  };
  const alone = await resultWith(1);
  expect(alone.counts.invalid).toBeGreaterThan(0);
  expect(await resultWith(3)).toEqual(alone);
});

test.each([
  ["process.kill(process.pid, 'SIGKILL');", /was killed by SIGKILL/],
  ['for (const all = []; ; ) all.push(new Array(100_000).fill(1.5));', /filled the heap .*--max-old-space-size=256/],
])('after %s only that run is lost', async (trouble, because) => {
  targetWith('factor = 2;');
  const seeds = (await series('--test-count 20 --jobs 1')).failures.map(({ seed }) => seed);
  expect(seeds.length).toBeGreaterThan(0);
  targetWith(trouble);
  const { counts, failures } = await series('--test-count 20 --jobs 2');
  expect(counts).toEqual({ valid: 20 - seeds.length, invalid: 0, unknown: seeds.length, crashed: 0 });
  expect(failures).toMatchObject(
    seeds.map((seed) => ({ seed, checker: 'worker', because: expect.stringMatching(because) })),
  );
});

test('a campaign records the runs that ended their workers, and all others', async () => {
  targetWith("process.kill(process.pid, 'SIGKILL');");
  const { totals } = await harness<{ totals: Totals }>(`campaign ${TINY} --nemesis none --runs 30 --jobs 2`);
  expect(totals).toMatchObject({ runs: 30, failures: [{ checker: 'worker', outcome: 'unknown' }] });
  expect(totals.outcomes.valid).toBeGreaterThan(15);
});

test('a search finds the same first failure with any number of jobs, and its program ends', async () => {
  targetWith('factor = 2;');
  const program = `import { search } from '${pathToFileURL(join(root, 'dist/harness/index.js'))}';
    for (const jobs of [1, 3]) {
      const options = { nodes: 1, nemesis: 'pause', timeLimitSeconds: 1, seconds: 600, jobs };
      const { valid, replay, searched } = await search('./target.ts', options);
      console.log(JSON.stringify({ valid, replay, searched }));
    }`;
  const { stdout, stderr, exitCode } = await node(['--input-type=module', '--eval', program]);
  expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: 0 });
  const [alone = '', parallel] = stdout.split('\n');
  expect(JSON.parse(alone)).toMatchObject({ valid: false, replay: expect.stringContaining('--target ./target.ts') });
  expect(parallel).toBe(alone);
});

/** `harness bugs --blind` and `npm run bench mutants` with their processes. Runs are limited by number, not by time. */
import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { beforeAll, expect, test } from 'vitest';
import { build, root } from '../testing/built.ts';
import { IDS_TARGET } from '../testing/cli/ids.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
beforeAll(build);

const bench = async (...words: readonly string[]) =>
  JSON.parse((await execa('node', ['dist/bench/mutants.js', '--json', ...words], { cwd: root })).stdout);

test('measures the bugs of a target file, and continues from its results', async () => {
  sandbox.write('ids.mjs', IDS_TARGET);
  const typed = 'bugs ./ids.mjs --blind --bug only-watched --bug silent --max-runs 2 --seconds 600 --results a.jsonl';
  const lines = () => readFileSync(sandbox.path('a.jsonl'), 'utf8').trim().split('\n');
  const { code, out } = await sandbox.run(typed);
  expect(code).toBe(0);
  expect(out).toMatch(/safety, with monitors .* 100% +1 of 1\nsafety, history alone .* 0% +0 of 1\n/);
  expect(out).toMatch(/liveness, history alone .* 100% +1 of 1\n/);
  expect(out).toMatch(
    /not by the history: 1\n {2}ids\/only-watched\n {4}2 runs; it exceeds only a limit on longestGapMs/,
  );
  const first = lines();
  const { result } = await sandbox.json(`${typed} --seeds 2`);
  expect(result).toMatchObject({ seeds: [1, 2], shares: [{ searches: 2 }, { searches: 2 }] });
  expect([lines().length, lines().slice(0, 2)]).toEqual([4, first]);
});

test('ends a search at its time limit, and keeps no result of an interrupted one', async () => {
  sandbox.write('ids.mjs', IDS_TARGET);
  const typed = 'bugs ./ids.mjs --blind --bug only-watched --results a.jsonl';
  const interrupted = await sandbox.run(`${typed} --seconds 600`, { interrupted: AbortSignal.timeout(500) });
  expect([interrupted.code, readFileSync(sandbox.path('a.jsonl'), 'utf8')]).toEqual([130, '']);
  const { result } = await sandbox.json(`${typed} --seconds 0.1`);
  expect(result).toMatchObject({ bugs: [{ searches: [{ ending: 'missed', byHistory: null }] }] });
});

test('plants each written mistake alone, and ends one that hangs', async () => {
  const mistake = (name: string, file: string, search: string, replace: string) => {
    return { name, target: 'raft', file, search, replace, unsafe: 'a', model: 'a', shownBy: 'a' };
  };
  const mistakes = [
    mistake('spins', 'targets/stable-storage.ts', '«this.#written++;»', 'for (;;);'),
    mistake('never-starts', 'targets/raft/elections.ts', 'if («this.#mayCampaign») this.#campaign(', 'false'),
  ];
  const file = sandbox.write('mistakes.json', JSON.stringify(mistakes));
  const { mutants } = await bench('--mistakes', file, '--seconds', '600', '--max-runs', '20', '--jobs', '1');
  const endings = mutants.map(({ id, searches }: { id: string; searches: { ending: string }[] }) => [
    id,
    searches[0]?.ending,
  ]);
  expect(Object.fromEntries(endings)).toEqual({ spins: 'hung', 'never-starts': 'found' });
});

test('counts a mutant apart that fails without faults', async () => {
  const { apart, shares } = await bench('raft/elections:campaign:update:074ad6', '--max-runs', '1');
  expect(apart).toContainEqual(expect.objectContaining({ ending: 'obvious', searches: 1 }));
  expect(shares).toMatchObject([{ searches: 0 }]);
});

test('refuses a target whose client gives malformed answers', async () => {
  sandbox.write('ids.mjs', IDS_TARGET.replace('resolve({ id: decode(bytes).id })', 'resolve(7)'));
  expectRefusal(await sandbox.run('bugs ./ids.mjs --blind --bug only-watched'), 'which is no answer');
});

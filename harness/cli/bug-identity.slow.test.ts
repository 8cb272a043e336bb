/** A bug stays itself through nights, shrinking and edits. Each test writes what its tiny target does into `code.json`. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Bug } from '../campaign/bugs/bug.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

/** `start` may return a function that sees each request. */
function plant({ start = '', verdict = '{ valid: true }' }): void {
  sandbox.write(
    'target.mjs',
    `import { readFileSync } from 'node:fs';
    import { defineTarget, generators as g } from 'consistency-harness';
    const pings = g.repeat({ f: 'ping', value: null });
    const code = () => JSON.parse(readFileSync(new URL('code.json', import.meta.url), 'utf8'));
    function assert(holds, message) { if (!holds) throw new Error(message); }
    function ensure(holds, message) { assert(holds, message); }
    function start({ disk, timers, network }, code) { ${start} }
    export default defineTarget({
      name: 'tiny',
      nodes: [1, 1],
      messageName: (bytes) => Buffer.from(bytes).toString(),
      workloads: [{
        name: 'pings',
        summary: 'Pings.',
        generator: () => pings,
        finalGenerator: () => g.clients(g.eachThread(g.untilOk(pings))),
        checkers: () => [{ name: 'orders', summary: 'Any.', check: async (history) => (${verdict}) }],
      }],
      start(runtime) {
        const see = start(runtime, code());
        runtime.network.receive((from) => see?.(from));
      },
      open: ({ runtime }) => ({
        invoke() {
          runtime.network.send('n1', Buffer.from('ping'));
          return new Promise((resolve) => runtime.timers.after(5, () => resolve(null)));
        },
      }),
    });`,
  );
}

const edit = (code: object) => sandbox.write('code.json', JSON.stringify(code));
const LOAD = '--target target.mjs --time-limit 1 --concurrency 1 --nemesis-interval 0.2';

async function night(seed: number, nemesis = 'none') {
  const flags = `--rate 10 --jobs 1 --runs 3 --seed ${seed} --nemesis ${nemesis} --store ${sandbox.path('store')}`;
  const { code, result } = await sandbox.json<{ bugs: Bug[] }>(`campaign ${LOAD} ${flags}`);
  return { code, bugs: result.bugs, isCovered: result.bugs.every(({ accepted }) => accepted !== null) };
}

async function accept({ bugs }: { bugs: Bug[] }): Promise<string> {
  await sandbox.run(`accept ${bugs[0]?.regression} --reason later`);
  return `regressions/${readdirSync(sandbox.path('regressions'))}`;
}

async function shrunk(flags: string) {
  const { result } = await sandbox.json(`test ${LOAD} --recovery 1 ${flags}`);
  expect(result.valid).toBe(false);
  await sandbox.run(`shrink ${result.run}`);
  const file = `${result.run}/reproduction.json`;
  return { file, original: failureOf(result.checkers), stored: JSON.parse(readFileSync(file, 'utf8')) };
}

test.each([
  ['today', 'duplicate'],
  ['0.5.0', 'violation'],
])('a file of %s accepts only its own kind, also if the sentence begins with it', async (_, storedKind) => {
  plant({ verdict: `{ valid: false, kind: code().kind, because: (code().word ?? code().kind) + ': order 1' }` });
  edit({ kind: 'duplicate' });
  const file = await accept(await night(1));
  const stored = JSON.parse(readFileSync(sandbox.path(file), 'utf8'));
  expect(stored.when.rule).toBe('orders: duplicate');
  stored.when.rule = `orders: ${storedKind}`;
  stored.finding.identity.kind = storedKind;
  sandbox.write(file, JSON.stringify(stored));
  edit({ kind: 'duplicate', word: 'Twice' });
  expect((await night(2)).isCovered).toBe(true);
  edit({ kind: 'lost' });
  expect((await night(3)).code).toBe(1);
});

test('a file of 0.5.0 whose kind changed while shrinking needs one more acceptance', async () => {
  const kind = `(history.length > 8 ? code().kind : 'duplicate')`;
  plant({ verdict: `{ valid: false, kind: ${kind}, because: ${kind} + ': order 1' }` });
  edit({ kind: 'duplicate' });
  const file = await accept(await night(1));
  const stored = JSON.parse(readFileSync(sandbox.path(file), 'utf8'));
  stored.when.rule = 'orders: violation';
  stored.finding.identity.kind = 'violation';
  sandbox.write(file, JSON.stringify(stored));
  // 0.5.0 wrote the same file if the drawn runs had this kind already, so it may be a new bug.
  edit({ kind: 'lost' });
  const red = await night(2);
  expect(red.bugs.map(({ identity, accepted }) => [identity.kind, accepted])).toEqual([
    ['lost', null],
    ['duplicate', 'later'],
  ]);
  await accept(red);
  expect((await night(3)).isCovered).toBe(true);
});

/** Each smaller run that lacks the early requests has the other crash first. */
test.each([
  ['one assertion', 'assert', 'the index is empty'],
  ['two levels of helpers', 'ensure', 'the index is empty'],
  ['one assertion and one message', 'assert', 'the buffer is full'],
])('shrinking never swaps two crashes with %s', async (_, helper, message) => {
  plant({
    start: `let seen = 0;
      timers.after(300, () => ${helper}(seen > 0 && !code.lacksIndex, '${message}'));
      timers.after(600, () => ${helper}(seen < code.room, 'the buffer is full'));
      return () => seen++;`,
  });
  const property = fc.property(fc.nat(1_000), fc.integer({ min: 1, max: 5 }), async (seed, room) => {
    edit({ room });
    const { file, original, stored } = await shrunk(`--rate 50 --nemesis none --seed ${seed}`);
    expect(stored.reproduction.failure.site).toEqual(original?.site);
    expect(stored.reproduction.operations).toHaveLength(room);
    edit({ room, lacksIndex: true });
    const { result } = await sandbox.json(`replay ${file}`);
    expect(result.reproduction?.failed).toBe(message === 'the buffer is full');
  });
  await fc.assert(property, { numRuns: 2, endOnFailure: true });
});

test('a crash in another function is not the recorded one, and is red', async () => {
  plant({
    start: `let seen = 0;
      function checkBoot() { assert(!code.isInBoot, 'broken'); }
      function checkCount() { assert(++seen < code.room, 'broken'); }
      return () => { checkBoot(); checkCount(); };`,
  });
  edit({ isInBoot: true });
  const file = await accept(await night(1));
  // Only the seeds of the original test have so many requests.
  edit({ room: 7 });
  const { code, result } = await sandbox.json(`replay ${sandbox.path(file)}`);
  expect([code, result.reproduction?.failed]).toEqual([1, false]);
  expect(JSON.stringify(result.checkers.nodes)).toContain('checkCount');
  expect((await night(2)).code).toBe(1);
  // This is how a rename looks.
  edit({ room: 1 });
  expect((await night(3)).bugs.find(({ accepted }) => accepted)?.state).toBe('not tried');
});

test('an accepted restart covers one after disk errors, and an accepted power failure does not', async () => {
  plant({
    start: `if (disk.read('log')) timers.after(1, () => assert(false, 'lost'));
      const save = () => {
        disk.append('log', Buffer.from('x'));
        disk.sync('log', (error) => assert(!error, 'no space'));
      };
      save();
      return save;`,
  });
  edit({});
  const first = await night(1, 'kill');
  expect(first.bugs[0]?.when?.faults).toEqual(['a restart']);
  const file = await accept(first);
  const second = await night(2, 'disk:full');
  expect(second.isCovered).toBe(true);
  expect(second.bugs[0]?.times).toBeGreaterThan(1);

  rmSync(sandbox.path(file));
  rmSync(sandbox.path('store'), { recursive: true });
  const ofPower = await accept(await night(1, 'disk:lose-unsynced'));
  const stored = JSON.parse(readFileSync(sandbox.path(ofPower), 'utf8'));
  sandbox.write(ofPower, JSON.stringify({ ...stored, when: { ...stored.when, faults: ['a power failure'] } }));
  expect((await night(2, 'disk:full')).bugs.map(({ accepted }) => accepted)).toEqual([null, 'later']);
});

test.each(['kill', 'power'])('a crash (%s) after a renamed message falls back to its time', async (fault) => {
  plant({
    start: `assert(code.isRepaired || !disk.read('begun') || disk.read('done'), 'half done');
      const save = (name, then) => {
        disk.append(name, Buffer.from('x'));
        disk.sync(name, then);
      };
      timers.after(code.atMs ?? 400, () => save('begun', () => {
        for (let copy = 0; copy < 4; copy++) network.send('n1', Buffer.from(code.message));
        timers.after(20, () => save('done', () => {}));
      }));`,
  });
  edit({ message: 'appended' });
  const { file, stored } = await shrunk(`--rate 10 --nemesis crash:${fault}+send+kind=appended@0.01 --seed 1`);
  edit({ message: 'stored' });
  expect((await sandbox.json(`replay ${file}`)).result).toMatchObject({ valid: false, nearby: { schedules: 1 } });
  edit({ message: 'stored', isRepaired: true });
  const { code, result } = await sandbox.json(`replay ${file}`);
  expect(code).toBe(2);
  expect(JSON.stringify(result.checkers)).toMatch(/n1 sends appended.*edit reproduction.faults\[0\].value.kind/);
  const edited = sandbox.write('edited.json', JSON.stringify(stored).replaceAll('appended', 'stored'));
  expect(await sandbox.run(`replay ${edited}`)).toMatchObject({ code: 0 });

  // The bug is back, at a moment that the recorded time misses.
  edit({ message: 'stored', atMs: 250 });
  expect([1, 2]).toContain((await sandbox.run(`replay ${file}`)).code);
});

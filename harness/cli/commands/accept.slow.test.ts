/** Acceptances from end to end. Each test says in one line when the node of a tiny target fails. */

import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { acceptanceOf } from '../../campaign/bugs/accepting.ts';
import type { Bug } from '../../campaign/bugs/bug.ts';
import { readBugFile } from '../../campaign/bugs/bug-file.ts';
import { targetIn } from '../../plan/test.ts';
import { withHitRate } from '../../search/repair/measured.ts';
import { Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();

const TARGET = `
    import { readFileSync } from 'node:fs';
    import { defineTarget, generators as g } from 'consistency-harness';
    const pings = g.repeat({ f: 'ping', value: null });
    const fail = (why = 'lost') => { throw new Error(why); };
    export default defineTarget({
      name: 'tiny',
      nodes: [1, 1],
      settings: { cache: ['off', 'on'], colour: ['red', 'blue'] },
      variants: [{ workloads: ['pings'], settings: { cache: ['off', 'on'], colour: ['red', 'blue', 'blue'] } }],
      workloads: [{
        name: 'pings',
        summary: 'Pings.',
        generator: () => pings,
        finalGenerator: () => g.clients(g.eachThread(g.untilOk(pings))),
        checkers: () => [{ name: 'any', summary: 'Any.', check: async () => ({ valid: true }) }],
      }],
      start(runtime, { settings }) {
        const isRestart = Boolean(runtime.disk.read('started'));
        runtime.disk.append('started', Buffer.from('yes'));
        runtime.disk.sync('started', () => {});
        const mistake = new Function('runtime', 'settings', 'isRestart', readFileSync(new URL('mistake.txt', import.meta.url), 'utf8'));
        runtime.timers.after(isRestart ? 1 : 900, () => {
          const why = mistake(runtime, settings, isRestart);
          if (why) fail(why);
        });
      },
      open: ({ runtime }) => ({ invoke: () => new Promise((resolve) => runtime.timers.after(1, () => resolve(null))) }),
    });`;

/** The node throws the text that this returns. */
function plant(code: string): void {
  sandbox.write('target.mjs', TARGET);
  sandbox.write('mistake.txt', code);
}

const CAMPAIGN = 'campaign --target target.mjs --jobs 1 --time-limit 1 --rate 5 --concurrency 1 --nemesis-interval 0.2';

const stored = (line: string) => sandbox.run(`${line} --store ${sandbox.path('store')}`);

async function night(flags = '', { runs = 12, nemesis = 'none' } = {}) {
  const { code, out, err } = await stored(
    `${CAMPAIGN} --runs ${runs} --nemesis ${nemesis} ${flags || '--seed 1'} --json`,
  );
  expect(code, err).toBeLessThan(3);
  const { bugs, totals }: { bugs: Bug[]; totals: { runsWithout: object } } = JSON.parse(out);
  return { code, bugs, totals, file: `${bugs[0]?.regression}`, notes: bugs.flatMap(({ notes }) => notes).join() };
}

const files = () => readdirSync(sandbox.path('regressions')).map((name) => `regressions/${name}`);
const read = (file: string) => readFileSync(sandbox.path(file), 'utf8');

test('an acceptance has the needed setting, says what a run lacks, and is widened', async () => {
  plant(`return settings.cache === 'on' && 'lost'`);
  const first = await night();
  expect(first.bugs.map(({ when }) => when?.settings)).toEqual([{ cache: ['on'] }]);
  expect(JSON.parse(read(first.file)).settings).toEqual({ cache: 'on', colour: 'red' });
  await sandbox.run(`accept ${first.file} --reason one`);
  expect(await night()).toMatchObject({ code: 0, bugs: [{ covers: expect.stringContaining('cache on') }] });

  plant(`return 'lost'`);
  const second = await night('--seed 2');
  expect(second).toMatchObject({ code: 1, notes: expect.stringMatching(/runs lack cache on/) });
  expect((await sandbox.run(`accept ${second.file} --reason two`)).out).toContain('no longer needs cache on');
  expect(files()).toHaveLength(1);
  // Each run has the bug now, so none shows that anything else holds.
  expect(await night('--seed 2')).toMatchObject({
    code: 2,
    bugs: [{ name: first.bugs[0]?.name, accepted: 'one; two' }],
  });
});

test.each([
  ['--reached', `runtime.reached('T-412')`],
  ['--log', `runtime.log('this is T-412, again')`],
])('%s keeps a second mistake with the same rule red, and warns if passing runs have it', async (flag, report) => {
  const known = `if (runtime.random.chance(0.4)) { ${report}; return 'lost'; }`;
  plant(known);
  await sandbox.run(`accept ${(await night()).file} --reason one`);
  await sandbox.run(`accept ${files()[0]} ${flag} T-412`);
  expect(await night()).toMatchObject({ code: 0, notes: '' });
  plant(`${report}; ${known}`);
  expect(await night()).toMatchObject({ code: 0, notes: expect.stringContaining('hardly narrows') });
  plant(`${known} return 'lost'`);
  const red = await night();
  expect(red).toMatchObject({ code: 1, notes: expect.stringMatching(/lack the .*T-412/) });
  await sandbox.run(`accept ${red.file} --reason two`);
  expect(files()).toHaveLength(2);
});

test('a crash at each restart does not hide one that needs a long life', async () => {
  plant(`return isRestart ? 'frequent' : settings.cache === 'on' && 'rare'`);
  const kills = { nemesis: 'kill', runs: 24 };
  const frequent = (await night('--seed 1', kills)).bugs.find(({ identity }) => identity.site?.includes('frequent'));
  const around = { runsWithout: { 'a restart': expect.any(Number) } };
  expect((await night('--seed 1 --most-kept 0', { ...kills, runs: 48 })).totals).toMatchObject(around);
  await sandbox.run(`accept ${frequent?.regression} --reason later`);
  expect((await night('--seed 1 --most-kept 0', kills)).totals.runsWithout).toEqual({});
  const { totals, bugs } = await night('--seed 2 --most-kept 0', kills);
  expect(totals).toMatchObject(around);
  expect(bugs[0]).toMatchObject({ accepted: null, identity: { site: expect.stringContaining('rare') } });
});

test('a rare bug gets more tries, and its rate is printed beside them', async () => {
  plant(`return runtime.random.chance(0.3) && 'lost'`);
  const { file } = await night();
  const bug = JSON.parse(read(file));
  expect(bug.reproduction.hitRate).toMatchObject({ of: 'schedule', hits: 6 });
  plant('');
  const bisect = (hits: number) => {
    bug.reproduction.hitRate = { of: 'schedule', hits, runs: 140 };
    return stored(`replay ${sandbox.write('bug.json', JSON.stringify(bug))} --bisect`);
  };
  expect(await bisect(6)).toMatchObject({ code: 0, out: expect.stringMatching(/passed 41\d tries.* 6 in 140 sch/) });
  expect(await bisect(1)).toMatchObject({ code: 0, out: expect.stringMatching(/passed 71\d tries.* 1 in 140 sch/) });
});

test('a wrong condition is refused with its line', async () => {
  plant(`return 'lost'`);
  const text = read((await night('--seed 1', { runs: 1 })).file);
  const misnamed = sandbox.write('bug.json', text.replace('"when"', '"wehn"'));
  expect(await sandbox.run(`accept ${misnamed} --reason a`)).toMatchObject({
    code: 254,
    err: expect.stringContaining('wehn'),
  });
  for (const [right, wrong, said] of [
    ['"faults":[]', '"fault":[]', 'fault'],
    ['"faults":[]', '"faults":["kill"]', '"a restart"'],
    ['"settings":{}', '"settings":{"cache":"yes"}', 'cache'],
    ['"log":[]', '"log":[""]', 'not empty'],
  ] as const) {
    const { code, err } = await sandbox.run(
      `accept ${sandbox.write('bug.json', text.replace(right, wrong))} --reason a`,
    );
    expect([code, err]).toEqual([254, expect.stringMatching(new RegExp(`bug.json:3: .*${said}`, 's'))]);
  }
});

test('a finding that had no time for shrinking proposes the settings that all its runs had', async () => {
  plant(`return settings.cache === 'on' && 'lost'`);
  expect((await night('--seed 1 --most-kept 0')).bugs).toMatchObject([{ when: { settings: { cache: ['on'] } } }]);
});

test('a mistake with the rule of an accepted file that passes is red, and needs its own acceptance', async () => {
  plant(`if (settings.cache === 'on') { runtime.reached('T-412'); return 'lost'; }`);
  await sandbox.run(`accept ${(await night()).file} --reason one --reached T-412`);
  plant(`return settings.cache === 'off' && 'lost'`);
  const red = await night('--seed 2');
  expect(red).toMatchObject({ code: 1, notes: expect.stringContaining('its acceptance covers nothing') });
  await sandbox.run(`accept ${red.file} --reason two`);
  expect(await night('--seed 2')).toMatchObject({ code: 0, bugs: [{ when: { reached: [] } }, { state: 'passed' }] });
});

test('a setting that only shifts the timing is not needed', async () => {
  plant(`return settings.cache === 'on' && runtime.random.chance(0.5) && 'lost'`);
  const { plan } = await readBugFile(sandbox.path((await night()).file), sandbox.path());
  const reproduction = { ...(plan.reproduction ?? expect.unreachable()), neededSettings: ['cache', 'colour'] };
  const blue = { ...plan, settings: { cache: 'on', colour: 'blue' }, reproduction };
  const measured = await withHitRate(blue, { target: targetIn(plan), budget: 1e6, runCost: 0 });
  expect(measured.reproduction.neededSettings).toEqual(['cache']);
});

test('a campaign says when it ends, and prints a bug when it finds it', async () => {
  plant(`return 'lost'`);
  const { err } = await stored(`${CAMPAIGN} --nemesis none --runs 2 --minutes 10 --extra-minutes 5`);
  expect(err).toMatch(
    /^campaign \S+ usually .* ends within 15 min.*\nfound a new bug of tiny: (?:.*\n)?.*lost\n {2}npx --no-install harness test (?:.*\\\n)*.*\nshrinking/,
  );
});

test('the copy that a campaign makes of a test file accepts that file, and no other bug', async () => {
  plant(`return 'lost'`);
  await sandbox.run(`accept ${(await night()).file} --reason one`);
  // The campaign spells this path in another way.
  await stored('test --target ./target.mjs --time-limit 1 --rate 5 --concurrency 1 --seed 7');
  await stored('shrink latest');
  sandbox.write('regressions/by-hand.json', read('store/latest/reproduction.json'));
  const red = await night('--seed 2');
  expect(red).toMatchObject({ code: 1, notes: expect.stringContaining('does not cover another file') });
  expect((await sandbox.run(`accept ${red.file} --reason two`)).out).toMatch(/^by-hand is accepted/);
  expect((await night('--seed 3')).bugs.map(({ accepted }) => accepted).sort()).toEqual(['one', 'two']);
});

test.each([
  ['on', 'on', true],
  ['on', 'off', false],
])('a race with cache %s and one with cache %s, under another spelling of the target', async (kept, found, isTwin) => {
  plant(`return 'lost'`);
  async function raceOf(name: string, target: string, cache: string) {
    await stored(`test --target ${target} --cache ${cache} --time-limit 1 --rate 5 --concurrency 1 --seed 7`);
    await stored('shrink latest');
    const bug = await readBugFile(sandbox.write(name, read('store/latest/reproduction.json')), sandbox.path());
    return { ...bug, identity: { ...bug.identity, race: 'pay and pay' } };
  }
  const earlier = await raceOf('kept.json', './target.mjs', kept);
  const later = await raceOf('found.json', 'target.mjs', found);
  const acceptance = acceptanceOf(later, [earlier], { reason: 'known', reached: [], log: [] });
  expect(acceptance.earlier === earlier).toBe(isTwin);
});

test.each([
  ['another error', { error: 'torn', target: 'target.mjs' }],
  ['another target file', { error: 'lost', target: 'twin.mjs' }],
])('an accepted file from another folder does not replace one of the same name with %s', async (_, other) => {
  const bugs = { regressions: { error: 'lost', target: 'target.mjs' }, other };
  sandbox.write('twin.mjs', TARGET);
  for (const [folder, { error, target }] of Object.entries(bugs)) {
    plant(`return '${error}'`);
    await stored(`test --target ${target} --time-limit 1 --rate 5 --concurrency 1 --seed 7`);
    await stored('shrink latest');
    mkdirSync(sandbox.path(folder));
    sandbox.write(`${folder}/bug.json`, read('store/latest/reproduction.json'));
    await sandbox.run(`accept ${folder}/bug.json --regressions ${folder} --reason ${folder}`);
  }
  expect(await sandbox.run('accept other/bug.json')).toMatchObject({ code: 0, err: '' });
  expect(files().map((file) => JSON.parse(read(file)).accepted)).toEqual(['regressions', 'other']);
});

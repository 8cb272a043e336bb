/** The mutants of the benchmark, and that its data files fit today's sources. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { findTarget } from '../../harness/definitions/loading/loaded.ts';
import { defaultsFor } from '../../harness/plan/plan.ts';
import { planOf } from '../../harness/plan/plan-of.ts';
import { groupsOf } from './comparison.ts';
import { failingRuns, labelsOf, MISTAKES, mutantOf, writtenMistakes } from './data.ts';
import { byFailingRun } from './failing-runs.ts';
import { mechanicalMutants, mutantsIn } from './mechanical.ts';
import { compiled, mutated, ROOT, sourceOf } from './mutant.ts';
import { isOfLibrary } from './wrappers.ts';

const folder = mkdtempSync(join(tmpdir(), 'harness-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

function fileWith(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const switches = new Map([
  ['isCorrect', true],
  ['isBuggy', false],
]);
const mutantsOf = (body: string) =>
  mutantsIn({ target: 'raft', file: 'targets/a.ts', source: `class A { run() { ${body} } }` }, switches);

const all = mechanicalMutants();

describe('mechanical mutants', () => {
  test.each([
    ['this.commit.changed(LOG);', ['this.commit.changed(LOG); => {}']],
    ['disk.whenStable(answer);', ['disk.whenStable => ((atOnce) => atOnce())']],
    ['state.send(a, b, true); state.send(a, b, false);', ['true => false']],
    ['votes.clear(); this.leader = null;', ['votes.clear(); => {}', 'this.leader = null; => {}']],
    ['if (isOld) return; if (isNew) go();', ['isOld => false', 'isNew => true']],
    ['return a && b && c;', ['c => true', 'a => true', 'b => true']],
    ['return a <= b;', ['a <= b => a < b', 'a <= b => a === b']],
    ['return term === b;', ['term === b => term >= b', 'term === b => term <= b']],
    ['return name === b;', []],
    ['return Math.min(a, b);', ['Math.min(a, b) => (a)', 'Math.min(a, b) => (b)']],
    ['if (a < b) state.reached(c && d);', []],
    ['if (a < b) throw new Error();', []],
    ['if (a === undefined) return;', []],
    ['if (rules.isBuggy && a < b) this.a = 1;', []],
    ['if (rules.isCorrect) this.a = 1; else this.b = 1;', ['this.a = 1; => {}']],
    ['if (rules.isCorrect) return; this.b = 1;', []],
    ['return !rules.isCorrect || a;', ['a => false']],
  ])('of %s', (body, expected) => {
    expect(mutantsOf(body).map(({ original, replacement }) => `${original} => ${replacement}`)).toEqual(expected);
  });

  test('keep their ids when other code changes, and their code when only comments and layout do', () => {
    const [before] = mutantsOf('votes.clear();');
    expect(mutantsOf('\n// Why.\nvotes\n.clear();')).toMatchObject([{ id: before?.id, code: before?.code, line: 3 }]);
    const after = mutantsOf('a.clear(); votes.clear();').at(-1);
    expect([after?.id === before?.id, after?.code === before?.code]).toEqual([true, false]);
  });

  test('of the protocols have different ids, and compile', () => {
    expect(new Set(all.map(({ id }) => id)).size).toBe(all.length);
    expect(new Set(all.map(({ target }) => target))).toEqual(new Set(['raft', 'locks', 'quorum']));
    for (const mutant of all) compiled(mutant.file, mutated(mutant, sourceOf(mutant.file)));
  });

  test('have no stale label', () => {
    expect(() => labelsOf(all)).not.toThrow();
  });

  test('lose their label when their function changes', () => {
    const mutants = mutantsOf('votes.clear();');
    const labels = Object.fromEntries(mutants.map(({ id, code }) => [id, { label: 'missed', because: 'a', code }]));
    const path = fileWith('labels.json', JSON.stringify({ about: 'a', labels }));
    expect(labelsOf(mutants, path).size).toBe(1);
    expect(() => labelsOf(mutantsOf('votes.clear(); go();'), path)).toThrow('has other code');
    expect(() => labelsOf([], path)).toThrow('is gone');
  });
});

describe('written mistakes', () => {
  test.each(readdirSync(MISTAKES))('of %s apply to the sources', (name) => {
    // The sources of a library need its toolchain, and change only with its version.
    for (const written of writtenMistakes(join(MISTAKES, name)).filter(({ file }) => !isOfLibrary(file))) {
      const mistake = mutantOf(written);
      expect(sourceOf(mistake.file).startsWith(mistake.original, mistake.start)).toBe(true);
    }
  });

  test.each([
    [{ search: '«no such code»' }, 'matches 0 places'],
    [{ search: '«this»' }, /matches \d\d+ places/],
    [{ search: 'this' }, 'expected one part between'],
    [{ replace: '(' }, 'does not compile'],
    [{ file: 'targets/none.ts' }, 'does not exist'],
    [{ target: 'none' }, 'unknown target'],
    [{ target: 'examples/lockstep/java/target.yaml' }, 'expected a built-in target, or one of'],
    [{ target: 'examples/lockstep/python/target.yaml' }, 'does not exist in examples'],
    [{ subject: 'none' }, 'subject'],
  ])('are refused with %j', (change, message) => {
    const place = { target: 'raft', file: 'targets/stable-storage.ts', search: 'RETRY_MS = «50»', replace: '5' };
    const mistake = { name: 'a', ...place, unsafe: 'a', model: 'a', shownBy: 'a', ...change };
    expect(() => writtenMistakes(fileWith('a.json', JSON.stringify([mistake]))).map((one) => mutantOf(one))).toThrow(
      message,
    );
  });

  test('are summed by target and by subject', () => {
    const mutants = [
      { id: 'a', target: 'raft', subject: 'members' },
      { id: 'b', target: 'raft' },
      { id: 'c', target: 'kv', subject: 'members' },
    ] as const;
    const groups = groupsOf(mutants).map(([name, has]) => `${name} ${mutants.filter(has).map(({ id }) => id)}`);
    expect(groups).toEqual(['kv c', 'raft a,b', 'members a,c', 'other b']);
  });
});

describe('failing runs', () => {
  const runs = failingRuns();

  test('are valid plans, each for one defect', async () => {
    const defects = [...all, ...readdirSync(MISTAKES).flatMap((name) => writtenMistakes(join(MISTAKES, name)))];
    for (const [id, run] of runs) {
      const targets = await Promise.all(
        defects.filter((one) => one.id === id).map(({ target }) => findTarget(target, ROOT)),
      );
      const plans = targets.map((target) => planOf({ ...defaultsFor(target), ...run, target }));
      expect(plans, id).toHaveLength(1);
    }
  });

  test.each(['held-out.json', 'standstills-and-snapshots.json', 'recoveries.json', 'second-held-out.json'])(
    'are stored for all mistakes of %s',
    (name) => {
      expect(writtenMistakes(join(MISTAKES, name)).filter(({ id }) => !runs.has(id))).toEqual([]);
    },
  );

  test('decide which searches count', () => {
    const missed = (id: string) => ({ id, withMonitors: null });
    const found = { id: 'sighted', withMonitors: { ms: 1, run: 1, checker: 'a', replay: 'a' } };
    const counted = [...[...runs.keys()].map(missed), missed('sighted'), found];
    const results = [...counted, missed('other'), missed('other')];
    expect(byFailingRun(results, runs)).toEqual({ counted, withoutFailingRun: ['other'] });
  });
});

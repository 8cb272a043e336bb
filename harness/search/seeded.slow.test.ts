/** What shrinking concludes from its controls. A real race gives the first run, and the test decides how the others end. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { assert, expect, test, vi } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { openRun } from '../../histories/store.ts';
import { shrinkToFile } from '../campaign/bugs/seeded-file.ts';
import { findTarget } from '../definitions/loading/loaded.ts';
import { planIn } from '../plan/stored-plan.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { tryRun } from '../runner/run.ts';
import { root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { reasonWithoutPython } from '../testing/unchanged/machine.ts';
import { shrinkSeeded } from './seeded.ts';

vi.mock(import('../runner/run.ts'), { spy: true });

const sandbox = new Sandbox();
const RACE = '--env sim --seed 1 --rate 40 --key-count 1 --fail-fast --time-limit 20 --mistake stale-fill';

test.skipIf(reasonWithoutPython())(
  'the controls decide whether a place is confirmed, and whether the stalls go',
  async () => {
    cpSync(join(root, 'examples/threaded-server'), sandbox.path(), { recursive: true });
    await execa('cc', ['-pthread', '-O2', '-o', 'server', 'server.c'], { cwd: sandbox.path() });
    const file = sandbox.path('target.yaml');
    const { plan } = (await sandbox.json(`test --target ${file} ${RACE} --nemesis stall:late`)).result;
    const target = await findTarget(file, sandbox.path());
    const history: Op[] = [];
    const failed = await tryRun(plan, { target }, { onHistory: (ops) => history.push(...ops) });
    const failure = failed && failureOf(failed.checkers);
    assert(failed && failure);

    let typed = '';
    for (const [failingControls, nemesis] of [
      [0, /^stall:late\+place=\d+$/],
      [1, /^stall:late$/],
      [Infinity, /^none$/],
    ] as const) {
      let controls = 0;
      vi.mocked(tryRun).mockImplementation(async (tried, _, options) => {
        options?.onHistory?.(history);
        const passes = tried.nemesis === 'none' && controls++ >= failingControls;
        return { ...failed, plan: tried, ...(passes && { valid: true, checkers: {} }) };
      });
      const shrunk = await shrinkSeeded({ ...failed, history }, { target, failure, budget: 0, isFresh: true });
      expect(shrunk?.smallest.plan.nemesis).toMatch(nemesis);
      expect(shrunk?.isUnconfirmed).toBe(false);
      typed ||= shrunk?.smallest.plan.nemesis ?? '';
    }

    vi.mocked(tryRun).mockRestore();
    const { run } = (await sandbox.json(`test --target ${file} ${RACE} --nemesis ${typed}`)).result;
    const stored = openRun(run).history().history;
    // The second search must not take the place of the first one for confirmed.
    for (const [failingControls, field] of [
      [1, 'lastStall'],
      [1, 'lastStall'],
      [0, 'stalledThread'],
    ] as const) {
      let controls = 0;
      vi.mocked(tryRun).mockImplementation(async (tried, _, options) => {
        options?.onHistory?.(stored);
        const passes = tried.nemesis === 'none' && controls++ >= failingControls;
        return { ...failed, plan: tried, ...(passes && { valid: true, checkers: {} }) };
      });
      const opened = openRun(run);
      const search = {
        run: opened,
        plan: planIn(opened.plan, run, target),
        target,
        failure,
        checker: undefined,
        effort: 1,
      };
      const { lastStall, stalledThread } = (await shrinkToFile(search, { warn: () => undefined })) ?? {};
      expect(Object.entries({ lastStall, stalledThread }).flatMap(([name, text]) => (text ? name : []))).toEqual([
        field,
      ]);
    }
  },
);

/**
 * `npm run bench shrink [-- --write] [-- BUG...]`: finds every planted bug, shrinks the failing run, and prints its
 * size before and after and the time. With --write, the reproductions replace the regressions that `npm test` replays.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { parseArgs } from 'node:util';
import { UserError } from '../harness/core/errors.ts';
import { targetNamed, targets } from '../harness/definitions/names.ts';
import { withVersions } from '../harness/plan/made-with.ts';
import type { Size } from '../harness/plan/reproduction/reproduction.ts';
import { formatReproduction } from '../harness/plan/reproduction/reproduction.ts';
import { targetIn } from '../harness/plan/test.ts';
import { failureOf } from '../harness/runner/bug/failure.ts';
import { runTest } from '../harness/runner/run.ts';
import { type HuntTarget, huntBug, huntPlan } from '../harness/search/hunt.ts';
import { shrink } from '../harness/search/shrink.ts';
import { openRun } from '../histories/index.ts';
import { writeFileAtomically } from '../histories/runs/json-file.ts';

const MAX_RUNS = 200;
/** The goal: a reproduction that a person can understand, in a short time. */
const GOAL = { operations: 10, events: 6, seconds: 60 };
const REGRESSIONS = 'histories/regressions';

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: { write: { type: 'boolean' } },
});

await shrinkPlantedBugs();

async function shrinkPlantedBugs(): Promise<void> {
  const planted = Object.keys(targets)
    .map(targetNamed)
    .flatMap(({ name, bugs }) => bugs.map((bug): HuntTarget => ({ target: name, bug })));
  const unknown = names.find((name) => !planted.some(({ bug }) => bug.name === name));
  if (unknown !== undefined) throw new UserError(`unknown bug ${unknown}: run harness list bugs to see all bugs`);

  console.log('| bug | failure | before | after | times | seconds | within the goal |');
  console.log('|---|---|---|---|---|---|---|');
  let withinGoal = 0;
  const selectedBugs = planted.filter(({ bug }) => names.length === 0 || names.includes(bug.name));
  for (const one of selectedBugs) if (await shrinkBug(one)) withinGoal++;
  console.log(
    `${withinGoal} of ${selectedBugs.length} have at most ${GOAL.operations} operations and ${GOAL.events} faults and message events ` +
      `in less than ${GOAL.seconds} s`,
  );
}

async function shrinkBug({ target, bug }: HuntTarget): Promise<boolean> {
  const { seed } = await huntBug(target, bug, { seed: 1, maxRuns: MAX_RUNS });
  if (seed === null) return printRow([bug.name, 'not found']);
  const plan = huntPlan({ target, bug }, { seed });
  const store = mkdtempSync(join(tmpdir(), 'harness-shrink-'));
  try {
    const { run, checkers } = await runTest(plan, { store });
    const failure = failureOf(checkers);
    if (run === null || failure === undefined) return printRow([bug.name, 'does not fail']);
    const startedAt = performance.now();
    const result = await shrink({
      plan,
      target: targetIn(plan),
      history: openRun(run, store).history().history,
      failure,
    });
    const seconds = (performance.now() - startedAt) / 1000;
    if (result === undefined) return printRow([bug.name, 'does not fail again']);
    const { before, after, plan: shrunkPlan, passesWithoutBug } = result;
    if (values.write)
      writeFileAtomically(
        join(REGRESSIONS, `${target}-${bug.name}.json`),
        formatReproduction(withVersions(shrunkPlan, targetIn(plan))),
      );
    const isWithin =
      after.operations <= GOAL.operations &&
      after.faults + after.messages <= GOAL.events &&
      seconds < GOAL.seconds &&
      passesWithoutBug === true;
    const times = Object.values(shrunkPlan.reproduction.timing).includes('drawn') ? 'drawn' : 'constant';
    const failureText = `${failure.checker}: ${failure.shape}`;
    printRow([
      `${target} ${bug.name}`,
      failureText,
      formatSize(before),
      formatSize(after),
      times,
      seconds.toFixed(1),
      isWithin ? 'yes' : 'no',
    ]);
    return isWithin;
  } finally {
    rmSync(store, { recursive: true, force: true });
  }
}

function printRow(cells: readonly string[]): boolean {
  console.log(`| ${cells.join(' | ')} |`);
  return false;
}

/** Formats the numbers of operations, faults and message events, the nodes, and the virtual time. */
function formatSize({ operations, faults, messages, nodes, seconds }: Size): string {
  return `${operations} + ${faults} + ${messages}; ${nodes} nodes, ${seconds.toFixed(1)} s`;
}

/**
 * Draws short runs of the correct built-in targets with extreme options. Variants, workloads and faults are those that a
 * campaign draws, so no such run may be invalid.
 */
import { isService, type Target } from '../../../../targets/target.ts';
import { entriesOf } from '../../../campaign/draws/index.ts';
import { drawPlan } from '../../../campaign/draws/plan.ts';
import { LONG } from '../../../campaign/draws/rows/row.ts';
import { randomOf } from '../../../core/random.ts';
import { targets } from '../../../definitions/names.ts';
import type { TestPlan } from '../../../plan/plan.ts';

const PROGRAMS = Object.values<Target>(targets).filter((target) => !isService(target));
const NODES = [1, 1, 2, 3, 3, 3, 5, 25];
/**
 * In some protocols all nodes talk to each other about each operation. Runs then take minutes at a high rate, or with the
 * thousands of visits around a fault that `--failover` makes.
 */
const LARGE = { nodes: 25, rate: 10 };

/** The plan depends only on the seed and the index. Targets take turns. */
export function extremePlan(seed: number, index: number): TestPlan {
  const random = randomOf(seed).fork(`plan/${index}`);
  const { name, minimumNodes, maximumNodes } = PROGRAMS[index % PROGRAMS.length] as Target;
  const [entry] = entriesOf({ target: [name] }, () => '');
  if (entry === undefined) throw new Error(`a campaign has no entry for ${name}`);
  const extremes = {
    nodes: { choices: NODES.map((nodes) => Math.min(Math.max(nodes, minimumNodes), maximumNodes)) },
    clients: { choices: [1, 1, 1, 2, 3, 5, 10, 200] },
    rate: { choices: [1, 20, 50, 200] },
    timeLimitSeconds: { choices: [0.05, 1, 1.5, 2] },
    nemesisIntervalSeconds: { choices: [0.05, 0.3, 1] },
    keyCount: { choices: [1, 2, 60] },
    opsPerKey: { choices: [1, 10, 400] },
    opTimeoutSeconds: { choices: [0.001, 0.005, 0.02, 0.1, 0.1, 0.5, 5] },
  };
  const plan = drawPlan({ ...entry, ...extremes }, { ...LONG, extremes: 0 }, random);
  const readBack = random.chance(0.5) && { readBack: true as const };
  if (plan.nodes < LARGE.nodes) return { ...plan, ...readBack };
  const { failoverSeconds: _failoverSeconds, ...withoutVisits } = plan;
  return { ...withoutVisits, rate: Math.min(plan.rate, LARGE.rate), ...readBack };
}

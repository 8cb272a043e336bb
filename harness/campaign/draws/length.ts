/** Fits the length of a drawn run to its scenario, and bounds its steps. It keeps what the user has fixed, and draws nothing. */

import { stepsIn } from '../../../nemesis/adversary/index.ts';
import { parseNemeses, resolveNemesis } from '../../../nemesis/index.ts';
import type { Target, Variant } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { nemesesOf } from '../../definitions/names.ts';
import type { PlanOptions, TestPlan } from '../../plan/plan.ts';
import { showsSteps } from '../../plan/survived-faults.ts';
import { type Entry, isFixed } from '../entry.ts';
import { costOf } from './cost.ts';
import type { Profile } from './profile.ts';

/** A round begins after at most 1.5 intervals, and its last faults may last as long. */
const INTERVALS = 3;
/** For one step itself, such as the start of a real process. */
const STEP_SECONDS = { real: 3, simulated: 0.2 };

const USUAL_WAIT_SECONDS = 10;

interface Context {
  readonly entry: Entry;
  readonly target: Target;
  readonly variant: Pick<Variant, 'nodes'>;
}

/**
 * The scenario runs alone, because another fault could take the effect from a step. It gets the nodes that it names, and
 * the time for a round. Throws UserError if the run cannot have them.
 */
export function withRoomForScenario(drawn: PlanOptions, { entry, target, variant }: Context): PlanOptions {
  const nemesis = drawn.nemesis
    .split(',')
    .find((text) => resolveNemesis(text.replace(/@.*/, ''), target.nemeses)?.scenario);
  const [played] = parseNemeses(nemesis ?? 'none', target.nemeses);
  if (nemesis === undefined || played?.scenario === undefined) return drawn;
  const { name, scenario, fewestNodes = 1, everySeconds = drawn.nemesisIntervalSeconds } = played;
  const nodes = isFixed(entry, 'nodes') || target.services ? drawn.nodes : Math.max(drawn.nodes, fewestNodes);
  if (variant.nodes?.includes(nodes) === false) throw new UserError(`scenario ${name} needs ${nodes} nodes`);
  const stepsSeconds = scenario.steps.length * STEP_SECONDS[kindOfRun(entry).hasRealPrograms ? 'real' : 'simulated'];
  const waitsSeconds = (scenario.waits?.length ?? 0) * USUAL_WAIT_SECONDS;
  const round = Math.ceil(scenario.seconds + waitsSeconds + stepsSeconds + INTERVALS * everySeconds);
  const timeLimitSeconds = Math.max(drawn.timeLimitSeconds, isFixed(entry, 'timeLimitSeconds') ? 0 : round);
  if (timeLimitSeconds <= scenario.seconds) throw new UserError(`scenario ${name} needs a time limit of ${round} s`);
  return { ...drawn, nemesis, nodes, timeLimitSeconds };
}

/** For each unit of `costOf`. Most runs of the built-in protocols need fewer, and reach their time limit. */
const STEPS_PER_COST = 10;
/** A scenario, or a profile without a `maxCost` such as a baseline run, has just the time that its faults need. */
const UNCUT_FACTOR = 10;

/** A talkative protocol must not make one run take the time of a campaign. A length that the user or the adversary has set stays. */
export function withStepLimit(plan: TestPlan, entry: Entry, target: Target, { maxCost = Infinity }: Profile): TestPlan {
  const hasLength = isFixed(entry, 'timeLimitSeconds') || (plan.stepLimit ?? stepsIn(plan.nemesis)) !== undefined;
  if (hasLength || !showsSteps(target, plan.env)) return plan;
  const hasScenario = parseNemeses(plan.nemesis, nemesesOf(target)).some(({ scenario }) => scenario);
  // The user's rate or nodes can cost more than the profile allows.
  const cost = hasScenario || !Number.isFinite(maxCost) ? UNCUT_FACTOR * costOf(plan) : Math.max(costOf(plan), maxCost);
  return { ...plan, stepLimit: Number((cost * STEPS_PER_COST).toPrecision(2)) };
}

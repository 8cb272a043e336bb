/** Gives a drawn run of a simulated protocol its bound of steps, so that a talkative protocol cannot make one run take a campaign's time. */
import { stepsIn } from '../../nemesis/adversary/index.ts';
import { parseNemeses } from '../../nemesis/index.ts';
import type { Target } from '../../targets/target.ts';
import { nemesesOf } from '../definitions/names.ts';
import type { TestPlan } from '../plan/plan.ts';
import { showsSteps } from '../plan/survived-faults.ts';
import { costOf } from './cost.ts';
import { drawsFeatures, type Entry, isFixed } from './entry.ts';
import type { Way } from './ways.ts';

/** For each unit of `costOf`. Most runs of the built-in protocols need fewer, and reach their time limit. */
const STEPS_PER_COST = 10;
/** A scenario, or a way without a `maxCost` such as a classic, has just the time that its faults need. */
const UNCUT_FACTOR = 10;

/** Keeps a length that the user or the adversary has set, and the plans of older journals. */
export function withStepLimit(plan: TestPlan, entry: Entry, target: Target, { maxCost }: Way): TestPlan {
  const hasLength = isFixed(entry, 'timeLimitSeconds') || (plan.stepLimit ?? stepsIn(plan.nemesis)) !== undefined;
  if (hasLength || !drawsFeatures(entry) || !showsSteps(target, plan.env)) return plan;
  const hasScenario = parseNemeses(plan.nemesis, nemesesOf(target)).some(({ scenario }) => scenario);
  // The user's rate or nodes can cost more than the way allows.
  const cost = hasScenario || !Number.isFinite(maxCost) ? UNCUT_FACTOR * costOf(plan) : Math.max(costOf(plan), maxCost);
  return { ...plan, stepLimit: Number((cost * STEPS_PER_COST).toPrecision(2)) };
}

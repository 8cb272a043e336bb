/**
 * Draws the short runs that `harness test` makes after its first one, with the draws of campaigns. They keep the faults
 * and all else that the user has chosen, but in most of them the adversary aims those faults.
 */

import { isAdversary, meansFor } from '../../../nemesis/adversary/index.ts';
import { PARTLY_AIMED } from '../../../nemesis/adversary/means.ts';
import { parseNemeses, traitsOf } from '../../../nemesis/index.ts';
import { isService, type Variant } from '../../../targets/target.ts';
import { environmentOf, nemesesOf } from '../../definitions/names.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { meansWithin, showsSteps } from '../../plan/survived-faults.ts';
import type { Targeted } from '../../plan/test.ts';
import { choices, range } from '../entry.ts';
import { drawableNemeses, drawableShapes } from './allowed.ts';
import { adversaryOf, RESTARTING_DECISIONS } from './faults.ts';
import { FixedDraws, type FixedOptions, fits } from './fixed.ts';
import type { Profile } from './profile.ts';
import { ADVERSARIAL } from './rows/adversarial.ts';

const SHORT = {
  maxCost: 500,
  // Visitors would triple the cost of a run, and readers find the same.
  failoverSeconds: [0],
  readerShares: [undefined, 0.2, 0.4],
  readBack: 0.3,
  isSmall: true,
} as const;

/** Without a scenario, all are shorter than the default, so each replay line has `--time-limit`, and makes only its own run. */
const PROFILES: readonly Profile[] = [
  // A few operations, and one fault after the other.
  {
    ...SHORT,
    name: 'tiny',
    amounts: {
      nodes: choices(3, 3, 3, 3, 4, 5),
      clients: range(4, 12),
      rate: range(20, 100),
      timeLimitSeconds: range(3, 6),
      nemesisIntervalSeconds: range(0.15, 0.5),
      keyCount: choices(1, 1, 1, 2, 3),
      opsPerKey: choices(10, 20, 50, 200),
      opTimeoutSeconds: choices(0.3, 1, 2, 2),
    },
  },
  // Little load, so that logs stay short and differ, and leases have the time to expire.
  {
    ...SHORT,
    name: 'sparse',
    amounts: {
      nodes: choices(2, 3, 3, 4, 5, 5),
      clients: range(3, 8),
      rate: range(5, 25),
      timeLimitSeconds: range(6, 16),
      nemesisIntervalSeconds: range(0.2, 1),
      keyCount: choices(1, 1, 2, 3),
      opTimeoutSeconds: choices(0.3, 1, 2, 5),
    },
  },
  // Many clients at once on few keys.
  {
    ...SHORT,
    name: 'crowded',
    amounts: {
      nodes: choices(2, 3, 3, 3, 3, 5),
      clients: range(8, 24),
      rate: range(100, 400),
      timeLimitSeconds: range(2, 4),
      nemesisIntervalSeconds: range(0.15, 0.6),
      keyCount: choices(1, 1, 1, 2, 3, 20),
      opsPerKey: choices(5, 10, 40, 200),
      opTimeoutSeconds: choices(0.1, 0.5, 1, 2),
    },
  },
];

/** A request that a fault has hit gets the time for a retry, and its key is still in use then. */
const AIMED: Profile = {
  ...ADVERSARIAL,
  amounts: { ...ADVERSARIAL.amounts, opsPerKey: choices(200), opTimeoutSeconds: choices(0.6, 2, 2) },
  zones: 0,
  failoverSeconds: [0],
};
/** So many runs with the adversary come before each other one. */
const AIMED_TURNS = 3;

/** Variants promise nothing under other options: a short election timeout does not work with `--rtt 200`. */
const WITHIN_VARIANTS = ['env', 'workload', 'nodes', 'nemesis', 'nemesisIntervalSeconds', 'bug', 'failFast'];

/**
 * An endless sequence, which depends only on the first plan and on the options that the user has `given`. Settings,
 * workload and nodes vary only within variants, because those are what the target promises. Throws UserError.
 */
export function* shortPlans(first: Targeted, given: FixedOptions): Generator<TestPlan> {
  const { plan, target } = first;
  const { env, nemesis, workload, settings, nodes, failFast } = plan;
  const fixed = { ...given, env, nemesis, failFast };
  const mayVary = Object.keys(given).every((field) => WITHIN_VARIANTS.includes(field));
  const variants = mayVary ? promisingVariants(first, fixed) : [];
  const plansOf = (options: FixedOptions, profiles: readonly Profile[]): Generator<TestPlan> =>
    (variants.some(({ isExtreme }) => !isExtreme)
      ? new FixedDraws({ ...target, variants }, options, { profiles })
      : new FixedDraws({ ...target, variants: [] }, { ...options, workload, settings, nodes }, { profiles })
    ).plans(plan.seed);
  const aimed = given.nemesisIntervalSeconds === undefined ? aimedNemeses(first) : undefined;
  const restarts = parseNemeses(nemesis, nemesesOf(target)).some(({ name }) => traitsOf(name).isCostly);
  const isCostly = restarts && isService(target) && given.nemesisIntervalSeconds === undefined;
  // The adversary alone has no use for a drawn interval, which would only lengthen its replay line.
  const interval = aimed?.includes(',') ? {} : { nemesisIntervalSeconds: plan.nemesisIntervalSeconds };
  const ofAdversary =
    aimed === undefined || isCostly ? undefined : plansOf({ ...fixed, ...interval, nemesis: aimed }, [AIMED]);
  for (const drawn of plansOf(fixed, PROFILES)) {
    for (let turn = 0; ofAdversary !== undefined && turn < AIMED_TURNS; turn++) yield ofAdversary.next().value;
    yield isCostly ? { ...drawn, nemesisIntervalSeconds: drawn.timeLimitSeconds / RESTARTING_DECISIONS } : drawn;
  }
}

/** The same faults, but the adversary aims those that it can. Undefined if there are none. */
function aimedNemeses({ plan, target }: Targeted): string | undefined {
  if (!showsSteps(target, plan.env) || plan.nemesis.includes('@')) return undefined;
  const nemeses = parseNemeses(plan.nemesis, nemesesOf(target));
  // So many faults would take the effect from the steps of a scenario.
  if (nemeses.some(({ scenario }) => scenario)) return undefined;
  const named = nemeses.map(({ name }) => name);
  const means = meansWithin({ faults: named }, target, named);
  const others = named.filter(
    (name) => PARTLY_AIMED.includes(name) || !meansFor(name).some((one) => means.includes(one)),
  );
  return means.length === 0 ? undefined : [adversaryOf(means, AIMED, named), ...others].join(',');
}

/** A variant is tested with the faults that it lists or that campaigns draw. Two traitors may be too many for its nodes. */
function promisingVariants({ plan, target }: Targeted, fixed: FixedOptions): readonly Variant[] {
  const families = nemesesOf(target);
  const usual = drawableNemeses(environmentOf(target, plan.env), families).flatMap((name) =>
    name.includes(':') ? [name] : [name, ...drawableShapes(name, families, true)],
  );
  const unusual = parseNemeses(plan.nemesis, families).filter(
    ({ name }) => !usual.includes(name) && !isAdversary(name, target.nemeses),
  );
  return target.variants.filter(
    (one) => unusual.every(({ name }) => one.faults?.includes(name)) && fits(one, target, fixed),
  );
}

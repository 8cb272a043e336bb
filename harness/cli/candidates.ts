/**
 * Reads what `harness compare` compares: each argument is a target, with the options that only it has, as after
 * `harness test --target`: `"raft --reads lease"`. All other options are shared.
 */
import type { Target } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import { targetNamed, workloadNames } from '../definitions/names.ts';
import type { TestPlan } from '../plan/plan.ts';
import type { Candidate } from '../search/comparison.ts';
import { test } from './commands/test.ts';
import type { Values } from './config.ts';
import type { Io } from './io.ts';
import { parse } from './parser.ts';
import { loadOwnTarget, PLAN_FLAGS, planFrom } from './plan-flags.ts';
import { defaultSeed } from './shared-flags.ts';

interface Requested {
  /** As it was typed. */
  readonly name: string;
  /** The name or the file that it begins with. */
  readonly typedTarget: string;
  readonly values: Values;
  readonly target: Target;
}

/** Returns a plan for each argument, all with the same seed. Throws UserError if one of them cannot run. */
export async function candidatesOf(typed: readonly string[], shared: Values, io: Io): Promise<readonly Candidate[]> {
  const requested: Requested[] = [];
  for (const name of typed) requested.push(await requestedTarget(name, shared, io));
  const workload = commonWorkload(requested);
  const seed = shared.wholeNumber('seed', { low: 0 }) ?? defaultSeed();
  const plans = requested.map(({ values, target }) => planOrMistake(() => planFrom(values, target, workload)));
  refuseMixedDefaults(requested, plans);
  return requested.map((one, i) => {
    const plan = plans[i] as TestPlan | UserError;
    const name = shortName(one, requested);
    if (!(plan instanceof UserError)) return { name, plan: { ...plan, seed } };
    // A mistake in a shared option is not about this target.
    const isShared = plans.every((other) => other instanceof UserError && other.message === plan.message);
    throw isShared ? plan : new UserError(`${name}: ${plan.message}`);
  });
}

/** Figures in virtual time and in real time cannot be compared, so only the user may put them side by side. */
function refuseMixedDefaults(requested: readonly Requested[], plans: readonly (TestPlan | UserError)[]): void {
  const chosen = plans.flatMap((plan, i) =>
    plan instanceof UserError || requested[i]?.values.has('env') ? [] : plan.env,
  );
  if (new Set(chosen).size > 1) throw new UserError('only some of these targets can be simulated: choose --env local');
}

/** Replaces the path of a target file by the name of the target, unless another file has a target of this name. */
function shortName({ name, typedTarget, target }: Requested, all: readonly Requested[]): string {
  const isUnique = all.every((other) => other.target.name !== target.name || other.typedTarget === typedTarget);
  return isUnique ? name.replace(typedTarget, () => target.name) : name;
}

function planOrMistake(make: () => TestPlan): TestPlan | UserError {
  try {
    return make();
  } catch (error) {
    if (error instanceof UserError) return error;
    throw error;
  }
}

/** With other seeds or networks, the targets would not get the same faults. */
const ONLY_SHARED = ['seed', 'fabric'];

async function requestedTarget(name: string, shared: Values, io: Io): Promise<Requested> {
  // The path of a target file can contain spaces.
  const [, target = '', options = ''] = /^(.*?)(?:\s+(--.*))?$/s.exec(name.trim()) ?? [];
  const words = [test.name, '--target', target, ...options.split(/\s+/).filter((word) => word !== '')];
  const parsed = await parse(words, [{ ...test, flags: PLAN_FLAGS }], '', io).catch((error) => {
    throw error instanceof UserError ? new UserError(`${name}: ${error.message}`) : error;
  });
  if (parsed.kind !== 'command') throw new UserError(`${name}: expected a target and options of harness test`);
  const misplaced = ONLY_SHARED.find((flag) => parsed.input.values.text(flag) !== undefined);
  if (misplaced !== undefined) {
    throw new UserError(`${name}: --${misplaced} must be the same for all targets: give it outside of the quotes`);
  }
  const values = shared.overriddenBy(parsed.input.values);
  return { name, typedTarget: target, values, target: (await loadOwnTarget(values, io.cwd)) ?? targetNamed(target) };
}

/** The first workload that all targets can run. Undefined if a workload was chosen for each of them. */
function commonWorkload(requested: readonly Requested[]): string | undefined {
  const [first, ...others] = requested.filter(({ values }) => values.text('workload') === undefined);
  if (first === undefined) return undefined;
  const common = workloadNames(first.target).find((name) =>
    others.every(({ target }) => workloadNames(target).includes(name)),
  );
  if (common !== undefined) return common;
  const lists = [first, ...others].map(({ name, target }) => `${name} runs ${workloadNames(target).join(', ')}`);
  throw new UserError(`these targets have no workload in common: ${lists.join('; ')}`);
}

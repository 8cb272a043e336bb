/** Draws the plans of the default campaign for one target, with some options fixed to the values that a user gave. */
import { parseNemeses } from '../../../nemesis/index.ts';
import type { Target, Variant } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { randomOf } from '../../core/random.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { nemesesOf } from '../../definitions/names.ts';
import { listedNodes, optionsIn } from '../../environments/options.ts';
import { nodesInZones } from '../../environments/zones.ts';
import { DEFAULTS, defaultEnvironment, type PlanOptions, type TestPlan } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { survives } from '../../plan/survived-faults.ts';
import type { Entry } from '../entry.ts';
import type { EntryRequest } from '../plan-file.ts';
import { entriesOf, withAllMinutes } from './entries.ts';
import { drawInterval } from './faults.ts';
import { withRoomForScenario, withStepLimit } from './length.ts';
import { type DrawnPlan, Mix } from './mix.ts';
import { drawPlan, withClientForEachNode } from './plan.ts';
import type { Profile } from './profile.ts';
import { drawRun } from './runs.ts';

export type FixedOptions = Partial<Omit<PlanOptions, 'target' | 'seed' | 'reproduction'>>;

interface Sequence {
  /** They take turns, in place of the mix of a campaign. */
  readonly profiles?: readonly Profile[];
  /** Set if the caller ends after so many runs, as `--real-runs` does. Only the first runs of a real cluster depend on it. */
  readonly runs?: number | undefined;
}

/** A fixed option may not fit what was drawn. After this many such draws in a row, assume that it fits nothing. */
const MAX_REFUSALS = 100;

export class FixedDraws {
  readonly entry: Entry;
  readonly #entries: readonly Entry[];
  readonly #target: Target;
  readonly #fixed: FixedOptions;
  readonly #profiles: readonly Profile[];
  /** Replaces the mix of a campaign if the nemesis is fixed. */
  readonly #mix: Mix | undefined;

  /** Throws UserError. */
  constructor(target: Target, options: FixedOptions, { profiles = [], runs }: Sequence = {}) {
    this.#profiles = profiles;
    const nodes = options.nodes ?? nodesInZones(options.zones) ?? listedNodes(options);
    const fixed = Object.entries({ ...options, nodes }).filter(([, value]) => value !== undefined);
    this.#fixed = Object.fromEntries(fixed);
    this.#target = { ...target, variants: target.variants.filter((one) => fits(one, target, this.#fixed)) };
    const [entry] = entriesOf(requestOf(target, this.#fixed), () => '', this.#target);
    if (entry === undefined) throw new Error(`there is no entry for ${target.name}`);
    this.entry = entry;
    this.#entries = withAllMinutes([entry], { ...(runs !== undefined && { runs }) });
    const hasGivenFaults = (options.nemesis ?? DEFAULTS.nemesis) !== DEFAULTS.nemesis;
    this.#mix = hasGivenFaults ? new Mix(entry, this.#target, { hasGivenFaults }) : undefined;
  }

  /** An endless sequence. Without fixed options, it is that of `harness campaign` with this target and seed. */
  *runs(seed: number): Generator<DrawnPlan> {
    for (let number = 0, refusals = 0; ; number++) {
      let run: DrawnPlan;
      try {
        run = this.#draw(seed, number);
      } catch (error) {
        if (error instanceof UserError && ++refusals < MAX_REFUSALS) continue;
        throw error;
      }
      refusals = 0;
      yield run;
    }
  }

  *plans(seed: number): Generator<TestPlan> {
    for (const { plan } of this.runs(seed)) yield plan;
  }

  #drawFreely(seed: number, number: number): DrawnPlan {
    const profile = this.#profiles[number % this.#profiles.length];
    if (profile)
      return { profile, plan: drawPlan(this.entry, profile, randomOf(seed).fork(`turn/${number}`), this.#target) };
    const lane = kindOfRun(this.entry).hasVirtualTime ? 'simulated' : 'real';
    if (this.#mix) return this.#mix.draw({ seed, number }, randomOf(seed).fork(`${lane}/${number}`));
    return drawRun({ seed, entries: this.#entries }, { lane, number }, this.#target);
  }

  #draw(seed: number, number: number): DrawnPlan {
    const { plan, profile, allTrials } = this.#drawFreely(seed, number);
    const { nemesis, nemesisIntervalSeconds, zones, concurrency } = this.#fixed;
    const intervals = profile.amounts?.nemesisIntervalSeconds ?? this.entry.nemesisIntervalSeconds;
    const options: PlanOptions = {
      ...plan,
      target: this.#target,
      bug: [],
      concurrency: String(plan.concurrency),
      readBack: plan.readBack === true,
      ...(zones !== undefined && { rttMs: undefined }),
      ...(nemesis !== undefined && {
        stepLimit: undefined,
        nemesisIntervalSeconds: drawInterval(intervals, plan.timeLimitSeconds, randomOf(plan.seed).fork('interval')),
      }),
      ...(nemesisIntervalSeconds !== undefined && { nemesis: plan.nemesis.replaceAll(/@[\d.]+(?=,|$)/g, '') }),
      ...this.#fixed,
    };
    // The settings that were drawn may be right only for this number of nodes.
    const variant = this.#target.variants.length > 0 ? { nodes: [options.nodes] } : {};
    const context = { entry: this.entry, target: this.#target, variant };
    const sized = nemesis === undefined ? options : { ...withRoomForScenario(options, context), nemesis };
    const changed = planOf(concurrency === undefined ? withClientForEachNode(sized, this.#target) : sized);
    return {
      plan: withStepLimit(changed, this.entry, this.#target, profile),
      profile,
      ...(allTrials && { allTrials }),
    };
  }
}

/** Leaves out the variants that do not promise to work with the fixed options. Without any, the defaults are used. */
export function fits(variant: Variant, target: Target, fixed: FixedOptions): boolean {
  const { workload, nodes, concurrency, nemesis = 'none' } = fixed;
  return (
    (concurrency === undefined || variant.mostClients === undefined || Number(concurrency) <= variant.mostClients) &&
    (workload === undefined || variant.workloads.includes(workload)) &&
    (nodes === undefined || (variant.nodes?.includes(nodes) ?? true)) &&
    parseNemeses(nemesis, nemesesOf(target)).every(
      ({ name }) => variant.faults === undefined || survives(variant, name),
    )
  );
}

/** The options on which other draws depend. The rest is set after the draw. */
function requestOf(target: Target, fixed: FixedOptions): EntryRequest {
  const { env = defaultEnvironment(target), fabric, workload, settings, nodes, rate, timeLimitSeconds } = fixed;
  return {
    env: [env],
    options: optionsIn(fixed),
    ...(fixed.nemesis === DEFAULTS.nemesis && { nemesis: [DEFAULTS.nemesis] }),
    ...(fabric !== undefined && { values: { fabric } }),
    ...(workload !== undefined && { workload: [workload] }),
    ...(settings && { settings: Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, [value]])) }),
    ...(nodes !== undefined && { nodes: String(nodes) }),
    ...(rate !== undefined && { rate: String(rate) }),
    ...(timeLimitSeconds !== undefined && { 'time-limit': String(timeLimitSeconds) }),
  };
}

/** Makes room for a scenario that a run has drawn. It keeps what the user has fixed, and draws no random numbers. */
import { parseNemeses, resolveNemesis } from '../../nemesis/index.ts';
import type { Target, Variant } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import type { PlanOptions } from '../plan/plan.ts';
import { type Entry, isFixed } from './entry.ts';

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

import { classOf, DELAY, WEAKENINGS } from '../../../nemesis/decisions/fault-class.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import { countsAsFault, type Reproduction } from '../../plan/reproduction/reproduction.ts';
import { failsAs } from '../../runner/bug/failure.ts';
import { TOLERANCES } from '../../runner/bug/symptom.ts';
import { nemesisNameOf, nemesisOfPlan } from '../../runner/replay/script.ts';
import type { Trying } from '../../runner/run-options.ts';
import { repeated } from '../../search/search.ts';
import { classOfFate, needsIn } from './identity.ts';

type Change = (reproduction: Reproduction) => Pick<Reproduction, 'faults' | 'messages'>;

/** A run may use a power failure only to take a node away, which a pause does as well. */
export async function neededFaults(plan: ReproductionPlan, trying: Trying): Promise<readonly string[]> {
  const weakenings = WEAKENINGS.map(
    (weaken): Change =>
      ({ faults, messages }) => ({ faults: faults.map((fault) => ({ ...fault, ...weaken(fault) })), messages }),
  );
  const classes = needsIn(plan.reproduction).filter((name) => name !== DELAY);
  let best = plan;
  for (const change of [...classes.map(without), ...weakenings, without(DELAY)]) {
    const reproduction = { ...best.reproduction, ...change(best.reproduction) };
    if (needsIn(reproduction).join() === needsIn(best.reproduction).join()) continue;
    const candidate = { ...best, nemesis: nemesisOfPlan(reproduction.faults, best.nemesis), reproduction };
    const result = await repeated(candidate, trying).catch(showsNothing);
    if (result?.reproduction?.failed && failsAs(result.checkers, reproduction.failure, TOLERANCES.sameCode))
      best = candidate;
  }
  return needsIn(best.reproduction);
}

/** The end of a fault does not always name its class, so it goes with the start before it. */
const without =
  (name: string): Change =>
  ({ faults, messages }) => {
    const latest = new Map<string | undefined, string>();
    return {
      faults: faults.filter((fault) => {
        if (countsAsFault(fault)) latest.set(nemesisNameOf(fault), classOf(fault));
        return latest.get(nemesisNameOf(fault)) !== name;
      }),
      messages: messages.filter((event) => classOfFate(event) !== name),
    };
  };

/** The target may not allow a weaker fault, or its monitor may throw. The run then keeps its needs. */
const showsNothing = (): undefined => undefined;

/** Draws a run without one class of faults, or one value of a setting. `around.ts` decides which runs are drawn so. */
import { classesOfNemesis } from '../../../nemesis/decisions/fault-class.ts';
import { traitsOf } from '../../../nemesis/index.ts';
import { isTrials, trialsWith, wordsOfTrials } from '../../../nemesis/scenarios/trials.ts';
import type { Target } from '../../../targets/target.ts';
import type { DrawnPlan } from './mix.ts';

export type Need = { readonly fault: string } | { readonly setting: string; readonly value: string | number };

/** `a restart`, `snapshot-entries 1` */
export const needText = (need: Need): string => ('fault' in need ? need.fault : `${need.setting} ${need.value}`);

const ATTEMPTS = 12;

/** It only draws again and removes faults, so the run stays within what the target promises. Undefined if each draw has the need. */
export function drawWithout(need: Need, target: Target, draw: (attempt: number) => DrawnPlan): DrawnPlan | undefined {
  let calm: DrawnPlan | undefined;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const drawn = draw(attempt);
    const { plan } = drawn;
    if ('setting' in need) {
      if (plan.settings[need.setting] !== need.value) return drawn;
      continue;
    }
    const all = plan.nemesis.split(',');
    const left = all.map((text) => nemesisWithout(need.fault, text, target));
    // The steps of the adversary end its run, so the time limit is far too long without it.
    if (drawn.profile.adversarySteps !== undefined && left[0] === undefined) continue;
    const nemesis = [
      ...new Map(left.flatMap((text) => (text ? [[text.split('@')[0], text] as const] : []))).values(),
    ].join();
    if (nemesis !== '') return { ...drawn, plan: { ...plan, nemesis } };
    calm ??= { ...drawn, plan: { ...plan, nemesis: 'none' } };
  }
  return calm;
}

/** `crash@1` without a restart is `crash:pause@1`. Undefined if nothing is left of it. */
function nemesisWithout(fault: string, text: string, target: Target): string | undefined {
  const [name = '', ...interval] = text.split('@');
  const isFree = (nemesis: string): boolean => nemesisWithout(fault, nemesis, target) === nemesis;
  if (isTrials(name, target.nemeses)) {
    const { names, options } = wordsOfTrials(name);
    const free = target.trials?.().trials.filter(({ faults }) => faults.every((one) => isFree(one.name))) ?? [];
    const left = names.filter((trial) => free.some((one) => one.name === trial));
    return left.length === 0 ? undefined : [trialsWith([...left, ...options]), ...interval].join('@');
  }
  const { sharpens, ordinaryFaults } = traitsOf(name);
  const [family = '', ...words] = name.split(/[:+]/);
  if (sharpens === undefined || Object.hasOwn(target.nemeses, family))
    return classesOfNemesis(name).includes(fault) ? undefined : text;
  const others = words.filter((word) => !Object.hasOwn(sharpens, word));
  // A shape may have only some means of its family: `crash:points` never pauses.
  const used = ordinaryFaults?.(words) ?? Object.values(sharpens);
  const means = Object.entries(sharpens).filter(([word, ordinary]) =>
    others.length === words.length ? used.includes(ordinary) : words.includes(word),
  );
  const left = means.flatMap(([word, ordinary]) => (isFree(ordinary) ? word : []));
  if (left.length === means.length) return text;
  return left.length === 0 ? undefined : [`${family}:${[...left, ...others].join('+')}`, ...interval].join('@');
}

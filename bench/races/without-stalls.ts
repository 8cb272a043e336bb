/**
 * A hook of the module loader that removes the stalls from each plan of a campaign, so that the product needs no switch
 * for the control. It changes a plan after it is drawn, so load, seed and other faults stay the same.
 */
import type { LoadHook } from 'node:module';
import { controlOf } from '../../nemesis/stall.ts';
import { FORMS } from '../../nemesis/stall-rounds.ts';

const DRAW = /^function drawRun\(/m;
const WRAPPED = `import { withoutStalls as nemesisOfControl } from ${JSON.stringify(import.meta.url)};
function drawRun(...all) {
  const drawn = drawRunWithStalls(...all);
  return { ...drawn, plan: { ...drawn.plan, nemesis: nemesisOfControl(drawn.plan.nemesis) } };
}
function drawRunWithStalls(`;

export const load: LoadHook = async (url, context, next) => {
  const loaded = await next(url, context);
  if (!url.includes('/dist/bundles/')) return loaded;
  return { ...loaded, source: String(loaded.source).replace(DRAW, () => WRAPPED) };
};

export function withoutStalls(nemesis: string): string {
  const left = nemesis.split(',').flatMap((text) => {
    const [family, ...words] = text.split(/[:+@]/);
    if (family !== 'stall') return text;
    return FORMS.filter((form) => words.includes(form)).flatMap((form) => controlOf(form, form === 'freeze') ?? []);
  });
  // A plan may name a nemesis only once.
  return [...new Map(left.map((text) => [text.split('@')[0], text])).values()].join() || 'none';
}

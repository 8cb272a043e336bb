/**
 * A hook of the module loader that removes the stalls from each plan of a campaign, so that the product needs no switch
 * for the control. It changes a plan after it is drawn, so load, seed and other faults stay the same.
 */
import type { LoadHook } from 'node:module';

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

/** With `ms=0`, each thread resumes at once, and the kills and pauses stay as they are. */
export const withoutStalls = (nemesis: string): string => nemesis.replace(/(?<=^|,)stall:[^,@]+/, '$&+ms=0');

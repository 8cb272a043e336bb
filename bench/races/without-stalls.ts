/**
 * A hook of the module loader that removes the stalls from each plan of a campaign, so that the product needs no switch
 * for the control. It changes a plan after it is drawn, so load, seed and other faults stay the same.
 */
import type { LoadHook } from 'node:module';

/** `stall:kill` times its own kills. With the default interval, the control would have far fewer. */
const SECONDS_BETWEEN_KILLS = 0.5;
/** As long as an election. */
const PAUSES = 'pause:primaries@2.5';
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
    if (words.includes('freeze')) return PAUSES;
    return words.includes('kill') ? `kill:one@${text.split('@')[1] ?? SECONDS_BETWEEN_KILLS}` : [];
  });
  // A plan may name a nemesis only once.
  return [...new Map(left.map((text) => [text.split('@')[0], text])).values()].join() || 'none';
}

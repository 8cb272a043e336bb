/** Draws the plans of campaigns, of `search()` and of the short runs of a test. Other code imports only this file. */
export { drawableNemeses, failsSyncs, faultsOf, fitsCluster, mayDraw, meansOf, onlyFaultOf } from './allowed.ts';
export { baselineName } from './baselines.ts';
export { assertDrawable, entriesOf, withAllMinutes } from './entries.ts';
export { FixedDraws, type FixedOptions } from './fixed.ts';
export { type Need, needText } from './left-out.ts';
export { type DrawnPlan, mixOf } from './mix.ts';
export { profileSummary } from './profiles.ts';
export { type DrawnRun, drawRun } from './runs.ts';
export { shortPlans } from './short-runs.ts';

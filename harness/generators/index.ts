/** All generators in one module. The package exports it as `generators`, for workloads that users write. */
export * from './basic.ts';
export * from './composition.ts';
export type * from './generator.ts';
export * from './keys.ts';
export * from './threads.ts';
export { delay, limit, nothing, once, sleep, stagger, timeLimit, until, untilOk } from './timing.ts';

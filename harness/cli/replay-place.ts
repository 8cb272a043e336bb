/** What `harness replay --files`, `--stacks`, `--signal` and `--calls` share: the nodes and the instant at which they look. */
import { type OpenedRun, openRun } from '../../histories/index.ts';
import { UserError } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { NS_PER_S, secondsToNs } from '../core/time.ts';
import { signalPlaceOf, storyOf } from '../explain/story.ts';
import { instant } from '../explain/telling.ts';
import { nodeNames, type TestPlan } from '../plan/plan.ts';
import { planOfRun } from '../plan/stored-plan.ts';
import { loadTargetOfRun } from '../plan/target-file.ts';
import type { Input, Session } from './command.ts';
import type { Values } from './config.ts';
import { EXIT } from './io.ts';
import { storeOf } from './output-file.ts';

export async function placeOfReplay(flag: 'signal' | 'calls', { positionals, values }: Input, session: Session) {
  const [reference = ''] = positionals;
  assertOneLook(flag, values);
  const other = ['out', 'original'].find((name) => values.has(name));
  if (other !== undefined) throw new UserError(`--${other} belongs to --files and --stacks: remove it`);
  if (positionals.length > 1 || reference.endsWith('.json'))
    throw new UserError(`--${flag} needs one stored run: replay a file without it first, and then name "latest"`);
  const run = openRun(reference, storeOf(values));
  if (kindOfRun(run.plan).replaysBy !== 'seed')
    throw new UserError(`${reference} is no run of unchanged programs with --env sim, so it cannot take --${flag}`);
  const { own, remark } = await loadTargetOfRun(run, session.io.cwd);
  const plan = planOfRun(run, own);
  const place = placeIn(values, run, plan);
  if (remark !== undefined) session.warn(remark);
  return { run, plan, place };
}

export function assertOneLook(flag: 'files' | 'stacks' | 'signal' | 'calls', values: Values): void {
  const other = ['exact', 'runs', 'bisect'].find((name) => values.has(name));
  if (other !== undefined) throw new UserError(`--${flag} makes one replay, and judges nothing: remove --${other}`);
  if (flag !== 'signal' && values.has('signal'))
    throw new UserError(`--${flag} shows the stored run, which a signal would change: remove --signal`);
  if (flag !== 'calls' && values.isOn('calls'))
    throw new UserError(`--${flag} needs a replay of its own: remove --calls`);
}

/** A second of `--at`, and the times that are printed as it. */
export interface Second {
  readonly seconds: number;
  readonly fromNs: number;
  readonly toNs: number;
}

/** Takes `3.806`, `3.806 s`, and the end of a step such as `0.460-0.461`. Times are printed with three decimals or more. */
export function secondIn(values: Values): Second | undefined {
  const text = values.text('at');
  if (text === undefined) return undefined;
  const [, printed, decimals = ''] = /^(?:[\d.]+-)?(\d*\.(\d+)|\d+) ?s?$/.exec(text) ?? [];
  const seconds = printed === undefined ? (values.number('at') ?? 0) : Number(printed);
  if (seconds < 0) throw new UserError(`--at must not be negative, got ${seconds}`);
  const halfNs = Math.floor(NS_PER_S / 10 ** Math.max(3, decimals.length) / 2);
  return { seconds, fromNs: secondsToNs(seconds) - halfNs, toNs: secondsToNs(seconds) + Math.max(0, halfNs - 1) };
}

export const NO_VIOLATION = 'this run has no violation to look at: add --at with a second of the run';

export const beyondTheEnd = (endNs: number, seconds: number | undefined): UserError =>
  new UserError(`--at must be from 0 to the end of the run at ${instant(endNs)}, got ${seconds}`);

export function nodesIn(plan: TestPlan, node = 'all'): readonly string[] {
  const all = nodeNames(plan);
  if (node !== 'all' && !all.includes(node))
    throw new UserError(`--node names the unknown node ${node}: this run has ${all.join(', ')}`);
  return all.includes(node) ? [node] : all;
}

/** Returns the exit code. */
export function reportInterruption(session: Session): number {
  session.print('The replay was interrupted, and nothing was written.');
  session.printJson({ error: 'the replay was interrupted' });
  return EXIT.unknown;
}

function placeIn(values: Values, run: OpenedRun, plan: TestPlan) {
  const [{ history }, story] = [run.history(), storyOf(run)];
  const [endNs, seconds] = [history.at(-1)?.time ?? 0, secondIn(values)?.seconds];
  const usual = signalPlaceOf(run, story, endNs);
  if (seconds === undefined && story.verdict === true) throw new UserError(NO_VIOLATION);
  const atNs = seconds === undefined ? usual.atNs : secondsToNs(seconds);
  if (atNs > endNs) throw beyondTheEnd(endNs, seconds);
  return { history, atNs, nodes: nodesIn(plan, values.text('node') ?? usual.node) };
}

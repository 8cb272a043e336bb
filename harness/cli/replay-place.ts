/** What `harness replay --signal` and `--calls` share: the stored run, and the nodes and the instant at which they look. */
import { type OpenedRun, openRun } from '../../histories/index.ts';
import { UserError } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { secondsToNs } from '../core/time.ts';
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
  const other = ['exact', 'runs', 'bisect'].find((name) => values.has(name));
  if (other !== undefined) throw new UserError(`--${flag} makes one replay, and judges nothing: remove --${other}`);
  if (flag === 'calls' && values.has('signal'))
    throw new UserError('--calls lists the stored run, which a signal would change: remove --signal');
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

/** Returns the exit code. */
export function reportInterruption(session: Session): number {
  session.print('The replay was interrupted, and nothing was written.');
  session.printJson({ error: 'the replay was interrupted' });
  return EXIT.unknown;
}

function placeIn(values: Values, run: OpenedRun, plan: TestPlan) {
  const [{ history }, story, all] = [run.history(), storyOf(run), nodeNames(plan)];
  const [endNs, seconds] = [history.at(-1)?.time ?? 0, values.number('at')];
  const usual = signalPlaceOf(run, story, endNs);
  if (seconds === undefined && story.verdict === true)
    throw new UserError('this run has no violation to look at: add --at with a second of the run');
  const atNs = seconds === undefined ? usual.atNs : secondsToNs(seconds);
  if (!(atNs >= 0 && atNs <= endNs))
    throw new UserError(`--at must be from 0 to the end of the run at ${instant(endNs)}, got ${seconds}`);
  const node = values.text('node') ?? usual.node ?? 'all';
  if (node !== 'all' && !all.includes(node))
    throw new UserError(`--node names the unknown node ${node}: this run has ${all.join(', ')}`);
  return { history, atNs, nodes: all.includes(node) ? [node] : all };
}

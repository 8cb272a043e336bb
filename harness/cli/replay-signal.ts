/** `harness replay --signal`: shows what unchanged programs print at a signal, such as the stacks of Go and Java at SIGQUIT. */
import { constants } from 'node:os';
import { join } from 'node:path';
import { type OpenedRun, openRun } from '../../histories/index.ts';
import { writeFileAtomically } from '../../histories/runs/json-file.ts';
import { type Printed, replayWithSignal } from '../actions/signal.ts';
import { excerptOf, UserError } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { nsToSeconds, secondsToNs } from '../core/time.ts';
import { count, printable } from '../core/wording.ts';
import { signalPlaceOf, storyOf } from '../explain/story.ts';
import { instant } from '../explain/telling.ts';
import { nodeNames, type TestPlan } from '../plan/plan.ts';
import { planOfRun } from '../plan/stored-plan.ts';
import { loadTargetOfRun } from '../plan/target-file.ts';
import { targetIn } from '../plan/test.ts';
import { cutTo } from '../report/episode-fit.ts';
import { labelled, labelledPath } from '../report/layout.ts';
import type { Input, Session } from './command.ts';
import type { Values } from './config.ts';
import { EXIT } from './io.ts';
import { storeOf } from './output-file.ts';
import { Progress, runProgress } from './progress.ts';

/** Of all nodes together. */
const SHOWN_LINES = 15;

export async function replaySignal({ positionals, values }: Input, session: Session): Promise<number> {
  const [name, [reference = '']] = [signalIn(values), positionals];
  if (positionals.length > 1 || reference.endsWith('.json'))
    throw new UserError('--signal needs one stored run: replay a file without it first, and then name "latest"');
  const run = openRun(reference, storeOf(values));
  if (kindOfRun(run.plan).replaysBy !== 'seed')
    throw new UserError(`${reference} is no run of unchanged programs with --env sim, so it cannot take --signal`);
  const { own, remark } = await loadTargetOfRun(run, session.io.cwd);
  const plan = planOfRun(run, own);
  const place = placeIn(values, run, plan);
  if (remark !== undefined) session.warn(remark);
  const [progress, { interrupted }] = [new Progress(session), session.io];
  const replay = { plan, target: targetIn(plan), name, ...place, interrupted, onProgress: runProgress(progress) };
  const { printed, differsNs } = await replayWithSignal(replay).finally(() => progress.end());
  if (interrupted.aborted) {
    session.print('The replay was interrupted, and nothing was written.');
    session.printJson({ error: 'the replay was interrupted' });
    return EXIT.unknown;
  }
  const atSeconds = nsToSeconds(place.atNs);
  const same =
    differsNs === undefined
      ? 'until then, the history is that of the stored run'
      : session.style.yellow(`this is another run, because the history differs from ${instant(differsNs)} on`);
  session.print(labelled('Signal', `${name} at ${instant(place.atNs)}; ${same}`, session));
  const nodes = printed.map((one) => {
    const { node, state, takenNs, lines } = one;
    const file = lines.length === 0 ? null : join(run.path, `${name}-${node}-${atSeconds}.txt`);
    if (file !== null) writeFileAtomically(file, `${lines.join('\n')}\n`);
    session.print(`\n${labelled(node, outcomeText(one, upText(run, node, place.atNs)), session)}`);
    const first = lines
      .slice(0, Math.floor(SHOWN_LINES / printed.length))
      .map((line) => cutTo(session.width - 4, line.replaceAll('\t', '  ')));
    for (const line of session.isVerbose ? lines : first) session.print(`  ${printable(line)}`);
    if (file !== null) session.print(labelledPath('All lines', file, session));
    return { node, state, takenAtSeconds: takenNs === undefined ? null : nsToSeconds(takenNs), lines, file };
  });
  session.printJson({ signal: { name, atSeconds, isSameRun: differsNs === undefined, nodes } });
  return differsNs === undefined && printed.some(({ takenNs }) => takenNs !== undefined) ? EXIT.valid : EXIT.unknown;
}

/** The nearest times at which a node that is down at `atNs` was up in the stored run. */
function upText(run: OpenedRun, node: string, atNs: number): string {
  const own = run.states()?.filter((state) => state.node === node) ?? [];
  const end = own.findLast(({ up, time }, at) => !up && time <= atNs && own[at - 1]?.up);
  const start = own.find(({ up, time }) => up && time >= atNs);
  const times = [end ? `until ${instant(end.time)}` : [], start ? `from ${instant(start.time)} on` : []].flat();
  return times.length === 0 ? 'the stored run does not say when it was up' : `it was up ${times.join(' and ')}`;
}

function outcomeText({ state, takenNs, lines }: Printed, whenUp: string): string {
  if (state === 'down') return `was down, and got no signal; ${whenUp}: choose another instant with --at`;
  if (takenNs === undefined) return 'was paused, and did not resume: choose another instant with --at';
  const printed = `printed ${lines.length === 0 ? 'nothing' : count(lines.length, 'lines')}`;
  return state === 'paused' ? `was paused, took the signal at ${instant(takenNs)}, and ${printed}` : printed;
}

function signalIn(values: Values): NodeJS.Signals {
  const given = values.text('signal');
  if (given === undefined) throw new UserError('--node and --at say where a signal goes: add --signal QUIT');
  const other = ['exact', 'runs', 'bisect'].find((flag) => values.has(flag));
  if (other !== undefined) throw new UserError(`--signal makes one replay, and judges nothing: remove --${other}`);
  const name = `SIG${given.toUpperCase().replace(/^SIG/, '')}`;
  if (Object.hasOwn(constants.signals, name) && name !== 'SIGKILL' && name !== 'SIGSTOP') return name as NodeJS.Signals;
  throw new UserError(
    `--signal must name a signal that a program can handle, such as QUIT or USR1, got ${excerptOf(given)}`,
  );
}

function placeIn(values: Values, run: OpenedRun, plan: TestPlan) {
  const [{ history }, story, all] = [run.history(), storyOf(run), nodeNames(plan)];
  const [endNs, seconds] = [history.at(-1)?.time ?? 0, values.number('at')];
  const usual = signalPlaceOf(run, story, endNs);
  if (seconds === undefined && story.verdict === true)
    throw new UserError(
      'this run has no violation before which the signal could go: add --at with a second of the run',
    );
  const atNs = seconds === undefined ? usual.atNs : secondsToNs(seconds);
  if (!(atNs >= 0 && atNs <= endNs))
    throw new UserError(`--at must be from 0 to the end of the run at ${instant(endNs)}, got ${seconds}`);
  const node = values.text('node') ?? usual.node ?? 'all';
  if (node !== 'all' && !all.includes(node))
    throw new UserError(`--node names the unknown node ${node}: this run has ${all.join(', ')}`);
  return { history, atNs, nodes: all.includes(node) ? [node] : all };
}

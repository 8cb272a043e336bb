/** `harness replay --signal`: shows what unchanged programs print at a signal, such as the stacks of Go and Java at SIGQUIT. */
import { constants } from 'node:os';
import { join } from 'node:path';
import type { OpenedRun } from '../../histories/index.ts';
import { writeFileAtomically } from '../../histories/runs/json-file.ts';
import { type Printed, replayWithSignal } from '../actions/signal.ts';
import { excerptOf, UserError } from '../core/errors.ts';
import { nsToSeconds } from '../core/time.ts';
import { count, printable } from '../core/wording.ts';
import { instant } from '../explain/telling.ts';
import { targetIn } from '../plan/test.ts';
import { cutTo } from '../report/episode-fit.ts';
import { labelled, labelledPath } from '../report/layout.ts';
import type { Input, Session } from './command.ts';
import type { Values } from './config.ts';
import { EXIT } from './io.ts';
import { Progress, runProgress } from './progress.ts';
import { placeOfReplay, reportInterruption } from './replay-place.ts';

/** Of all nodes together. */
const SHOWN_LINES = 15;

export async function replaySignal(input: Input, session: Session): Promise<number> {
  const name = signalIn(input.values);
  const { run, plan, place } = await placeOfReplay('signal', input, session);
  const [progress, { interrupted }] = [new Progress(session), session.io];
  const replay = { plan, target: targetIn(plan), name, ...place, interrupted, onProgress: runProgress(progress) };
  const { printed, differsNs } = await replayWithSignal(replay).finally(() => progress.end());
  if (interrupted.aborted) return reportInterruption(session);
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
  if (given === undefined)
    throw new UserError('nothing says what to look at: add --files, --stacks, --calls or --signal');
  const name = `SIG${given.toUpperCase().replace(/^SIG/, '')}`;
  if (Object.hasOwn(constants.signals, name) && name !== 'SIGKILL' && name !== 'SIGSTOP') return name as NodeJS.Signals;
  throw new UserError(
    `--signal must name a signal that a program can handle, such as QUIT or USR1, got ${excerptOf(given)}`,
  );
}

/**
 * Shows the progress of a run on stderr: a bar that disappears at the end, and a list of deployment steps. Both appear
 * only in a terminal. If the program that started this process sets the progress variable, it gets lines of JSON
 * instead.
 */

import { SingleBar } from 'cli-progress';
import { count } from '../core/wording.ts';
import type { TestResult } from '../runner/result.ts';
import type { OnStep, RunProgress, StartProgress } from '../runner/run-options.ts';
import { AS_LINES, PROGRESS_VARIABLE, progressLine } from '../serve/progress-lines.ts';
import type { Session } from './command.ts';
import type { Output } from './io.ts';

/** Milliseconds between two lines of JSON within a phase. */
const JSON_INTERVAL_MS = 100;

/** The part of a command that one `Progress` shows, as shares from 0 to 1. */
export interface Stage {
  /** Left out for the run that was asked for. */
  readonly step?: string;
  readonly from: number;
  readonly to: number;
}

export class Progress {
  readonly #stage: Stage;
  readonly #bar: SingleBar | undefined;
  readonly #textWidth: number;
  readonly #interrupted: AbortSignal;
  readonly #end = () => this.end();
  readonly #jsonOutput: Output | undefined;
  #lastLineAt = Number.NEGATIVE_INFINITY;
  #phase: string | undefined;
  #done = 0;
  #isStarted = false;

  constructor({ io, isJson, width }: Session, stage: Stage = { from: 0, to: 1 }) {
    this.#stage = stage;
    this.#interrupted = io.interrupted;
    this.#jsonOutput = io.env[PROGRESS_VARIABLE] === AS_LINES ? io.stderr : undefined;
    this.#textWidth = 0;
    if (io.bar === undefined || isJson) return;
    const barsize = Math.max(8, Math.min(30, width - 48));
    this.#textWidth = width - barsize - ' '.length - ' 100%'.length;
    this.#bar = new SingleBar({
      format: '{text} {bar} {percentage}%',
      barsize,
      barCompleteChar: '█',
      barIncompleteChar: '░',
      stream: io.bar,
      clearOnComplete: true,
      // The process may be killed while the bar is shown. The terminal must then still show its cursor and wrap lines.
      hideCursor: false,
      linewrap: true,
      fps: 15,
    });
    this.#interrupted.addEventListener('abort', this.#end);
  }

  update(text: string, value: number, total: number): void {
    if (this.#bar === undefined || this.#interrupted.aborted) return;
    const { step } = this.#stage;
    const payload = { text: `${step === undefined ? '' : `${step}: `}${text}`.slice(0, this.#textWidth) };
    if (!this.#isStarted) this.#bar.start(1, this.#stage.from, payload);
    this.#isStarted = true;
    this.#bar.update(this.#doneAt(value, total), payload);
  }

  #doneAt(value: number, total: number): number {
    const { from, to } = this.#stage;
    return value >= total ? to : from + ((to - from) * value) / total;
  }

  /** Writes a line of JSON when a phase or a step begins, and at most every 100 ms in between. */
  writeJson(at: RunProgress, step = this.#stage.step): void {
    const phase = `${step} ${at.phase}`;
    const isDue = phase !== this.#phase || performance.now() - this.#lastLineAt >= JSON_INTERVAL_MS;
    if (this.#jsonOutput === undefined || !isDue) return;
    this.#lastLineAt = performance.now();
    this.#phase = phase;
    // A run can begin again, for example to confirm its failure.
    const done = at.spent === undefined ? this.#doneAt(at.nowSeconds, at.totalSeconds) : this.#doneAt(at.spent, 1);
    this.#done = Math.max(this.#done, done);
    this.#jsonOutput.write(progressLine({ ...at, done: this.#done, ...(step !== undefined && { step }) }));
  }

  /** For work that follows a run and has no clock of its own. The line keeps the last figures of that run. */
  writeStep(step: string, spent: number, { plan, operations }: TestResult): void {
    const totalSeconds = plan.timeLimitSeconds;
    this.writeJson({ phase: 'checking', nowSeconds: totalSeconds, totalSeconds, operations, spent }, step);
  }

  end(): void {
    this.#interrupted.removeEventListener('abort', this.#end);
    this.#bar?.stop();
  }
}

/** Shows the progress of one run, such as `recovering 64 s, 6,203 operations`. */
export function runProgress(progress: Progress): (at: RunProgress) => void {
  return (at) => {
    progress.writeJson(at);
    const { phase, nowSeconds, totalSeconds, operations, spent } = at;
    if (spent !== undefined && phase === 'running') {
      return progress.update(`trying orders of statements, ${operations.toLocaleString('en-US')} requests`, spent, 1);
    }
    const text = `${at.isReplay ? 'replaying the failure,' : phase} ${nowSeconds.toFixed(0)} s, ${operations.toLocaleString('en-US')} operations`;
    progress.update(text, nowSeconds, totalSeconds);
  };
}

/** Without a terminal, a replay prints a line this often. */
const TRIES_INTERVAL_MS = 10_000;

export function triesProgress(progress: Progress, { io, isJson }: Session) {
  let dueMs = performance.now() + TRIES_INTERVAL_MS;
  return (doing: string, { runs, spent }: { readonly runs: number; readonly spent: number }): void => {
    const text = runs === 0 ? doing : `${doing}: ${count(runs, 'runs')}`;
    progress.update(text, spent, 1);
    if (io.bar !== undefined || isJson || performance.now() < dueMs) return;
    dueMs = performance.now() + TRIES_INTERVAL_MS;
    io.stderr.write(`${text}, ${Math.floor(100 * spent)} % done\n`);
  };
}

/** Without a terminal, a start prints a line after this time, and again whenever its time has doubled. */
const SILENT_START_S = 10;

export function startProgress(progress: Progress, { io, isJson }: Session): (at: StartProgress) => void {
  let dueSeconds = SILENT_START_S;
  return ({ realSeconds, simulatedSeconds, limitSeconds, logFolder }) => {
    const passed = `${simulatedSeconds.toFixed(1)} s of simulated time`;
    progress.update(`starting, ${passed}`, simulatedSeconds, limitSeconds);
    if (io.bar !== undefined || isJson || realSeconds < dueSeconds) return;
    dueSeconds = 2 * realSeconds;
    const logs = logFolder === undefined ? '' : `; its logs go to ${logFolder}`;
    io.stderr.write(`the cluster is still starting, after ${passed}${logs}\n`);
  };
}

/** Prints one line for each step of a deployment, with the time that it took. Only --verbose keeps the lines. */
export function stepList({ io, isJson, isVerbose }: Session): OnStep {
  const { bar } = io;
  // Draws one step after the other, so that their lines do not mix.
  let last: Promise<void> = Promise.resolve();
  return (title, over) => {
    // The caller of the step handles its error. This handler only prevents an unhandled rejection.
    over.catch(() => undefined);
    if (bar === undefined || isJson) return;
    last = last.then(() => draw(title, over, bar, isVerbose)).catch(() => undefined);
  };
}

async function draw(
  title: string,
  over: Promise<void>,
  terminal: NodeJS.WritableStream,
  stays: boolean,
): Promise<void> {
  const { Listr, ListrLogger, PRESET_TIMER, ProcessOutput } = await import('listr2');
  const stream = terminal as NodeJS.WriteStream;
  const logger = new ListrLogger({ processOutput: new ProcessOutput(stream, stream) });
  const rendererOptions = { logger, timer: PRESET_TIMER, clearOutput: !stays };
  const list = new Listr([{ title, task: () => over }], { registerSignalListeners: false, rendererOptions });
  await list.run();
}

/** Keeps the processes of a lockstep program between restarts and runs, because a start can cost as much as a hundred runs. */
import { type Launch, LockstepProcess } from './process.ts';

/** After this time without a run, the processes end. */
const IDLE_MS = 10_000;

export class ProcessPool {
  readonly launch: Launch;
  /** Each start of a node gets a new process. */
  startsAnew: boolean;
  /** What comparisons have shown about the program so far, as sentences by their kind. */
  readonly warnings: { [kind: string]: string } = {};
  /** The hashes of transcripts that a new process has repeated. */
  readonly confirmed = new Set<string>();
  runs = 0;
  readonly #idle: LockstepProcess[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(launch: Launch, startsAnew: boolean) {
    this.launch = launch;
    this.startsAnew = startsAnew;
  }

  take(): LockstepProcess {
    return (this.startsAnew ? undefined : this.#idle.pop()) ?? new LockstepProcess(this.launch);
  }

  release(used: LockstepProcess): void {
    if (this.startsAnew) used.close();
    if (used.isClosed) return;
    used.countTime();
    this.#idle.push(used);
    this.#timer ??= setTimeout(() => this.closeIdle(), IDLE_MS).unref();
    this.keepAlive();
  }

  keepAlive(): void {
    this.#timer?.refresh();
  }

  closeIdle(): void {
    for (const idle of this.#idle.splice(0)) idle.close();
  }
}

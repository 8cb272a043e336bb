/** One run of a lockstep program: what its nodes share, and the comparison with new processes after its end. */
import type { NodeId } from '../../../targets/runtime.ts';
import type { Program, RunOptions } from '../../../targets/target.ts';
import { shortened } from '../../core/errors.ts';
import { decode, messageName } from './messages.ts';
import { LockstepNode, type RunState } from './node.ts';
import type { ProcessPool } from './pool.ts';
import { type Difference, differenceIn, Transcript } from './transcripts.ts';

export interface LockstepOptions {
  /** A run that is not recorded is not confirmed either. */
  readonly isRecorded: boolean;
  readonly isStored: boolean;
  readonly abandon: AbortSignal | undefined;
}

/** A target whose nodes run in lockstep. Its `run` needs the result of this function, as the option `lockstep`. */
export interface InLockstep {
  lockstep?(options: LockstepOptions): LockstepRun;
}

const MAX_RECORDED_CHARACTERS = 200_000_000;
const MAX_CONFIRMED = 10_000;
const EVENT_LENGTH = 140;
const STEP_COST = 10;

export class LockstepRun implements RunState {
  readonly pool: ProcessPool;
  readonly files = new Set<string>();
  readonly operations: RunState['operations'] = new Map();
  /** Ends the run early, as Ctrl+C does, so that its history so far can be judged. */
  readonly interruption = new AbortController();
  steps = 0;
  mistake: string | undefined;
  readonly #file: string;
  readonly #options: LockstepOptions;
  readonly #transcripts: Transcript[] = [];
  readonly #budget = { characters: MAX_RECORDED_CHARACTERS };

  /** `file` is the target file, for messages. */
  constructor(pool: ProcessPool, file: string, options: LockstepOptions) {
    this.pool = pool;
    this.#file = file;
    this.#options = options;
  }

  program(options: RunOptions): Program {
    const start: Program['start'] = (runtime) => new LockstepNode(runtime, this, options);
    return { kind: 'program', start, messageName, decodeMessage: decode, stepCost: STEP_COST };
  }

  transcriptOf(node: NodeId, isNewProcess: boolean): Transcript | undefined {
    if (!this.#options.isRecorded) return undefined;
    const transcript = new Transcript(node, isNewProcess, this.#budget);
    this.#transcripts.push(transcript);
    return transcript;
  }

  refuse(node: NodeId, event: string, problem: string): void {
    this.mistake ??= `${this.#file}: at the event ${shown(event)}, ${node} ${problem}`;
    this.interruption.abort();
  }

  get isRefused(): boolean {
    return this.mistake !== undefined;
  }

  get warnings(): ProcessPool['warnings'] {
    const { pool, mistake } = this;
    return { ...pool.warnings, ...(mistake && { 'broken-protocol': `The run ended early: ${mistake}.` }) };
  }

  /** All that the node has read, over all its starts. */
  eventsOf(node: NodeId): readonly string[] {
    return this.#transcripts.filter((one) => one.node === node).flatMap(({ events }) => events);
  }

  /**
   * Resolves with false if the run says nothing, because its processes were used before. From then on each start gets a
   * new one. There, a program that does not repeat only gets a warning, because its history has really happened.
   */
  async confirm(hasFailed: boolean): Promise<boolean> {
    const { pool } = this;
    const used = this.#transcripts.filter(({ isNewProcess }) => !isNewProcess);
    if (hasFailed && used.length > 0 && this.#budget.characters < 0) return this.#startAnew();
    for (const transcript of new Set([...(hasFailed ? used : []), ...this.#sample(hasFailed, used)])) {
      const hash = transcript.hash();
      if (pool.confirmed.has(hash)) continue;
      const difference = await differenceIn(transcript, pool.launch, this.#options.abandon);
      pool.keepAlive();
      if (difference?.isLeak) {
        pool.warnings['leaked-state'] ??=
          `The program keeps state over the event start, so each start now gets a new process, which is slow. ${this.#describe(transcript, difference)} ` +
          'Reset all state at start, or set lockstep.newProcesses.';
        return this.#startAnew();
      }
      if (difference !== undefined) {
        pool.warnings['does-not-repeat'] ??=
          `The program does not repeat, so a replay may differ from its run. Each start needs a new process, which is slow. ${this.#describe(transcript, difference)} ` +
          'Look for the order of a hash map, random numbers that do not come from seed, the real clock, and threads.';
        // No comparison can show that such a program drops its state.
        return used.length === 0 || this.#startAnew();
      }
      if (pool.confirmed.size === MAX_CONFIRMED) pool.confirmed.clear();
      pool.confirmed.add(hash);
    }
    return true;
  }

  /** Leaked state can also hide a bug, such as a lost file. So searches compare some valid runs, ever more rarely. */
  #sample(hasFailed: boolean, used: readonly Transcript[]): readonly Transcript[] {
    if (!this.#options.isRecorded || this.interruption.signal.aborted) return [];
    const isTurn = Number.isInteger(Math.log2(++this.pool.runs));
    if (!(hasFailed || isTurn || this.#options.isStored)) return [];
    const longest = (some: readonly Transcript[]) => some.toSorted((a, b) => b.events.length - a.events.length);
    const unused = this.#transcripts.filter(({ isNewProcess }) => isNewProcess);
    return [...longest(used).slice(0, 2), ...longest(unused).slice(0, hasFailed ? 5 : 2)];
  }

  #startAnew(): false {
    this.pool.startsAnew = true;
    this.pool.closeIdle();
    return false;
  }

  #describe(transcript: Transcript, { position, effects }: Difference): string {
    const { node, events } = transcript;
    const earlier = this.#transcripts.slice(0, this.#transcripts.indexOf(transcript));
    const line = earlier.reduce((sum, one) => sum + (one.node === node ? one.events.length : 0), position + 1);
    const [recorded = 'a panic', repeated = 'a panic'] = effects;
    let same = 0;
    while (same < recorded.length && recorded[same] === repeated[same]) same++;
    const [from, to] = [Math.max(0, same - 40), same + 30];
    const near = (text: string) => `${from > 0 ? '...' : ''}${text.slice(from, to)}${to < text.length ? '...' : ''}`;
    return `The first other effects of ${node} are at its event ${line}, ${shown(events[position] ?? '')}: it answered ${near(recorded)}, and a new process answers ${near(repeated)}.`;
  }
}

const shown = (event: string): string => shortened(event.replace(/,"monotonicNs":[^{}]*\}$/, '}'), EVENT_LENGTH);

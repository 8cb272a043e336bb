/**
 * Records what a node has read and answered between a start and its end, and gives the same events to new processes.
 * If they answer alike, nothing that earlier starts have left in the process had an effect, and the run repeats.
 */
import { createHash } from 'node:crypto';
import { setImmediate as afterEvents } from 'node:timers/promises';
import type { NodeId } from '../../../targets/runtime.ts';
import { TimeSlice } from '../../core/time-limit.ts';
import { effectsIn } from './effects.ts';
import { type Launch, LockstepProcess, ProtocolError } from './process.ts';

export class Transcript {
  readonly node: NodeId;
  readonly isNewProcess: boolean;
  readonly events: string[] = [];
  /** The last one is missing if the node has failed at that event. */
  readonly effects: string[] = [];
  readonly #budget: { characters: number };
  #hasMistake = false;

  /** All transcripts of a run share the budget, and end when it is spent. */
  constructor(node: NodeId, isNewProcess: boolean, budget: { characters: number }) {
    this.node = node;
    this.isNewProcess = isNewProcess;
    this.#budget = budget;
  }

  addEvent(line: string): void {
    this.#budget.characters -= line.length;
    if (this.#budget.characters >= 0) this.events.push(line);
  }

  addEffects(line: string): void {
    if (this.effects.length === this.events.length) return;
    this.#budget.characters -= line.length;
    this.effects.push(line);
  }

  endWithMistake(): void {
    this.#hasMistake = true;
  }

  /** Without the event at which the program has broken the protocol. */
  get repeatableEvents(): readonly string[] {
    return this.#hasMistake ? this.events.slice(0, this.effects.length) : this.events;
  }

  hash(): string {
    const hash = createHash('sha256');
    for (const lines of [this.events, this.effects]) hash.update(lines.join('\n'));
    return hash.digest('base64');
  }
}

export interface Difference {
  /** The position of the first event with other effects. */
  readonly position: number;
  /** Undefined stands for a failure of the node. */
  readonly effects: readonly [recorded: string | undefined, repeated: string | undefined];
  /** New processes agree with each other, so the cause is state from before the start. */
  readonly isLeak: boolean;
}

/** A program that draws one of two answers by itself looks like one that leaks with a chance of 1 in 128. */
const AGREEING_PROCESSES = 8;
const YIELD_EVENTS = 2_000;

export async function differenceIn(
  transcript: Transcript,
  launch: Launch,
  abandon?: AbortSignal,
): Promise<Difference | undefined> {
  const { repeatableEvents: events, effects, isNewProcess } = transcript;
  if (await repeatsInBatches(transcript, launch, abandon)) return undefined;
  const repeated = await replay(events, launch, abandon);
  const position = events.findIndex((_, at) => repeated[at] !== effects[at]);
  if (position < 0) return undefined;
  let isLeak = !isNewProcess;
  for (let agreeing = 1; isLeak && agreeing < AGREEING_PROCESSES; agreeing++) {
    const again = await replay(events.slice(0, position + 1), launch, abandon);
    isLeak = again.join('\n') === repeated.slice(0, position + 1).join('\n');
  }
  return { position, effects: [effects[position], repeated[position]], isLeak };
}

/** With three bytes for each, they fit into the smallest usual pipe, so neither side waits for the other for ever. */
const BATCH_CHARACTERS = 2_500;

/** Saves most switches between the processes. False says nothing: a failure or a difference needs `replay`. */
async function repeatsInBatches(
  { events, effects }: Transcript,
  launch: Launch,
  abandon?: AbortSignal,
): Promise<boolean> {
  if (effects.length < events.length) return false;
  const program = new LockstepProcess(launch);
  const slice = new TimeSlice();
  try {
    for (let from = 0, to = 0; from < events.length; from = to) {
      let size = events[to++]?.length ?? 0;
      for (; to < events.length; to++) {
        size += 1 + (events[to]?.length ?? 0);
        if (size > BATCH_CHARACTERS) break;
      }
      if (program.exchange(events.slice(from, to).join('\n'), to - from) !== effects.slice(from, to).join('\n'))
        return false;
      if (slice.isOver) await afterEvents().then(() => slice.renew());
      abandon?.throwIfAborted();
    }
    return true;
  } catch (error) {
    if (error instanceof ProtocolError) return false;
    throw error;
  } finally {
    program.close();
  }
}

/** The answers of a new process, up to its failure. Failures are not compared, because stacks contain addresses. */
async function replay(events: readonly string[], launch: Launch, abandon?: AbortSignal): Promise<readonly string[]> {
  const program = new LockstepProcess(launch);
  const answers: string[] = [];
  try {
    for (const event of events) {
      const line = program.exchange(event);
      if (line === undefined || effectsIn(line, answers.length).some(({ effect }) => effect === 'panic')) break;
      if (answers.push(line) % YIELD_EVENTS === 1) await afterEvents();
      abandon?.throwIfAborted();
    }
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    answers.push(`it ${error.message}`);
  } finally {
    program.close();
  }
  return answers;
}

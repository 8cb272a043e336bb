/**
 * A tiny target that tells a test of each event and of each violation that it shows, so that the test can interrupt a command
 * at an exact point, and knows the right verdict without the harness. Also reads the verdict from each output.
 */
import { existsSync, readFileSync } from 'node:fs';
import { listRuns, openRun } from '../../histories/index.ts';
import { rowOf } from '../serve/store-index.ts';

/** `wrong`: a client gets a wrong answer. `crash`: the node throws. Each fails another check. */
export type Mistake = 'wrong' | 'crash';

/** The chance that a run has each mistake. The seed of the run decides. */
export type Chances = { readonly [mistake in Mistake]?: number };

export const WATCHED_TARGET = `
  import { defineTarget, generators as g } from 'consistency-harness';
  const pings = g.repeat({ f: 'ping', value: null });
  const check = async (history, signal) => {
    globalThis.watch.event();
    const wrong = history.find(({ value }) => value === 'wrong');
    if (wrong === undefined) return signal.aborted ? { valid: 'unknown', because: 'It was aborted.' } : { valid: true };
    globalThis.watch.seen.add('wrong');
    return { valid: false, because: 'An answer was wrong.', witness: { ops: [wrong.index] } };
  };
  let isWrong = false;
  export default defineTarget({
    name: 'watched',
    nodes: [1, 1],
    workloads: [{
      name: 'pings',
      summary: 'Pings.',
      generator: () => g.limit(10, pings),
      finalGenerator: () => g.clients(g.eachThread(g.untilOk(pings))),
      checkers: () => [{ name: 'answers', summary: 'No answer is wrong.', check }],
    }],
    claims: [{ name: 'right', claim: 'It is right.', workload: 'pings', nemesis: 'none', expect: { verdict: 'holds' } }],
    start({ random, timers }) {
      const { wrong = 0, crash = 0 } = globalThis.watch.chances;
      const [first, second] = [random.float(), random.float()];
      isWrong = first < wrong;
      timers.after(2, () => {
        if (second >= crash) return;
        globalThis.watch.seen.add('crash');
        throw new Error('lost');
      });
    },
    open: ({ runtime }) => ({
      invoke() {
        globalThis.watch.event();
        return new Promise((resolve) => runtime.timers.after(5, () => resolve(isWrong ? 'wrong' : null)));
      },
    }),
  });`;

/** Follows the target from now on. Its events are the operations of its clients, and the calls of its checker. */
export class Watch {
  readonly chances: Chances;
  readonly seen = new Set<Mistake>();
  readonly #stop = new AbortController();
  readonly signal: AbortSignal = this.#stop.signal;
  #eventsLeft: number;

  constructor(chances: Chances = {}, abortAtEvent = Number.POSITIVE_INFINITY) {
    this.chances = chances;
    this.#eventsLeft = abortAtEvent;
    if (abortAtEvent === 0) this.#stop.abort('SIGTERM');
    Object.assign(globalThis, { watch: this });
  }

  event(): void {
    if (--this.#eventsLeft === 0) this.#stop.abort('SIGTERM');
  }

  get rightVerdict(): Word {
    return this.seen.size > 0 ? 'INVALID' : this.signal.aborted ? 'UNKNOWN' : 'VALID';
  }
}

export type Word = 'VALID' | 'INVALID' | 'UNKNOWN' | 'ACCEPTED';

export const wordOf = (valid: unknown): Word => (valid === true ? 'VALID' : valid === false ? 'INVALID' : 'UNKNOWN');

export const wordsIn = (text: string): readonly Word[] =>
  (text.match(/\b(?:VALID|INVALID|UNKNOWN|ACCEPTED)\b/g) ?? []) as Word[];

/** For an output with a line for each of several things. */
export const worstOf = (words: readonly Word[]): Word | undefined =>
  (['INVALID', 'UNKNOWN', 'ACCEPTED', 'VALID'] as const).find((word) => words.includes(word));

/** As a CI service reads it. */
export function wordOfJunit(file: string): Word {
  const xml = readFileSync(file, 'utf8');
  return xml.includes('<failure ') ? 'INVALID' : xml.includes('<error ') ? 'UNKNOWN' : 'VALID';
}

/** As the list of `harness serve` shows the runs. One without a verdict is unknown. */
export const wordsOfStore = (store: string): readonly Word[] =>
  (existsSync(store) ? listRuns(store) : []).map(({ path }) => {
    const { verdict } = rowOf(openRun(path));
    return verdict === 'valid' ? 'VALID' : verdict === 'invalid' ? 'INVALID' : 'UNKNOWN';
  });

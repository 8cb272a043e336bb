/**
 * Stored runs for the tests of this folder: runs that found a planted bug, and run directories with files made by a
 * test.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { encodeJsonl, type Op, type OpenedRun, openRun, RUN_VERSION } from '../../../histories/index.ts';
import type { Json } from '../../core/json.ts';
import { targetNamed } from '../../definitions/names.ts';
import { runTest } from '../../runner/run.ts';
import { judgeHistory } from '../../runner/verdict/judge.ts';
import { huntPlan } from '../../search/hunt.ts';

const MAX_SEEDS = 20;

export class RunStore {
  #folder = '';
  #runs = 0;

  constructor() {
    beforeAll(() => {
      this.#folder = mkdtempSync(join(tmpdir(), 'harness-inspect-'));
    });
    afterAll(() => rmSync(this.#folder, { recursive: true, force: true }));
  }

  /** The first run that finds this planted bug. */
  async runThatFinds(target: string, name: string): Promise<OpenedRun> {
    const bug = targetNamed(target).bugs.find((one) => one.name === name);
    if (bug === undefined) throw new Error(`no bug ${name}`);
    for (let seed = 1; seed <= MAX_SEEDS; seed++) {
      const { run, valid } = await runTest(huntPlan({ target, bug }, { seed }), {
        store: this.#folder,
        replay: 'npx x',
      });
      if (valid === false && run !== null) return openRun(run);
    }
    throw new Error(`${name} was not found within ${MAX_SEEDS} seeds`);
  }

  /** Creates a run directory. A file that is undefined is not written; a text is written unchanged. */
  stored(files: {
    readonly plan?: Json;
    readonly history?: readonly Op[] | string;
    readonly results?: Json | undefined;
  }): OpenedRun {
    const path = join(this.#folder, `run-${++this.#runs}`);
    const { plan = { version: RUN_VERSION, target: 'x', workload: 'y' }, history, results } = files;
    mkdirSync(path);
    const write = (name: string, text: string): void => writeFileSync(join(path, name), text);
    write('plan.json', JSON.stringify(plan));
    if (history !== undefined) write('history.jsonl', typeof history === 'string' ? history : encodeJsonl(history));
    if (results !== undefined) write('results.json', JSON.stringify(results));
    return openRun(path);
  }

  /** A run with this history, judged for linearizability by this model. An old version stored no finding. */
  async judged(history: readonly Op[], model: string, { isOld = false } = {}): Promise<OpenedRun> {
    const { valid, because, finding, witness } = await judgeHistory(history, { model });
    const verdict = {
      valid,
      witness,
      evidence: { model },
      ...(isOld ? { because: 'It fits nowhere.' } : { because, finding }),
    };
    return this.stored({ history, results: { valid, checkers: { linearizable: verdict } } as Json });
  }
}

/** An operation with its times in milliseconds. The output `fail` or `info` means an operation with that outcome. */
export type TimedOperation = readonly [
  process: number,
  f: string,
  input: Json,
  output: Json,
  fromMs: number,
  toMs: number,
];

export function historyOf(operations: readonly TimedOperation[]): Op[] {
  const events = operations.flatMap(([process, f, input, output, fromMs, toMs]) => {
    const type = output === 'fail' || output === 'info' ? output : 'ok';
    return [
      { time: fromMs * 1e6, process, type: 'invoke', f, value: input },
      { time: toMs * 1e6, process, type, f, value: type === 'ok' ? output : input },
    ];
  });
  const sorted = events.sort((a, b) => a.time - b.time);
  return sorted.map((event, index) => ({ index, ...event })) as Op[];
}

/**
 * The measuring process. Reads tasks as JSON from standard input and prints one line of JSON per result. Each
 * measurement has its own process, so that its peak memory is exact and it does not profit from code that another one
 * has warmed up.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { decodeHistory } from '../../histories/codecs/index.ts';
import type { Operation } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import { type HardModel, type HardShape, hardHistory, NothingToCorrupt } from '../histories/index.ts';
import { ownHistory } from '../own-models/history.ts';
import { OBJECTS } from '../own-models/objects.ts';
import { encodeForPeer, encodeOwn } from '../peers/history-file.ts';
import { type Answer, checkerFor } from './ours.ts';
import type { Outcome, Task } from './task.ts';

const MAX_ATTEMPTS = 20;

const emptyBytes = process.memoryUsage.rss();
const tasks = JSON.parse(await text(process.stdin)) as readonly Task[];
for (const task of tasks) console.log(JSON.stringify(await measure(task)));

async function measure(task: Task): Promise<Outcome> {
  const histories = load(task);
  const [{ operations, seed }] = histories;
  const own = task.source.kind === 'own' && OBJECTS[task.source.object];
  if (task.peerFile !== undefined)
    writeFileSync(task.peerFile, own ? encodeOwn(own.fs, operations) : encodeForPeer(task.model, operations));
  const loadedBytes = process.memoryUsage.rss();
  const check = checkerFor(task);
  const { warmUpMs, runs, minMs, maxMs } = task.repetition;
  const times: number[] = [];
  let answer: Answer;
  let firstMs = Number.NaN;
  let cpuBefore = process.cpuUsage();
  for (let total = 0, warmedMs = 0, i = 0; ; i++) {
    const history = histories[i % histories.length] ?? histories[0];
    if (times.length === 0) cpuBefore = process.cpuUsage();
    const startedAt = performance.now();
    answer = await check(history.operations);
    const elapsedMs = performance.now() - startedAt;
    if (Number.isNaN(firstMs)) firstMs = elapsedMs;
    // Ignore the first runs, because V8 compiles code while it runs. The peer is compiled ahead of time.
    warmedMs += elapsedMs;
    if (warmedMs < warmUpMs) continue;
    times.push(elapsedMs);
    total += elapsedMs;
    if (total >= maxMs || (times.length >= runs && total >= minMs)) break;
  }
  const { user, system } = process.cpuUsage(cpuBefore);
  const peakBytes = process.resourceUsage().maxRSS * 1024;
  const endedAt = performance.now();
  const explained = own && answer.valid === false && (await checkerFor(task, true)(operations));
  return {
    ...(explained && { explainedMs: performance.now() - endedAt }),
    cpuMs: (user + system) / 1_000 / times.length,
    name: task.name,
    operations: operations.length,
    ...answer,
    medianMs: times.sort((a, b) => a - b)[times.length >> 1] ?? Number.NaN,
    firstMs,
    runs: times.length,
    emptyBytes,
    loadedBytes,
    peakBytes,
    ...(seed === undefined ? {} : { seed }),
  };
}

interface Loaded {
  readonly operations: readonly Operation[];
  /** The seed of a generated history. */
  readonly seed?: number;
}

/** Returns the histories of a task, which are checked in turn. */
function load({ source }: Task): readonly [Loaded, ...Loaded[]] {
  if (source.kind === 'own') return [{ operations: ownHistory(source) }];
  if (source.kind === 'file')
    return [{ operations: operationsOf(decodeHistory(readFileSync(source.path, 'utf8'), source.path).history) }];
  const { model, shape, copies = 1 } = source;
  const first = generate(model, shape);
  const histories: [Loaded, ...Loaded[]] = [first];
  for (let seed = first.seed + 1; histories.length < copies;) {
    const next = generate(model, { ...shape, seed });
    histories.push(next);
    seed = next.seed + 1;
  }
  return histories;
}

/** Generates a history. Tries the next seeds if a short history cannot be made invalid. */
function generate(model: HardModel, shape: HardShape): Loaded & { readonly seed: number } {
  for (let seed = shape.seed; ; seed++) {
    try {
      return { operations: hardHistory(model, { ...shape, seed }), seed };
    } catch (error) {
      if (!(error instanceof NothingToCorrupt) || seed >= shape.seed + MAX_ATTEMPTS) throw error;
    }
  }
}

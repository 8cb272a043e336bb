/**
 * `npm run bench lockstep -- speed|repeat|find TARGET [--seeds N] [--seconds N]` measures a built target with `lockstep`.
 * `speed` has one `--seed`, and compares with the built checkout `--against FOLDER`, which may get its own `--against-target`.
 * With `--runs N`, both make so many runs, however long they take.
 * All times are processor times of the harness and the program together, which only Linux gives.
 */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { blindCampaign } from '../harness/campaign/blind/search.ts';
import { driveCampaign } from '../harness/campaign/drive.ts';
import { Journal } from '../harness/campaign/journal.ts';
import { lookUp } from '../harness/core/input.ts';
import { stringifyJson } from '../harness/core/json.ts';
import { loadTarget } from '../harness/definitions/loading/load.ts';
import { findTarget } from '../harness/definitions/loading/loaded.ts';
import { totalProcessorMs } from '../harness/environments/sim/process/thread-time.ts';
import { defaultsFor } from '../harness/plan/plan.ts';
import { planOf } from '../harness/plan/plan-of.ts';
import { runTest } from '../harness/runner/run.ts';
import { sameThreadPool } from '../harness/search/run-pool.ts';
import type { Target } from '../targets/target.ts';
import { compareSpeeds, type Share } from './lockstep/speed.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string' },
    seconds: { type: 'string' },
    runs: { type: 'string' },
    seed: { type: 'string', default: '1' },
    against: { type: 'string' },
    'against-target': { type: 'string' },
  },
});
const [mode = 'speed', file = 'examples/lockstep/go/target.yaml'] = positionals;
const ALL_FAULTS = 'partition,kill,pause,clock,disk,packet,crash,late';

/** Each one has processes of its own. */
const load = () => loadTarget({ file, cwd: process.cwd(), harness: async () => ({}) });
const seeds = (fallback: number) => Array.from({ length: Number(values.seeds ?? fallback) }, (_, i) => i + 1);

await lookUp('mode', { speed, repeat, find }, mode)();

function speed(): Promise<void> {
  const { against, 'against-target': target = file, seed, runs, seconds = 15 } = values;
  const other = against === undefined ? [] : [{ name: against, root: resolve(against), target }];
  const own = { name: 'this version', root: join(import.meta.dirname, '../..'), target: file };
  const share: Share =
    runs === undefined ? { unit: 'ms', amount: 1e3 * Number(seconds) } : { unit: 'runs', amount: Number(runs) };
  return compareSpeeds([...other, own], Number(seed), share);
}

/** Compares the history and all messages of each seed between two sets of processes, which take the seeds in opposite orders. */
async function repeat(): Promise<void> {
  const [first, second, all] = [await load(), await load(), seeds(100)];
  const hashes = new Map<number, string>();
  for (const seed of all) hashes.set(seed, await hashOf(first, seed));
  let same = 0;
  for (const seed of all.toReversed()) same += Number(hashes.get(seed) === (await hashOf(second, seed)));
  console.log(`${same} of ${all.length} seeds repeat byte for byte`);
}

async function hashOf(target: Target, seed: number): Promise<string> {
  const hash = createHash('sha256');
  const nemesis = target.nemeses.operator === undefined ? ALL_FAULTS : `${ALL_FAULTS},operator`;
  const size = { nodes: 3, rate: 20, timeLimitSeconds: 6, nemesisIntervalSeconds: 1.5 };
  await runTest(planOf({ ...defaultsFor(target), target, nemesis, ...size, seed }), {
    store: null,
    target,
    onHistory: (history) => hash.update(stringifyJson(history)),
    observer: {
      sent: (timeNs, _message, from, to, bytes) => hash.update(`${timeNs} ${from} ${to}`).update(bytes),
      delivered() {},
      dropped() {},
      state() {},
    },
  });
  return hash.digest('hex');
}

/** The time until the default campaign has its first confirmed violation. */
async function find(): Promise<void> {
  await findTarget(file, process.cwd());
  for (const seed of seeds(5)) {
    const store = mkdtempSync(join(tmpdir(), 'harness-bench-'));
    const journal = Journal.create(store, blindCampaign({ target: file, bug: null, seed, maxRuns: null }));
    const [stop, startMs] = [new AbortController(), totalProcessorMs()];
    const now = (): number => totalProcessorMs() - startMs;
    let [runs, found] = [0, 'nothing'];
    await driveCampaign({
      journal,
      pool: sameThreadPool,
      store,
      signal: stop.signal,
      refused: new Set(),
      now,
      onRecord({ outcome, cause }) {
        runs++;
        if (outcome === 'invalid') found = cause?.because.split('\n', 1)[0] ?? outcome;
        if (outcome === 'invalid' || now() > 1e3 * Number(values.seconds ?? 60)) stop.abort();
      },
    });
    console.log(`seed ${seed}: after ${(now() / 1e3).toFixed(1)} s and ${runs} runs: ${found}`);
    journal.close();
    rmSync(store, { recursive: true });
  }
}

/**
 * `npm run bench failovers -- [--against FOLDER] [--target TARGET] [--minutes N] [--jobs N]`: counts the failovers of a default campaign
 * on real nodes, and its share of time under load. It reads the files of each run, so that another built
 * clone is measured in the same way.
 */

import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { stepsOf } from '../checkers/contents/transaction-writes.ts';
import { underLoad } from '../checkers/nemesis.ts';
import { nsToMs } from '../harness/core/time.ts';
import type { Op } from '../histories/op.ts';

interface State {
  readonly time: number;
  readonly node: string;
  readonly primary?: boolean;
}

const [HISTORY, STATES] = ['history.jsonl', 'states.jsonl'];
const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    target: { type: 'string', default: 'etcd' },
    minutes: { type: 'string', default: '3' },
    jobs: { type: 'string', default: '1' },
    seed: { type: 'string', default: '1' },
  },
});

for (const clone of ['.', ...(values.against ? [values.against] : [])])
  console.log(`${clone}: ${await measure(clone)}`);

async function measure(clone: string): Promise<string> {
  const store = mkdtempSync(join(tmpdir(), 'harness-failovers-'));
  // A campaign removes its valid runs, but open files stay readable.
  const files = new Map<string, number>();
  const watch = setInterval(() => openNewFiles(store, files), 1_000);
  const { target, minutes, seed, jobs } = values;
  const flags = Object.entries({ target, minutes, seed, store, env: 'local', jobs });
  const words = [join(clone, 'bin/harness.js'), 'campaign', ...flags.map(([name, value]) => `--${name}=${value}`)];
  if (target === 'etcd') words.push('--workload=register');
  const { exitCode, durationMs } = await execa(process.execPath, words, { reject: false, stdio: ['ignore', 2, 2] });
  clearInterval(watch);
  const runs = [...files.keys()].filter((path) => path.endsWith(HISTORY));
  let [failovers, loadMs] = [0, 0];
  for (const path of runs) {
    const history = linesOf<Op>(files.get(path));
    const invoked = underLoad(history).filter(({ type }) => type === 'invoke');
    loadMs += nsToMs((invoked.at(-1)?.time ?? 0) - (invoked[0]?.time ?? 0));
    failovers += failoversIn(linesOf<State>(files.get(path.replace(HISTORY, STATES))), history);
  }
  rmSync(store, { recursive: true, force: true });
  const share = Math.round((100 * loadMs) / Math.max(durationMs, 60_000 * Number(minutes)));
  return `${failovers} failovers in ${runs.length} runs, ${share} % of the time under load, ${Math.round(durationMs / 1_000)} s, exit code ${exitCode}`;
}

function openNewFiles(store: string, files: Map<string, number>): void {
  try {
    for (const path of readdirSync(store, { recursive: true, encoding: 'utf8' })) {
      const isWanted = [HISTORY, STATES].some((name) => path.endsWith(name)) && !path.includes('latest');
      if (isWanted && !files.has(path)) files.set(path, openSync(join(store, path), 'r'));
    }
  } catch (error) {
    if (Object(error).code !== 'ENOENT') throw error;
  }
}

function linesOf<T>(file: number | undefined): readonly T[] {
  if (file === undefined) return [];
  const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean);
  closeSync(file);
  return lines.map((line): T => JSON.parse(line));
}

function isRead(op: Op): boolean {
  return op.f === 'txn' ? stepsOf(op).every(([f]) => f === 'r') : ['read', 'poll'].includes(op.f);
}

/** Another node leads, and a write and a read succeed before the next one does. */
function failoversIn(states: readonly State[], history: readonly Op[]): number {
  const elected = states.filter(
    ({ primary, node }, at) => primary && !states.slice(0, at).findLast((one) => one.node === node)?.primary,
  );
  const changes = elected.filter(({ node }, at) => at > 0 && elected[at - 1]?.node !== node);
  return changes.filter(({ time: fromNs }, at) => {
    const toNs = changes[at + 1]?.time ?? Number.POSITIVE_INFINITY;
    const served = history.filter(({ type, time }) => type === 'ok' && time > fromNs && time < toNs);
    return served.some(isRead) && !served.every(isRead);
  }).length;
}

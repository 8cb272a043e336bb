/**
 * Finds out what a test promised from the other files in the directory of a run. The history alone
 * does not say which isolation level was asked for, or that reads may be stale.
 */
import { open, readdir, readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Facts } from '../../histories/codecs/decoded.ts';
import { levelNamed } from './check-flags.ts';

/** Only Maelstrom stores these. */
const OF_MAELSTROM = ['node-logs', 'net-journal', 'messages.svg'];
/** The log begins with the options of the test. */
const START_BYTES = 65_536;

/** The built-in workloads of this harness begin with empty objects. A user's workload may have filled them. */
export function factsOfRun(plan: unknown): Facts {
  const workload: unknown = Object(Object(plan).promise).workload;
  return workload === undefined || workload === 'own' ? {} : { beginsEmpty: true };
}

export async function factsBeside(path: string): Promise<Facts> {
  if (basename(path) === 'history.jsonl') {
    const plan = readFile(join(dirname(path), 'plan.json'), 'utf8').then(JSON.parse);
    return factsOfRun(await plan.catch(() => undefined));
  }
  if (!/^(?:history\.(?:edn|txt)|jepsen\.log)(?:\.gz)?$/.test(basename(path))) return {};
  const entries = await readdir(dirname(path), { withFileTypes: true }).catch(() => []);
  const hasLog = entries.some((entry) => entry.name === 'jepsen.log' && entry.isFile());
  const log = hasLog ? await startOf(join(dirname(path), 'jepsen.log')) : '';
  const isMaelstrom = entries.some(({ name }) => OF_MAELSTROM.includes(name)) || /\bmaelstrom\.(?:net|db)\b/.test(log);
  const names = /:consistency-models\s+(?:[[(]|#\{)([^\])}]*)/.exec(log)?.[1]?.match(/[^\s,]+/g) ?? [];
  const levels = names.flatMap((name) => levelNamed(name) ?? []);
  const others = names.filter((name) => levelNamed(name) === undefined);
  return {
    ...(isMaelstrom ? { eventual: 'it is a run of Maelstrom', beginsEmpty: true } : {}),
    ...(levels.length > 0 && others.length === 0 ? { levels } : {}),
    ...(others.length > 0 ? { notes: [`The test asked for ${others.join(', ')}, which is not judged here.`] } : {}),
  };
}

/** Empty if the file cannot be read, because the history can be judged without it. */
async function startOf(path: string): Promise<string> {
  const file = await open(path).catch(() => undefined);
  try {
    const read = await file?.read(Buffer.alloc(START_BYTES));
    return read?.buffer.toString('utf8', 0, read.bytesRead) ?? '';
  } finally {
    await file?.close();
  }
}

/** Counts the failovers of a campaign in the logs of the system itself, to compare them with those that the harness counts. */
import { existsSync, linkSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { mergedLogFile } from '../../histories/runs/run-directory.ts';

export const logsOf = (store: string): string => `${store}-logs`;

const foldersIn = (folder: string): string[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));

/** Call this often. A campaign deletes its valid runs, so each part of a log gets a hard link while it is written. */
export function keepLogs(store: string): void {
  try {
    for (const test of foldersIn(store)) {
      for (const run of foldersIn(join(store, test))) keepRun(join(store, test, run), join(logsOf(store), run));
    }
  } catch (error) {
    // The store is not there yet, or a run has just been deleted.
    if (Object(error).code !== 'ENOENT') throw error;
  }
}

function keepRun(from: string, to: string): void {
  for (const part of readdirSync(from).filter((name) => name.startsWith(mergedLogFile))) {
    const link = join(to, `${statSync(join(from, part)).ino}.log`);
    mkdirSync(to, { recursive: true });
    if (!existsSync(link)) linkSync(join(from, part), link);
  }
}

/** For each cluster, in the order of their starts: how often another node than before has logged that it leads. */
export function loggedFailovers(store: string, leaderLog: string): number[] {
  const [logs, pattern] = [logsOf(store), new RegExp(leaderLog)];
  return (existsSync(logs) ? foldersIn(logs).sort() : []).map((run) => {
    // Each line begins with its time and its node.
    const leaders = readdirSync(join(logs, run))
      .flatMap((part) => readFileSync(join(logs, run, part), 'utf8').split('\n'))
      .filter((line) => pattern.test(line))
      .sort((a, b) => Number.parseFloat(a) - Number.parseFloat(b))
      .map((line) => line.split(' ')[1]);
    return leaders.filter((node, i) => i > 0 && node !== leaders[i - 1]).length;
  });
}

/**
 * Writes the directory of a new run: plan.json, history.jsonl, results.json and the logs of the nodes. These files are
 * enough to check the run again or to replay it.
 */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { constants, deflateSync, gzipSync } from 'node:zlib';
import { type Json, stringifyJson } from '../../harness/core/json.ts';
import { encodeOp } from '../codecs/jsonl.ts';
import { encodeMessages, type MessageLog } from '../codecs/messages.ts';
import type { Op } from '../op.ts';
import { codeOf, storeError, withStoreError, writeFileAtomically } from './json-file.ts';
import { pointLatest } from './latest.ts';
import { AppendFile, HistoryWriter, NodeLog } from './writers.ts';

/** The file of a run with its events. */
export const historyFile = 'history.jsonl';
/** The file of a run with its options. */
export const planFile = 'plan.json';
/** The file of a run with its verdicts. */
export const resultsFile = 'results.json';
/** The file of a later run of a test. It names the earlier runs from the start, so a killed test has it, too. */
export const testFile = 'test.json';
export const statesFile = 'states.jsonl';
/** The file of a run with its report for browsers. */
export const reportFile = 'report.html';
export const messagesFile = 'messages.bin';
/** Two bytes for each message, the lower one first. */
export const checksumsFile = 'checksums.bin';
export const bodiesFile = 'bodies.jsonl.gz';
export const causeFile = 'cause.json';
export const mergedLogFile = 'merged.log';

/** The folder of a run that is being written. */
export class RunDirectory {
  /** The store that contains the run. */
  readonly store: string;
  readonly path: string;

  /** The directory must exist. `createRun` creates it. */
  constructor(store: string, path: string) {
    this.store = store;
    this.path = path;
  }

  /** The name of the run: `<timestamp>-<seed>`. */
  get name(): string {
    return basename(this.path);
  }

  /** Opens history.jsonl for appending. Call it once per run. */
  history(): HistoryWriter {
    return new HistoryWriter(join(this.path, historyFile));
  }

  /** Replaces history.jsonl atomically. */
  writeHistory(history: readonly Op[]): void {
    writeFileAtomically(join(this.path, historyFile), history.map((op) => `${encodeOp(op)}\n`).join(''));
  }

  /** Writes a JSON file such as `results.json` atomically. */
  writeJson(name: string, value: Json): void {
    writeFileAtomically(join(this.path, name), `${stringifyJson(value, 2)}\n`);
  }

  /** Opens the log of a node, `nodes/<node>.log`. Its size is limited. */
  nodeLog(node: string): NodeLog {
    const directory = join(this.path, 'nodes');
    withStoreError('create', directory, () => mkdirSync(directory, { recursive: true }));
    return new NodeLog(join(directory, `${node.replaceAll(/[^\w.-]/g, '_')}.log`));
  }

  /** Opens states.jsonl, which has one line for each change of a node state. */
  states(): AppendFile {
    return new AppendFile(join(this.path, statesFile));
  }

  /** Writes all messages of a run to messages.bin, and their bodies and checksums beside it. */
  writeMessages(log: MessageLog): void {
    writeFileAtomically(join(this.path, messagesFile), deflateSync(encodeMessages(log)));
    if (log.bodies !== undefined)
      writeFileAtomically(join(this.path, bodiesFile), gzipSync(log.bodies.lines(), { level: constants.Z_BEST_SPEED }));
    if (log.checksums === undefined) return;
    const bytes = Buffer.alloc(2 * log.count);
    for (let i = 0; i < log.count; i++) bytes.writeUInt16LE(log.checksums[i] ?? 0, 2 * i);
    writeFileAtomically(join(this.path, checksumsFile), bytes);
  }

  /** Makes this run the `latest` of the store and of its test. */
  linkLatest(): void {
    pointLatest(this.store, this.path);
    pointLatest(dirname(this.path), this.path);
  }
}

/** A run in the list of a store. */
export interface RunListing {
  readonly path: string;
  /** `<target>-<workload>` */
  readonly test: string;
  /** `<timestamp>-<seed>` */
  readonly name: string;
  /** Whether the run has a verdict. False if it was interrupted. */
  readonly judged: boolean;
}

/** Returns all runs of a store, oldest first. Returns an empty list if the store does not exist. */
export function listRuns(storeDir: string): RunListing[] {
  const store = resolve(storeDir);
  const runs: RunListing[] = [];
  for (const test of directoriesIn(store)) {
    for (const name of directoriesIn(join(store, test))) {
      const path = join(store, test, name);
      if (existsSync(join(path, planFile)))
        runs.push({ path, test, name, judged: existsSync(join(path, resultsFile)) });
    }
  }
  return runs.sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : a.test < b.test ? -1 : 1));
}

/** Ignores links such as `latest`, and hidden folders such as runs that are being removed. */
function directoriesIn(path: string): string[] {
  try {
    return readdirSync(path, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !entry.name.startsWith('.'))
      .map(({ name }) => name);
  } catch (cause) {
    if (codeOf(cause) === 'ENOENT') return [];
    throw storeError(cause, 'read', path);
  }
}

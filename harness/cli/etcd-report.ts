/**
 * Finds and opens the files in the directory of a report of etcd's robustness tests, which has a folder `client-N` for
 * each client. `histories/codecs/etcd` reads their content.
 */
import { readdirSync, statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { Decoded } from '../../histories/codecs/decoded.ts';
import { decodeEtcdReport, type ReportFile } from '../../histories/codecs/etcd/report.ts';
import { MAX_HISTORY_BYTES } from '../../histories/runs/history-file.ts';
import { readInputPieces } from '../../histories/runs/input-file.ts';
import { FileTextDecoder } from '../../histories/runs/text-decoder.ts';
import { UserError } from '../core/errors.ts';

const CLIENT = /^client-\d+$/;
const CLIENT_FILES = ['operations.json', 'watch.json'];

/** Undefined if the path is not a report. A part of a report is refused, because it would be judged invalid. */
export async function openEtcdReport(path: string): Promise<Decoded | undefined> {
  const names: readonly string[] = namesIn(path);
  const clients = names.filter((name) => CLIENT.test(name)).sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  if (clients.length === 0) return refusePart(path, names);
  const files: string[] = [];
  const warnings: string[] = [];
  for (const folder of clients.map((client) => join(path, client))) {
    const inside = await readdir(folder).catch(({ code }) => {
      throw new UserError(`${folder}: cannot read this folder of etcd's report (${code})`);
    });
    for (const name of inside.sort()) {
      if (CLIENT_FILES.includes(name)) files.push(join(folder, name));
      else if (CLIENT_FILES.some((known) => name.startsWith(known) && !inside.includes(known))) {
        throw new UserError(
          `${join(folder, name)}: unpack or rename this file: etcd's reports have ${CLIENT_FILES.join(' and ')}`,
        );
      } else if (!name.startsWith('.'))
        warnings.push(`${join(folder, name)}: ignored, because it is no file of etcd's reports`);
    }
  }
  if (files.length === 0) return undefined;
  const named = (name: string) => files.filter((file) => basename(file) === name).map(reportFile);
  const traffic = names.includes('traffic.json') ? reportFile(join(path, 'traffic.json')) : undefined;
  const decoded = await decodeEtcdReport({
    operations: named('operations.json'),
    watches: named('watch.json'),
    traffic,
  });
  if (decoded.history.length === 0)
    throw new UserError(`${path}: this report of etcd has no operation that can be judged`);
  return { ...decoded, warnings: [...warnings, ...decoded.warnings] };
}

export const hasEtcdClients = (path: string): boolean =>
  namesIn(path).some((name) => CLIENT.test(name) || CLIENT_FILES.includes(name));

/** Does not wait for another thread, because most paths are small files. */
function namesIn(path: string): readonly string[] {
  try {
    return statSync(path).isDirectory() ? readdirSync(path) : [];
  } catch {
    return [];
  }
}

function refusePart(path: string, names: readonly string[]): undefined {
  const isFile = CLIENT_FILES.includes(basename(path));
  const folder = resolve(isFile ? dirname(path) : path);
  if (!CLIENT.test(basename(folder)) || !(isFile || names.some((name) => CLIENT_FILES.includes(name))))
    return undefined;
  throw new UserError(`${path}: this is one client of a report of etcd; check the whole report: ${dirname(folder)}`);
}

const reportFile = (name: string): ReportFile => ({
  name,
  async *text() {
    const decoder = new FileTextDecoder(name);
    const input = { file: name, path: name, kind: 'file of a report', maxBytes: MAX_HISTORY_BYTES };
    for await (const piece of readInputPieces(input)) yield decoder.decode(piece);
    yield decoder.decode();
  },
});

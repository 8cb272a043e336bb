/** The events that a node in lockstep has read, as `events/NODE.jsonl.gz` in a stored run. */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { UserError } from '../../harness/core/errors.ts';
import { hideSecrets } from '../../harness/core/secrets.ts';
import { withStoreError, writeFileAtomically } from './json-file.ts';

const [FOLDER, ENDING] = ['events', '.jsonl.gz'];
const MAX_BYTES = 500 * 2 ** 20;

export function writeNodeEvents(run: string, node: string, events: readonly string[]): void {
  if (events.length === 0) return;
  const folder = join(run, FOLDER);
  withStoreError('create', folder, () => mkdirSync(folder, { recursive: true }));
  writeFileAtomically(join(folder, node + ENDING), gzipSync(hideSecrets(`${events.join('\n')}\n`), { level: 1 }));
}

export function nodesWithEvents(run: string): readonly string[] {
  const folder = join(run, FOLDER);
  const names = existsSync(folder) ? withStoreError('read', folder, () => readdirSync(folder)) : [];
  return names.filter((name) => name.endsWith(ENDING)).map((name) => name.slice(0, -ENDING.length));
}

export function readNodeEvents(run: string, node: string | undefined): string {
  const nodes = nodesWithEvents(run);
  if (nodes.length === 0) throw new UserError(`${run} has no events: only runs of a target with lockstep store them`);
  if (node === undefined || !nodes.includes(node)) {
    throw new UserError(`the format events needs one of ${nodes.join(', ')}: name it with --node`);
  }
  const file = join(run, FOLDER, node + ENDING);
  const packed = withStoreError('read', file, () => readFileSync(file));
  try {
    return gunzipSync(packed, { maxOutputLength: MAX_BYTES }).toString();
  } catch {
    throw new UserError(`${file} is damaged: replay the run, and export the new one`);
  }
}

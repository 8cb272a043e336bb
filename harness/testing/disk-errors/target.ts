/** The target for store.mjs, which the comparison with the last release uses, too. */
import { fileURLToPath } from 'node:url';
import { definitionOf } from '../pairs/pairs.ts';

export const STORE_FOLDER = 'harness/testing/disk-errors';

export const storeWith = (
  subject: string,
  version: 'correct' | 'faulty',
  folder = fileURLToPath(new URL('.', import.meta.url)),
) => ({
  ...definitionOf({ mistake: subject, service: `store.mjs ${subject}`, options: {} }, version, folder),
  nodes: [1, 1] as const,
});

export const FOUND_BY = { range: 'disk:lose-unsynced', 'no-space': 'disk:full' };

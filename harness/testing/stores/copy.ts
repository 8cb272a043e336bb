/** Copies the tiny stores out of the checkout, so that the compiled program stands beside its target file. */
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** node.yaml and protocol.mjs run in this folder as they are. */
export const STORES = fileURLToPath(new URL('.', import.meta.url));

/** Returns the target file of the stores in C. It needs `cc`. */
export function compiledStores(folder: string): string {
  cpSync(join(STORES, 'c.yaml'), join(folder, 'c.yaml'));
  execFileSync('cc', ['-O1', join(STORES, 'stores.c'), '-o', join(folder, 'stores')]);
  return join(folder, 'c.yaml');
}

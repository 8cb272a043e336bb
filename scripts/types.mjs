/**
 * `npm run types`: checks the sources and both pages with the native TypeScript compiler. The package `typescript` stays at
 * version 5, because the product uses its API. Both have a command `tsc`, so this script names the file.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const options = { cwd: fileURLToPath(new URL('..', import.meta.url)), stdio: 'inherit' };

for (const project of ['.', 'harness/report/app', 'harness/serve/app']) {
  // Each further thread would infer the shared types again.
  const words = ['node_modules/typescript-native/bin/tsc', '--noEmit', '--checkers', '1', '-p', project];
  if (spawnSync(process.execPath, words, options).status !== 0) process.exit(1);
}

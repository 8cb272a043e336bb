/**
 * `npm run first-verdict -- COMMIT`: measures the time from `git clone` to the verdict of the README's first command, for
 * that commit and for the last one, in turns. Both use the cache of npm as it is.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { root, run } from './other-version.mjs';

const BAD_ARGUMENTS = 254;
const ROUNDS = 2;

const [other] = process.argv.slice(2);
if (other === undefined) {
  console.error('Usage: npm run first-verdict -- COMMIT');
  process.exit(BAD_ARGUMENTS);
}

for (let round = 0; round < ROUNDS; round++) {
  const [theirs, ours] = [other, 'HEAD'].map(secondsOf);
  console.log(`${other}: ${theirs.toFixed(1)} s, HEAD: ${ours.toFixed(1)} s (${Math.round((100 * ours) / theirs)} %)`);
}

function secondsOf(commit) {
  const clone = mkdtempSync(path.join(tmpdir(), 'first-verdict-'));
  try {
    const startedMs = performance.now();
    run('git', ['clone', '--quiet', root, clone], root);
    run('git', ['checkout', '--quiet', commit], clone);
    run('npm', ['ci', '--loglevel=error'], clone);
    run('npx', ['--no-install', 'harness', 'test', '--nemesis', 'partition', '--seed', '1'], clone);
    return (performance.now() - startedMs) / 1000;
  } finally {
    rmSync(clone, { recursive: true, force: true });
  }
}

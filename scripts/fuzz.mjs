/**
 * `npm run fuzz NAME [-- arguments]`: runs a fuzzer. The exit code is 1 if it found a bug, else 0.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const BAD_ARGUMENTS = 254;
const CRASH = 255;

const fuzzers = {
  checker: 'dist/checkers/testing/linearizable/fuzz/main.js',
  isolation: 'dist/checkers/testing/isolation/fuzz/main.js',
  revisions: 'dist/checkers/testing/mvcc/fuzz/main.js',
  oracles: 'dist/checkers/testing/oracles/main.js',
  input: 'dist/harness/testing/fuzz/input/main.js',
  readers: 'dist/harness/testing/fuzz/readers/main.js',
  alarms: 'dist/harness/testing/fuzz/alarms/main.js',
};

const [name, ...rest] = process.argv.slice(2);
if (name === undefined || !Object.hasOwn(fuzzers, name)) {
  const problem = name === undefined ? 'Name a fuzzer.' : `Unknown fuzzer ${name}.`;
  console.error(`${problem} Available: ${Object.keys(fuzzers).join(', ')}. Usage: npm run fuzz NAME`);
  process.exit(BAD_ARGUMENTS);
}
const built = fileURLToPath(new URL(`../${fuzzers[name]}`, import.meta.url));
if (!existsSync(built)) {
  console.error(`The fuzzer ${name} is not built. Run \`npm run build\` first.`);
  process.exit(BAD_ARGUMENTS);
}
const { status } = spawnSync(process.execPath, [built, ...rest], { stdio: 'inherit' });
process.exit(status ?? CRASH);

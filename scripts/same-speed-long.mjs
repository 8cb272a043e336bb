/**
 * Checks one long history with two versions in turn, for same-speed.mjs. Prints the processor milliseconds of each check
 * as JSON. They include the threads of the compiler and of the garbage collector. Needs `--expose-gc`.
 */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { hardHistory } from '../dist/bench/histories/index.js';

const { model, operations, rounds, versions } = JSON.parse(process.argv[2]);
const history = hardHistory(model, { operations, clients: 100, unknown: 0, domain: 'unique', valid: true, seed: 1 });
const checkers = await Promise.all(
  versions.map((version) => import(pathToFileURL(path.join(version, 'dist/checkers/index.js')).href)),
);

const times = versions.map(() => []);
for (let round = 0; round < rounds; round++) {
  for (let turn = 0; turn < versions.length; turn++) {
    const side = (round + turn) % versions.length;
    const { checkLinearizable, modelFor } = checkers[side];
    // No version pays for the garbage of the other. The second collection waits until the first has swept.
    globalThis.gc();
    globalThis.gc();
    await new Promise((resume) => setTimeout(resume, 500));
    const before = process.cpuUsage();
    const { valid } = await checkLinearizable(history, modelFor(model), { explain: false });
    const { user, system } = process.cpuUsage(before);
    if (valid !== true) throw new Error(`${model}: the verdict is ${valid}`);
    times[side].push((user + system) / 1000);
  }
}
console.log(JSON.stringify(times));

/**
 * Measures the checker of the version in the given folder, for same-speed.mjs. Prints the shortest
 * milliseconds of each measurement as JSON.
 */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { hardHistory } from '../dist/bench/histories/index.js';

const REPETITIONS = 25;
const [version] = process.argv.slice(2);
const load = (file) => import(pathToFileURL(path.join(version, 'dist', file)).href);
const { checkLinearizable, modelFor } = await load('checkers/index.js');

// Unique values have an algorithm of their own for each model. Few values need the general search.
const UNIQUE = ['register', 'cas-register', 'fifo-queue', 'stack', 'priority-queue', 'set'];
const FEW = ['cas-register', 'fifo-queue', 'kv', 'append-list'];
const histories = [
  ...UNIQUE.map((model) => ({ model, domain: 'unique', operations: 20_000 })),
  ...FEW.map((model) => ({ model, domain: 'small', operations: 2000 })),
].map(({ model, domain, operations }) => ({
  name: `${model}, ${domain === 'unique' ? 'unique' : 'few'} values`,
  model,
  operations: hardHistory(model, { operations, clients: 10, unknown: 0.01, domain, valid: true, seed: 3 }),
}));

const best = {};
for (let i = 0; i < REPETITIONS; i++) {
  for (const { name, model, operations } of histories)
    await measure(name, () => checkLinearizable(operations, modelFor(model), { explain: false }));
}
console.log(JSON.stringify(best));

async function measure(name, run) {
  const startedAt = performance.now();
  const { valid } = await run();
  const ms = performance.now() - startedAt;
  if (valid !== true) throw new Error(`${name}: the verdict is ${valid}`);
  best[name] = Math.min(best[name] ?? Number.POSITIVE_INFINITY, ms);
}

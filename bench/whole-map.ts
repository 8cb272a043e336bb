/**
 * `npm run bench whole-map -- FOLDER...`: checks Porcupine's map histories as one object, with this checker and with those
 * of other built versions. The versions take turns, and the least processor time of each counts.
 */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { decodeHistory, operationsOf } from '../histories/index.ts';
import type { Op } from '../histories/op.ts';
import type { KvOps } from '../histories/vocabularies.ts';
import { kvMap } from './checker/whole-map.ts';
import { buildPorcupine } from './peers/index.ts';

const BAD_ARGUMENTS = 254;
const ROUNDS = 10;

const peer = await buildPorcupine();
if (typeof peer === 'string') {
  console.error(peer);
  process.exit(BAD_ARGUMENTS);
}
for (const name of ['c10-ok', 'c10-bad']) {
  const file = join(peer.testData, 'kv', `${name}.txt`);
  const operations = operationsOf<KvOps>(
    decodeHistory(readFileSync(file, 'utf8'), file).history as unknown as Op<KvOps>[],
  );
  const sides = ['.', ...process.argv.slice(2)].map((folder) => ({ folder, ms: Infinity, configurations: 0 }));
  for (let round = 0; round < ROUNDS; round++) {
    for (const side of sides) {
      const entry = pathToFileURL(resolve(side.folder, 'dist/checkers/index.js')).href;
      const { checkLinearizable }: typeof import('../checkers/index.ts') = await import(entry);
      const before = process.cpuUsage();
      const { valid, configurations } = await checkLinearizable(operations, kvMap, { explain: false });
      const { user, system } = process.cpuUsage(before);
      if (valid !== (name === 'c10-ok')) throw new Error(`${side.folder} says ${valid} for ${name}`);
      Object.assign(side, { configurations, ms: Math.min(side.ms, (user + system) / 1_000) });
    }
  }
  for (const { folder, ms, configurations } of sides)
    console.log(`${name}  ${ms.toFixed(0).padStart(5)} ms  ${configurations} configurations  ${folder}`);
}

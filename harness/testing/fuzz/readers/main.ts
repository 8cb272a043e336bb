/** `npm run fuzz readers -- [--count N] [--seed S]`: tries the property of property.ts on N files. Exit code 1 if it fails. */
import { parseArgs } from 'node:util';
import { trial } from './property.ts';

const BAD_ARGUMENTS = 254;
const MOST_SHOWN = 10;

function refuse(problem: string): never {
  console.error(`${problem}. Usage: npm run fuzz readers -- [--count N] [--seed S]`);
  process.exit(BAD_ARGUMENTS);
}

function flags() {
  try {
    return parseArgs({ options: { count: { type: 'string' }, seed: { type: 'string' } } });
  } catch (error) {
    return refuse(error instanceof Error ? error.message : String(error));
  }
}

const { count = '20000', seed = '1' } = flags().values;
if (!/^\d{1,15}$/.test(count) || !/^\d{1,15}$/.test(seed)) refuse('--seed and --count must be whole numbers');

const counts = { valid: 0, invalid: 0, unknown: 0, refused: 0, wrong: 0 };
for (let next = Number(seed); next < Number(seed) + Number(count); next++) {
  const { verdict, problem } = await trial(next, next % 2 === 0);
  counts[verdict]++;
  if (problem !== undefined && ++counts.wrong <= MOST_SHOWN) console.log(problem);
}
console.log(
  Object.entries(counts)
    .map(([name, files]) => `${files} ${name}`)
    .join(', '),
);
process.exitCode = counts.wrong === 0 ? 0 : 1;

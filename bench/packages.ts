/**
 * `npm run bench packages [-- --only PATTERN --seed N]`: tests small services that use published packages, as real
 * processes and in the simulation. It exits with 1 if the two give opposite verdicts, and otherwise with 2 if real
 * processes do not pass a correct service or fail a faulty one, because such a row compares nothing.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { orRefuse, refuse } from './field/arguments.ts';
import { release } from './field/bugs.ts';
import { CACHE, install } from './field/install.ts';
import { ROOT } from './mutants/mutant.ts';
import { ROWS } from './packages/rows.ts';
import { type Outcomes, outcomesOf, TARGET } from './packages/verdicts.ts';

const EXPECTED = { correct: 'valid', faulty: 'invalid' };
const SHORT = '--time-limit 4 --recovery 5';

const { values } = parseArgs({
  options: { only: { type: 'string', default: '' }, seed: { type: 'string', default: '1' } },
});
if (!/^\d+$/.test(values.seed)) refuse(`--seed must be a whole number, not ${values.seed}.`);
const only = orRefuse(() => new RegExp(values.only));
const rows = ROWS.filter(({ name }) => only.test(name));
if (rows.length === 0) refuse(`No package matches. Available: ${ROWS.map(({ name }) => name).join(', ')}.`);

const folder = join(ROOT, 'bench/packages/services');
const { dependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
const affected = release.parse({});
const installed = await install(
  { name: 'packages', folder, dependencies, installScripts: [], target: TARGET, env: 'sim', affected },
  'affected',
  CACHE,
);
const place = { ...installed, store: join(installed.project, 'store') };
rmSync(place.store, { recursive: true, force: true });
process.env.HARNESS_IS_BUILT = '1';

console.log('| package | service | real processes | simulation | as an unchanged server |');
console.log('| --- | --- | --- | --- | --- |');
for (const { name, nodes, flags } of rows) {
  for (const [variant, expected] of Object.entries(EXPECTED)) {
    const words = `--package ${name} --variant ${variant} --nodes ${nodes} ${flags} ${SHORT} --seed ${values.seed}`;
    const outcomes = await outcomesOf(words.split(' '), place);
    const { real, simulated, unchanged } = outcomes;
    const cells = [`${name} ${dependencies[name]}`, variant, real.verdict, simulated.verdict, unchanged?.verdict ?? ''];
    console.log(`| ${cells.join(' | ')} |`);
    for (const [way, { verdict, because }] of Object.entries(outcomes)) {
      if (verdict !== expected) console.error(`  ${way}: ${because || verdict}`);
    }
    if (areOpposite(outcomes)) process.exitCode = 1;
    else if (real.verdict !== expected) process.exitCode ??= 2;
  }
}

function areOpposite({ real, simulated, unchanged = simulated }: Outcomes): boolean {
  const verdicts = [real.verdict, unchanged.verdict];
  return verdicts.includes('valid') && verdicts.includes('invalid');
}

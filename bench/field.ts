/**
 * `npm run bench field [-- NAME...]`: runs the default campaign on released software with a published bug, and on its
 * repaired version. A name chooses a bug, or all bugs of a folder. The results of earlier calls stay in the table.
 * examples/field/README.md has the options.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { shellWord } from '../harness/core/wording.ts';
import { type Bug, readBugs, type Side, sidesOf } from './field/bugs.ts';
import { explain, flagsOf, isPublished, type Place, search } from './field/campaign.ts';
import { CACHE, install } from './field/install.ts';
import { type Result, type Results, tablesOf } from './field/table.ts';

const BAD_ARGUMENTS = 254;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string', default: '5' },
    'repaired-minutes': { type: 'string' },
    seed: { type: 'string', default: '1' },
    cache: { type: 'string', default: CACHE },
    results: { type: 'string' },
    missing: { type: 'boolean', default: false },
    'skip-explanation': { type: 'boolean', default: false },
    'skip-repaired': { type: 'boolean', default: false },
    install: { type: 'boolean', default: false },
    table: { type: 'boolean', default: false },
  },
});
const [minutes, seed] = [Number(values.minutes), Number(values.seed)];
const repairedMinutes = Number(values['repaired-minutes'] ?? 2 * minutes);
const cache = resolve(values.cache);
const resultsFile = values.results ?? join(cache, 'results.json');
const bugs = readBugs(fileURLToPath(new URL('../../examples/field', import.meta.url)));
const namesOf = ({ name, folder }: Bug): string[] => [name, basename(folder)];

const unknown = positionals.find((name) => !bugs.flatMap(namesOf).includes(name));
if (unknown !== undefined) refuse(`Unknown bug ${unknown}. Available: ${bugs.map(({ name }) => name).join(', ')}.`);
if (!(minutes > 0)) refuse(`--minutes must be a number above 0, not ${values.minutes}.`);
if (!(repairedMinutes > 0)) refuse(`--repaired-minutes must be a number above 0, not ${values['repaired-minutes']}.`);
if (!Number.isInteger(seed) || seed < 0) refuse(`--seed must be a whole number, not ${values.seed}.`);

mkdirSync(cache, { recursive: true });
const chosen = bugs.filter((bug) => positionals.length === 0 || namesOf(bug).some((n) => positionals.includes(n)));
for (const bug of values.table ? [] : chosen) {
  await (values.install ? printCommands(bug) : measure(bug));
}
if (!values.install) console.log(tablesOf(bugs, readResults()));

/** Saves the row after each side, so that `--missing` can go on there. */
async function measure(bug: Bug): Promise<void> {
  const shorter = repairedMinutes < 2 * minutes ? ` --repaired-minutes ${repairedMinutes}` : '';
  const measured = `${new Date().toISOString().slice(0, 10)} with --seed ${seed} --minutes ${minutes}${shorter}`;
  const stored = values.missing ? readResults()[bug.name] : undefined;
  const result = stored?.affected ? stored : { measured, ...(await measureAffected(bug)) };
  save(bug, result);
  const { affected } = result;
  if (affected === undefined || result.repaired || bug.repaired === undefined || values['skip-repaired']) return;
  const place = await placeOf(bug, 'repaired');
  if (typeof place === 'string') return save(bug, { ...result, notInstalled: place });
  console.error(`${bug.name}: testing the repaired version`);
  // The same seed draws the same plans, so the number of runs includes the plan that showed the bug.
  const runs = isPublished(bug, affected.finding) ? affected.runs : 0;
  const enough = { seconds: Math.min(2 * affected.seconds, 60 * repairedMinutes), runs };
  const repaired = await search(flagsOf(bug, 'repaired'), place, { bug, seed, minutes: 2 * minutes, enough });
  const { notInstalled: _, ...installed } = result;
  save(bug, { ...installed, repaired });
}

async function measureAffected(bug: Bug): Promise<Omit<Result, 'measured'>> {
  const place = await placeOf(bug, 'affected');
  if (typeof place === 'string') return { notInstalled: place };
  console.error(`${bug.name}: testing the affected version`);
  const affected = await search(flagsOf(bug, 'affected'), place, { bug, seed, minutes });
  const { finding } = affected;
  return {
    affected,
    explained: finding && !values['skip-explanation'] ? await explain(finding, place) : 'not measured',
  };
}

async function printCommands(bug: Bug): Promise<void> {
  const harness = shellWord(fileURLToPath(new URL('../../bin/harness.js', import.meta.url)));
  for (const side of sidesOf(bug)) {
    const place = await placeOf(bug, side);
    if (typeof place === 'string') return console.log(`# ${bug.name}: ${place}`);
    const { project, programs } = place;
    const path = programs.length === 0 ? '' : `PATH=${shellWord(programs.join(delimiter))}${delimiter}$PATH `;
    const flags = flagsOf(bug, side).map(shellWord).join(' ');
    console.log(`# ${bug.name}, ${side}\ncd ${shellWord(project)} && ${path}node ${harness} campaign ${flags}`);
  }
}

/** Installs one side, or returns why that is not possible. */
async function placeOf(bug: Bug, side: Side): Promise<Place | string> {
  console.error(`${bug.name}: installing the ${side} version`);
  try {
    return { ...(await install(bug, side, cache)), store: join(cache, 'stores', bug.name, `${side}-${seed}`) };
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/** Another call may have stored other rows meanwhile. */
function save({ name }: Bug, result: Result): void {
  writeFileSync(resultsFile, `${JSON.stringify({ ...readResults(), [name]: result }, null, 2)}\n`);
}

function readResults(): Results {
  return existsSync(resultsFile) ? (JSON.parse(readFileSync(resultsFile, 'utf8')) as Results) : {};
}

function refuse(problem: string): never {
  console.error(problem);
  process.exit(BAD_ARGUMENTS);
}

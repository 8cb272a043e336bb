/**
 * `npm run bench field [-- NAME...]`: runs the default campaign on released software with a published bug, and on its
 * repaired version. A name chooses a bug, or all bugs of a folder. It stores each row in field/results.json, and writes
 * the tables of examples/field/README.md, which also has the options.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { count } from '../harness/core/wording.ts';
import { refuse } from './field/arguments.ts';
import { type Bug, readBugs, type Side, sidesOf } from './field/bugs.ts';
import { campaignLine, explain, flagsOf, type Place, type Search, search } from './field/campaign.ts';
import { CACHE, install } from './field/install.ts';
import { harnessVersion, type Measured, type Result, readResults, saveResult } from './field/results.ts';
import { failoversOf, notesOf, tableOf, withTables } from './field/table.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string', default: '5' },
    'repaired-minutes': { type: 'string' },
    seed: { type: 'string', default: '1' },
    cache: { type: 'string', default: CACHE },
    results: { type: 'string' },
    suite: { type: 'string' },
    checkout: { type: 'string' },
    'only-repaired': { type: 'boolean', default: false },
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
const root = fileURLToPath(new URL('../..', import.meta.url));
const resultsFile = values.results ?? join(root, 'bench/field/results.json');
const page = join(root, 'examples/field/README.md');
const bugs = readBugs(resolve(values.suite ?? join(root, 'examples/field')));
const checkout = resolve(values.checkout ?? root);
const harness = join(checkout, 'bin/harness.js');
const stores = join(cache, values.checkout === undefined ? 'stores' : `stores-${basename(checkout)}`);
const version = await harnessVersion(checkout);
const namesOf = ({ name, folder }: Bug): string[] => [name, basename(folder)];

const unknown = positionals.find((name) => !bugs.flatMap(namesOf).includes(name));
if (unknown !== undefined) refuse(`Unknown bug ${unknown}. Available: ${bugs.map(({ name }) => name).join(', ')}.`);
if (!(minutes > 0)) refuse(`--minutes must be a number above 0, not ${values.minutes}.`);
if (!(repairedMinutes > 0)) refuse(`--repaired-minutes must be a number above 0, not ${values['repaired-minutes']}.`);
if (!Number.isInteger(seed) || seed < 0) refuse(`--seed must be a whole number, not ${values.seed}.`);
if (!existsSync(harness)) refuse(`--checkout must be a built checkout, but there is no ${harness}.`);
if (((values.checkout ?? values.suite) !== undefined || values['only-repaired']) && values.results === undefined) {
  refuse(
    '--checkout, --suite and --only-repaired need --results FILE, because their figures do not belong on the page.',
  );
}

mkdirSync(cache, { recursive: true });
const chosen = bugs.filter((bug) => positionals.length === 0 || namesOf(bug).some((n) => positionals.includes(n)));
for (const bug of values.table ? [] : chosen) {
  if (values.install) await printCommands(bug);
  else await (values['only-repaired'] ? measureRepaired(bug) : measure(bug));
}
if (!values.install) {
  writePage();
  const results = readResults(resultsFile);
  const notes = chosen.flatMap((bug) => [...notesOf(bug, results[bug.name]), ...failoversOf(bug, results[bug.name])]);
  console.log([tableOf(chosen, results), ...notes].join('\n'));
}

/** Saves the row after each side, so that `--missing` can go on there. */
async function measure(bug: Bug): Promise<void> {
  const stored = readResults(resultsFile)[bug.name];
  const isDone = values.missing && stored?.affected?.conditions.harness === version;
  const result = isDone ? stored : await measureAffected(bug);
  const { affected } = result;
  if (affected === undefined && stored?.affected) {
    process.exitCode = 1;
    return console.error(`${bug.name} keeps its earlier result, because it was not installed: ${result.notInstalled}`);
  }
  save(bug, result);
  if (affected === undefined || result.repaired || bug.repaired === undefined || values['skip-repaired']) return;
  const place = await placeOf(bug, 'repaired');
  if (typeof place === 'string') return save(bug, { ...result, notInstalled: place });
  console.error(`${bug.name}: testing the repaired version`);
  const { seconds, runs, finding } = affected;
  // The same seed draws the same plans, so the number of runs includes the plan that showed the bug.
  const enough = { seconds: Math.min(2 * seconds, 60 * repairedMinutes), runs: finding?.published ? runs : 0 };
  const repaired = await search(flagsOf(bug, 'repaired'), place, { bug, seed, minutes: 2 * minutes, enough });
  const { notInstalled: _, ...installed } = result;
  save(bug, { ...installed, repaired: withConditions(repaired) });
}

/** A whole campaign, so that two builds get the same time. */
async function measureRepaired(bug: Bug): Promise<void> {
  const place = await placeOf(bug, 'repaired');
  if (typeof place === 'string') return save(bug, { notInstalled: place });
  const repaired = withConditions(await search(flagsOf(bug, 'repaired'), place, { bug, seed, minutes }));
  save(bug, { ...readResults(resultsFile)[bug.name], repaired });
}

async function measureAffected(bug: Bug): Promise<Result> {
  const place = await placeOf(bug, 'affected');
  if (typeof place === 'string') return { notInstalled: place };
  console.error(`${bug.name}: testing the affected version`);
  const affected = withConditions(await search(flagsOf(bug, 'affected'), place, { bug, seed, minutes }));
  const { finding } = affected;
  return {
    affected,
    explained: finding && !values['skip-explanation'] ? await explain(finding, place) : 'not measured',
  };
}

function withConditions(found: Search): Measured {
  const shorter = repairedMinutes < 2 * minutes ? ` --repaired-minutes ${repairedMinutes}` : '';
  const conditions = {
    day: new Date().toISOString().slice(0, 10),
    harness: version,
    options: `--seed ${seed} --minutes ${minutes}${shorter}`,
    machine: count(availableParallelism(), 'cores'),
  };
  return { ...found, conditions, load: Math.round(loadavg()[0] ?? 0) };
}

async function printCommands(bug: Bug): Promise<void> {
  for (const side of sidesOf(bug)) {
    const place = await placeOf(bug, side);
    if (typeof place === 'string') return console.log(`# ${bug.name}: ${place}`);
    console.log(`# ${bug.name}, ${side}\n${campaignLine(flagsOf(bug, side), place)}`);
  }
}

/** Installs one side, or returns why that is not possible. */
async function placeOf(bug: Bug, side: Side): Promise<Place | string> {
  console.error(`${bug.name}: installing the ${side} version`);
  try {
    return { ...(await install(bug, side, cache)), harness, store: join(stores, bug.name, `${side}-${seed}`) };
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

function save({ name }: Bug, result: Result): void {
  saveResult(resultsFile, name, result);
  writePage();
}

function writePage(): void {
  if (values.results !== undefined) return;
  writeFileSync(page, withTables(readFileSync(page, 'utf8'), bugs, readResults(resultsFile)));
}

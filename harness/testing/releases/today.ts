/**
 * Collects the public surface of this checkout from what implements it: the compiler's view of the exports, the tables
 * of commands and routes, the schema of target files, and what the built commands print with --json.
 */

import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { requestSchema } from '../../campaign/plan-file.ts';
import type { Command } from '../../cli/command.ts';
import { EXIT, INTERRUPTED } from '../../cli/io.ts';
import { commands } from '../../cli/main.ts';
import { definitionSchema } from '../../definitions/fields/schema.ts';
import { maelstromSchema } from '../../definitions/maelstrom/maelstrom-file.ts';
import { nemeses, shapesOf, type Target, targets } from '../../index.ts';
import { workloads as builtInWorkloads } from '../../workloads/index.ts';
import { root } from '../built.ts';
import { serverOf } from '../serve/serve.ts';
import { addFields, addType, jsonSchemaOf } from './fields.ts';
import { printedBy } from './releases.ts';
import { Item } from './surface.ts';
import { addExports } from './types.ts';

/** `folder` is empty, and gets the runs of the commands. */
export async function surfaceOfToday(folder: string): Promise<Item> {
  const surface = declaredSurface();
  for (const { method, path } of serverOf(folder).app.routes) {
    if (!path.endsWith('*')) surface.at('routes').at(`${method} ${path}`);
  }
  // `init` needs a project that has the package.
  writeFileSync(join(folder, 'package.json'), '{}');
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(root, join(folder, 'node_modules/consistency-harness'));
  for (const [name, line] of JSON_COMMANDS) {
    const printed = await printedBy(line, folder);
    if ('error' in printed && name !== 'error') throw new Error(`harness ${line} failed: ${printed.error}`);
    addJson(surface.at('--json').at(name), printed);
  }
  return surface;
}

/** The part of the surface that is known without running a command. */
export function declaredSurface(): Item {
  const surface = new Item();
  addPackage(surface);
  for (const command of commands) addCommand(surface.at('commands'), command);
  addBuiltIns(surface);
  for (const code of Object.values({ ...EXIT, ...INTERRUPTED })) surface.at('exit codes').at(String(code));
  addFields(surface.at('target files'), jsonSchemaOf(definitionSchema));
  addFields(surface.at('target files with protocol'), jsonSchemaOf(maelstromSchema));
  addFields(surface.at('campaign files'), jsonSchemaOf(requestSchema));
  return surface;
}

/** The types in serve/api.ts that requests and answers have. */
const BODIES = [
  'CampaignCourse',
  'CampaignTrends',
  'Comparison',
  'ErrorBody',
  'Job',
  'JobRequest',
  'RunDetails',
  'RunPage',
  'ServerEvents',
  'StartOptions',
];

function addPackage(surface: Item): void {
  const { bin, exports } = JSON.parse(readFileSync(`${root}package.json`, 'utf8'));
  for (const name of Object.keys(bin)) surface.at('package').at(`bin ${name}`);
  for (const path of Object.keys(exports)) surface.at('package').at(`entry ${path}`);
  addExports(root, [
    { file: 'harness/index.ts', item: surface.at('library') },
    { file: 'checkers/index.ts', item: surface.at('library/checkers') },
    { file: 'checkers/browser.ts', item: surface.at('library/checkers in browsers') },
    { file: 'histories/index.ts', item: surface.at('library/histories') },
    { file: 'harness/serve/api.ts', item: surface.at('route bodies'), names: BODIES },
    // By its type, because what `doctor` prints depends on the machine.
    { file: 'harness/cli/diagnosis.ts', item: surface.at('--json').at('doctor'), names: ['Diagnosis'] },
  ]);
}

function addCommand(parent: Item, { name, flags, positional, subcommands = [] }: Command): void {
  const command = parent.at(name);
  if (positional !== undefined) command.at('(argument)');
  for (const [flag, { isSwitch }] of Object.entries(flags)) {
    command.at(`--${flag}`).type = isSwitch ? 'boolean' : 'string';
  }
  for (const subcommand of subcommands) addCommand(parent, subcommand);
}

/** The names that flags and fields take. */
function addBuiltIns(surface: Item): void {
  for (const name of Object.keys(builtInWorkloads)) surface.at('target files').at('workloads').at('[]').at(`"${name}"`);
  for (const { name, workloads, bugs, settings } of Object.values<Target>(targets)) {
    const target = surface.at('--target').at(name);
    for (const one of workloads) target.at('--workload').at(typeof one === 'string' ? one : one.name);
    for (const bug of bugs) target.at('--bug').at(bug.name);
    for (const [flag, setting] of Object.entries(settings)) {
      const item = target.at(`--${flag}`);
      if (setting.kind === 'choice') for (const value of setting.values) item.at(value);
    }
  }
  for (const name of Object.keys(nemeses)) {
    for (const shape of shapesOf(name)) surface.at('--nemesis').at(name).at(shape);
  }
}

const FAILING =
  '--target quorum --workload rw-register --consistency eventual --key-count 1 --rate 300 --nemesis partition --nemesis-interval 0.5 --seed 1';

const ECHO = 'node_modules/consistency-harness/examples/maelstrom/echo.mjs';

/** In this order, because commands read what earlier ones have stored. */
const JSON_COMMANDS: readonly (readonly [name: string, line: string])[] = [
  ['error', 'test --nodes none'],
  ['test', 'test --seed 1 --time-limit 4 --nemesis partition --nemesis-interval 1'],
  ['check', 'check latest'],
  ['debug', 'debug latest --at 1 --port PORT'],
  ['test --test-count', `test ${FAILING} --time-limit 2 --test-count 2`],
  ['test', `test ${FAILING} --time-limit 2`],
  ['check', 'check latest'],
  ['check FILE', 'check store/latest/history.jsonl'],
  ['shrink', 'shrink latest'],
  ['inspect', 'inspect latest'],
  ['inspect', 'inspect latest --node n1'],
  ['export', 'export latest --out run.edn'],
  ['report', 'report latest'],
  ['accept', 'accept store/latest/reproduction.json --reason known --regressions known'],
  ['replay FILE', 'replay store/latest/reproduction.json'],
  ['replay FOLDER', 'replay known --no-shrink'],
  ['replay', 'replay raft-register'],
  ['diff', 'diff raft-register quorum-rw-register'],
  ['serve', 'serve --port 0'],
  ['list', 'list'],
  ['compare', 'compare raft multi-paxos --seed 1 --time-limit 1'],
  ['campaign', 'campaign --target raft --runs 13 --seed 2 --time-limit 2 --jobs 1'],
  ['campaign merge', 'campaign merge store'],
  // The names of the ways are keys, and an interval brings the ways without the adversary.
  [
    'campaign',
    'campaign --target raft --runs 22 --seed 1 --time-limit 2 --nemesis-interval 0.5 --jobs 1 --store timed',
  ],
  ['campaign merge', 'campaign merge timed --store timed'],
  ['trends', 'trends'],
  ['maelstrom test', `maelstrom test -w echo --bin ${ECHO} --node-count 1 --time-limit 1 --seed 1`],
  ['bugs', 'bugs raft --bug log-not-synced --seed 1 --jobs 1'],
  ['verdicts', 'verdicts raft --claim survives-pauses --seeds 1 --jobs 1'],
  ['clean', 'clean --runs --max-size 1KB --dry-run'],
  ['init', 'init'],
];

/** Objects whose keys are data, such as the names of nodes or situations, and not fields. */
const MAPS = new Set(['situations', 'ops', 'settings']);

function addJson(item: Item, value: unknown, isMap = false): void {
  if (value === null) return;
  if (typeof value !== 'object') addType(item, typeof value);
  else if (Array.isArray(value) || isMap) for (const one of Object.values(value)) addJson(item.at('[]'), one);
  else for (const [name, field] of Object.entries(value)) addJson(item.at(name), field, MAPS.has(name));
}

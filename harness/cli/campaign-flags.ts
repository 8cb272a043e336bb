/** The flags of `harness campaign`. Builds the campaign from these flags or from a campaign file. */

import { dirname, relative, resolve } from 'node:path';
import { readInputText } from '../../histories/runs/input-file.ts';
import { CAMPAIGN_VERSION, type Campaign, type Shard } from '../campaign/campaign.ts';
import { entriesOf, withAllMinutes } from '../campaign/draws/index.ts';
import { AMOUNTS, type Amounts, type Entry, hasSimulatedRuns } from '../campaign/entry.ts';
import { refuseSharedSetup } from '../campaign/existing.ts';
import type { CampaignRequest, EntryRequest } from '../campaign/plan-file.ts';
import { UserError } from '../core/errors.ts';
import { CAMPAIGN_ROWS, type Field } from '../core/options.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { loadTargetFile } from '../definitions/loading/loaded.ts';
import { isTargetFile } from '../definitions/loading/target-files.ts';
import { isBuiltIn, targetNamed, targets } from '../definitions/names.ts';
import { environments } from '../environments/index.ts';
import { readOptions } from '../environments/options.ts';
import { workloads } from '../workloads/index.ts';
import { OUTCOME_FLAGS } from './campaign-outcome.ts';
import { CONFIG_FLAGS, type Flag, type Flags, type Input, OUTPUT_FLAGS, STORE_FLAG } from './command.ts';
import type { Values } from './config.ts';
import { environmentFlags, environmentOptionsFrom, flagOfRow, pathFrom, runOptionsFrom } from './option-flags.ts';
import { namedSettings } from './plan-flags.ts';
import { defaultSeed, JOBS_FLAG } from './shared-flags.ts';

const of = (group: string, describe: string, more: Partial<Flag> = {}): Flag => {
  return { group, describe, isConfigurable: false, ...more };
};

const WHAT = 'What to vary, without a campaign file:';
/** What the profiles choose from, taken together. */
const DRAWN: { readonly [field in keyof Amounts]: string } = {
  nodes: 'mostly 3 and 5',
  clients: '2..60',
  rate: '3..1000',
  timeLimitSeconds: '1..60, mostly short',
  nemesisIntervalSeconds: '0.05..10',
  keyCount: '1..100, mostly few',
  opsPerKey: '3..400',
  opTimeoutSeconds: '0.1..5',
};

/** The profiles draw these unless the user sets them. */
const VARIED: readonly Field[] = ['failoverSeconds', 'readBack'];

/**
 * Together these flags describe one entry of a campaign. They cannot be combined with a campaign file, which lists its
 * entries.
 */
const ENTRY_FLAGS = {
  target: of(WHAT, 'Targets to test, such as raft,locks or ./my-target.ts', {
    fallback: 'all targets that run in the simulation',
    values: () => Object.keys(targets),
  }),
  workload: of(WHAT, 'Workloads to choose from', {
    fallback: 'all of the target',
    values: () => Object.keys(workloads),
  }),
  setting: of(WHAT, 'A setting of the target, such as consistency=strong; repeat it for more settings or values', {
    fallback: 'the variants of the target',
  }),
  env: of(WHAT, 'Environments to run in, such as sim,local', {
    fallback: 'sim, or local for programs other than Node.js',
    values: () => Object.keys(environments),
  }),
  ...environmentFlags({ group: WHAT, isConfigurable: false }),
  nemesis: of(WHAT, 'Nemeses to choose from, such as partition,kill:primaries', {
    fallback:
      'all; in the simulation also crash, slow and late, and for a protocol mostly adversary; on real clusters also trials, compound and crash; on an existing cluster none',
  }),
  bug: of(WHAT, 'Bugs to plant, one in each run; random chooses any bug of the target', { fallback: 'none' }),
  ...Object.fromEntries([
    ...AMOUNTS.map(
      ({ field, flag, describe }) =>
        [flag, of(WHAT, `${describe}: a number, a list (3,5) or a range (3..7)`, { fallback: DRAWN[field] })] as const,
    ),
    ...CAMPAIGN_ROWS.map(
      (row) =>
        [
          row.flag,
          {
            ...flagOfRow(row),
            ...(VARIED.includes(row.field) && { fallback: 'drawn' }),
            group: 'The same in all runs, without a campaign file:',
            isConfigurable: false,
          },
        ] as const,
    ),
  ]),
  'real-runs': of(WHAT, 'Runs of each target outside the simulation (any --env but sim)', {
    fallback: 'as many as fit into --minutes, or 3',
  }),
} as const satisfies Flags;

export const CAMPAIGN_FLAGS = {
  minutes: of('How much:', 'Stop after this many minutes', { fallback: 'no time limit' }),
  runs: of('How much:', 'Stop after this many simulated runs, in all shards together', { fallback: 'no limit' }),
  shard: of(
    'How much:',
    'Do only this part of the runs, such as 1/4 on the first of four machines; all need the same --seed',
    { fallback: '1/1' },
  ),
  seed: of('How much:', 'Seed that determines the plans of all runs', {
    fallback: 'a new one, stored with the campaign',
  }),
  name: of('How much:', 'Name of the campaign and of its folder in the store', { fallback: 'the time' }),
  resume: of('How much:', 'Continue the interrupted or killed campaign in this folder'),
  'plant-random': of(WHAT, 'Plant a bug in each run, to test whether the checkers find all of them', {
    isSwitch: true,
  }),
  ...ENTRY_FLAGS,
} as const satisfies Flags;

/** The flags of the command that do not belong to the definition of a campaign. */
export const SESSION_FLAGS = { ...OUTCOME_FLAGS, ...JOBS_FLAG, ...CONFIG_FLAGS, ...STORE_FLAG, ...OUTPUT_FLAGS };

const MAX_MINUTES = 525_600;

export async function campaignFrom({ positional, values }: Input, cwd: string, name: string): Promise<Campaign> {
  const { request, entries } =
    positional === undefined ? await fromFlags(values, cwd) : await fromFile(positional, values, cwd);
  const minutes = values.number('minutes') ?? request.minutes ?? null;
  if (minutes !== null && !(minutes > 0 && minutes <= MAX_MINUTES)) {
    throw new UserError(`--minutes must be a number above 0, at most ${MAX_MINUTES} (a year), got ${minutes}`);
  }
  const runs = values.wholeNumber('runs', { low: 1 }) ?? request.runs ?? null;
  // Runs outside the simulation have their own limit, --real-runs.
  if (minutes === null && runs === null && hasSimulatedRuns(entries)) {
    throw new UserError('a campaign needs a limit: add --minutes or --runs, or set one of them in the campaign file');
  }
  const seed = values.wholeNumber('seed', { low: 0 }) ?? request.seed;
  const shard = shardOf(values.text('shard'));
  if (seed === undefined && shard.of > 1) {
    throw new UserError(`--shard ${shard.index}/${shard.of} needs --seed: the same number for all shards`);
  }
  refuseSharedSetup(entries, shard);
  return {
    version: CAMPAIGN_VERSION,
    name: nameOf(values) ?? request.name ?? name,
    seed: seed ?? defaultSeed(),
    entries,
    minutes,
    runs,
    shard,
  };
}

/** Parses `2/4`, the second of four shards. */
function shardOf(text = '1/1'): Shard {
  const [, index, count] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (index === undefined || count === undefined)
    throw new UserError(`--shard must be a part such as 1/4, got ${text}`);
  if (count >= 1 && index >= 1 && index <= count) return { index, of: count };
  throw new UserError(`--shard ${text} does not exist: choose one from 1/${count} to ${count}/${count}`);
}

function nameOf(values: Values): string | undefined {
  const name = values.text('name');
  if (name === undefined || /^[\w.-]+$/.test(name)) return name;
  throw new UserError(`--name may contain only letters, digits, dots, dashes and underscores, got ${name}`);
}

interface Source {
  readonly request: Pick<CampaignRequest, 'name' | 'seed' | 'minutes' | 'runs'>;
  readonly entries: Campaign['entries'];
}

async function fromFlags(values: Values, cwd: string): Promise<Source> {
  const list = (flag: string): { [flag: string]: string[] } => {
    const words = values.commaList(flag);
    return words.length === 0 ? {} : { [flag]: [...words] };
  };
  const runs = values.wholeNumber('real-runs', { low: 1 });
  const entry: EntryRequest = {
    ...list('target'),
    ...list('workload'),
    options: environmentOptionsFrom(values),
    values: runOptionsFrom(values, CAMPAIGN_ROWS),
    ...list('env'),
    ...list('nemesis'),
    ...list('bug'),
    ...Object.fromEntries(
      AMOUNTS.flatMap(({ flag }) => (values.text(flag) === undefined ? [] : [[flag, values.text(flag)]])),
    ),
    ...(runs === undefined ? {} : { runs }),
  };
  const loaded = await withTargetFiles(entry, cwd, cwd);
  const entries = entriesOf(withPlantedBugs({ ...loaded, ...settingsIn(values, loaded) }, values), () => '');
  return { request: {}, entries: values.number('minutes') === undefined ? entries : withAllMinutes(entries, entry) };
}

/**
 * Reads each `--name value` and `--setting name=value`. A value is text here, until `entriesOf` knows the kind of its
 * setting.
 */
function settingsIn(values: Values, { target = [] }: EntryRequest): Pick<EntryRequest, 'settings'> {
  const settings = new Map<string, string[]>();
  const named = target.filter((name) => isTargetFile(name) || isBuiltIn(name));
  for (const name of named.flatMap((one) => Object.keys(targetNamed(one).settings))) {
    const isSetting = !(name in CAMPAIGN_FLAGS || name in SESSION_FLAGS);
    if (isSetting && values.ofSettings.has(name)) settings.set(name, [...values.ofSettings.list(name)]);
  }
  for (const [name, texts] of namedSettings(values)) settings.set(name, [...(settings.get(name) ?? []), ...texts]);
  return settings.size === 0 ? {} : { settings: Object.fromEntries(settings) };
}

async function fromFile(file: string, values: Values, cwd: string): Promise<Source> {
  const extra = Object.keys(ENTRY_FLAGS).find((flag) => values.has(flag));
  if (extra !== undefined) throw new UserError(`--${extra} cannot be combined with ${file}: set it in the file`);
  const { parsePlanFile } = await import('../campaign/plan-file.ts');
  const text = await readInputText({ file, path: resolve(cwd, file), kind: 'campaign file' });
  const { request, locationOf } = parsePlanFile(file, text);
  const hasMinutes = (values.number('minutes') ?? request.minutes) !== undefined;
  const entries: Entry[] = [];
  for (const [i, entry] of request.entries.entries()) {
    const folder = dirname(resolve(cwd, file));
    const loaded = await withTargetFiles(entry, folder, cwd);
    const options = readOptions(({ kind }, name) => {
      const value = entry.options?.[name];
      return kind === 'file' && typeof value === 'string' ? pathFrom(folder, value, cwd) : value;
    });
    const made = entriesOf(withPlantedBugs({ ...loaded, options }, values), locationOf(i)).map((one) =>
      withProgramFrom(folder, one),
    );
    entries.push(...(hasMinutes ? withAllMinutes(made, entry) : made));
  }
  return { request, entries };
}

/**
 * Loads the target files of an entry. Their paths are relative to `folder`, the folder of the campaign file; the result
 * names them relative to `cwd`.
 */
async function withTargetFiles(entry: EntryRequest, folder: string, cwd: string): Promise<EntryRequest> {
  if (entry.target === undefined) return entry;
  const target: string[] = [];
  for (const name of entry.target) {
    if (!isTargetFile(name)) target.push(name);
    else {
      const file = folder === cwd ? name : relative(cwd, resolve(folder, name));
      await loadTargetFile(file, cwd);
      target.push(file);
    }
  }
  return { ...entry, target };
}

/** In other environments, `upgrade-to` is an image, or a path on another machine. */
function withProgramFrom(folder: string, entry: Entry): Entry {
  const { env, values } = entry;
  if (!kindOfRun({ env }).hasLocalProcesses || !values?.upgradeTo?.includes('/')) return entry;
  return { ...entry, values: { ...values, upgradeTo: resolve(folder, values.upgradeTo) } };
}

function withPlantedBugs(entry: EntryRequest, values: Values): EntryRequest {
  return values.isOn('plant-random') ? { ...entry, bug: ['random'] } : entry;
}

/**
 * `harness bugs`: runs a target with each of its planted bugs, seed after seed, until a checker finds the bug. This
 * tests the checkers: a bug that is never found shows a gap.
 */

import type { Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { unknownName } from '../../core/input.ts';
import type { Json } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { duration, number, seconds } from '../../core/wording.ts';
import { findTarget } from '../../definitions/loading/loaded.ts';
import { environmentNamed, lookupName, targets } from '../../definitions/names.ts';
import { ANY_FABRIC } from '../../environments/environment.ts';
import { environments } from '../../environments/index.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { bugOf, fabricOf } from '../../plan/plan-of.ts';
import { falseAlarms } from '../../report/campaign/blind.ts';
import { type Canvas, type Column, commandLine, fittingTable, paragraph } from '../../report/layout.ts';
import { validityOfAll } from '../../runner/verdict/completion.ts';
import { type HuntedBug, type HuntTarget, huntBugs } from '../../search/hunt.ts';
import { runPool } from '../../search/run-pool.ts';
import {
  CONFIG_FLAGS,
  type Command,
  exitCodeOf,
  type Flag,
  type Input,
  OUTPUT_FLAGS,
  type Session,
} from '../command.ts';
import { prepareFabric } from '../fabric.ts';
import { fabricNames } from '../plan-flags.ts';
import { Progress } from '../progress.ts';
import { JOBS_FLAG, jobsOf } from '../shared-flags.ts';

const MAX_RUNS = 200;
const MAX_REAL_RUNS = 5;
const FIRST_SEED = 1;
const BLIND_SECONDS = 60;

const ofBlind = (describe: string, more: Partial<Flag> = {}): Flag => {
  return { group: 'Blind search:', describe, isConfigurable: false, ...more };
};

const BLIND_FLAGS = {
  seconds: ofBlind('Processor time for each bug and seed', { fallback: BLIND_SECONDS }),
  seeds: ofBlind('Number of searches for each bug', { fallback: 1 }),
  half: ofBlind('Search for only one half of the bugs, chosen by a hash of their names: tuning or held-out', {
    values: () => ['tuning', 'held-out'],
  }),
  sample: ofBlind('Search for only this many bugs; the same number always chooses the same bugs'),
  results: ofBlind(
    'Append each result to this file, and skip the searches whose results it already has from the same build and target file',
  ),
};

export const bugs: Command = {
  name: 'bugs',
  summary: 'Test the checkers: run a target with its planted bugs, and show which checker finds each',
  positional: {
    name: 'target',
    describe: 'Built-in target, or your own target file; default: all built-in targets',
    values: () => Object.keys(targets),
  },
  flags: {
    bug: {
      group: 'Planted bugs:',
      describe: 'Search only for this bug; can be repeated',
      isConfigurable: false,
      values: () => Object.values(targets).flatMap((target) => target.bugs.map(({ name }) => name)),
    },
    env: {
      group: 'Planted bugs:',
      describe: 'Where the cluster runs; outside the simulation a run takes up to 90 seconds',
      fallback: DEFAULTS.env,
      isConfigurable: false,
      values: () => Object.keys(environments),
    },
    fabric: {
      group: 'Planted bugs:',
      describe: 'Network between real processes (--env local)',
      fallback: ANY_FABRIC,
      isConfigurable: false,
      values: fabricNames,
    },
    'max-runs': {
      group: 'Planted bugs:',
      describe: `Give up on a bug after this many runs; outside the simulation the default is ${MAX_REAL_RUNS}, and --blind has none`,
      fallback: MAX_RUNS,
    },
    seed: {
      group: 'Planted bugs:',
      describe: 'First seed; the others follow it. For a bug without hunt, the seed of its campaign',
      fallback: FIRST_SEED,
      isConfigurable: false,
    },
    blind: ofBlind('Search with the default campaign, which knows nothing of the bugs, and show the share found', {
      isSwitch: true,
    }),
    ...BLIND_FLAGS,
    ...JOBS_FLAG,
    ...CONFIG_FLAGS,
    ...OUTPUT_FLAGS,
  },
  examples: [
    ['raft', 'Search for all bugs planted in Raft'],
    ['raft --bug votes-twice', 'Search for one bug'],
    ['raft --bug answered-before-replication --env local', 'Search with real processes'],
    ['--blind --sample 10 --seconds 10', 'Measure how fast a campaign finds bugs that it does not know'],
  ],
  async run(input, session) {
    const planted = await plantedBugs(input, session);
    const { values } = input;
    if (values.isOn('blind')) return searchBlind(planted, input, session);
    const needsBlind = Object.keys(BLIND_FLAGS).find((flag) => values.list(flag).length > 0);
    if (needsBlind !== undefined) throw new UserError(`--${needsBlind} is for a blind search: add --blind`);
    const env = environmentNamed(values.text('env') ?? DEFAULTS.env);
    const prepared = await prepareFabric(fabricOf(env, values.text('fabric')).fabric);
    if ('code' in prepared) return prepared.code;
    const place = { env: env.name, fabric: prepared.fabric };
    const startedAt = performance.now();
    const hunted = await hunt(planted, { input, place }, session);
    const wallMs = performance.now() - startedAt;
    session.print(huntReport(hunted, { all: planted.length, wallMs }, session));
    const valid = validityOfAll(
      hunted.map(({ found }) => found),
      planted.length,
    );
    session.printJson({ valid, bugs: hunted, wallMs } as unknown as Json);
    return exitCodeOf(valid);
  },
};

async function searchBlind(planted: readonly HuntTarget[], { values }: Input, session: Session): Promise<number> {
  if (!kindOfRun({ env: values.text('env') ?? DEFAULTS.env }).hasVirtualTime || values.text('fabric') !== undefined) {
    throw new UserError('--blind measures processor time in the simulation: leave out --env and --fabric');
  }
  const { searchBugsBlind } = await import('../blind-bugs.ts');
  return searchBugsBlind(planted, { values, defaults: { seconds: BLIND_SECONDS, seed: FIRST_SEED } }, session);
}

async function plantedBugs({ positional, values }: Input, { io }: Session): Promise<readonly HuntTarget[]> {
  const all = positional === undefined ? Object.values<Target>(targets) : [await findTarget(positional, io.cwd)];
  const planted = all.flatMap((target) => target.bugs.map((bug) => ({ target: lookupName(target), bug })));
  if (planted.length === 0) throw new UserError(`target ${positional} has no planted bugs: add some in its field bugs`);
  const wanted = new Set(values.list('bug'));
  if (wanted.size === 0) return planted;
  const known = planted.map(({ bug }) => bug.name);
  for (const name of wanted) {
    if (positional !== undefined) bugOf(positional, name);
    else if (!known.includes(name)) throw unknownName('bug', name, known);
  }
  return planted.filter(({ bug }) => wanted.has(bug.name));
}

interface HuntOptions {
  readonly input: Input;
  readonly place: { readonly env: string; readonly fabric: string | undefined };
}

async function hunt(
  planted: readonly HuntTarget[],
  options: HuntOptions,
  session: Session,
): Promise<readonly HuntedBug[]> {
  const { values } = options.input;
  const usual = kindOfRun(options.place).hasVirtualTime ? MAX_RUNS : MAX_REAL_RUNS;
  const maxRuns = values.wholeNumber('max-runs', { low: 1 }) ?? usual;
  const seed = values.wholeNumber('seed', { low: 0, high: Number.MAX_SAFE_INTEGER - maxRuns }) ?? FIRST_SEED;
  const searched = kindOfRun(options.place).hasVirtualTime ? await withCampaigns(planted, seed) : planted;
  const pool = runPool(jobsOf(values));
  const progress = new Progress(session);
  try {
    const hunted = await huntBugs(searched, {
      ...options.place,
      seed,
      maxRuns,
      pool,
      signal: session.io.interrupted,
      onRun: ({ bug, run, over }) => progress.update(`${bug}, run ${run + 1}`, over, planted.length),
    });
    // After an interruption, leaves out bugs that did not get all their runs.
    const over = hunted.filter(({ found, runs }) => found || runs === maxRuns);
    return values.isConfigured ? over.map(withoutConfig) : over;
  } finally {
    progress.end();
    await pool.close();
  }
}

/** A bug without options of its own gets the runs of the default campaign. */
async function withCampaigns(planted: readonly HuntTarget[], seed: number): Promise<readonly HuntTarget[]> {
  if (planted.every(({ bug }) => bug.hunt !== undefined)) return planted;
  const { campaignPlans } = await import('../../campaign/blind/search.ts');
  return planted.map(({ target, bug }) =>
    bug.hunt === undefined ? { target, bug, draw: campaignPlans({ target, bug: bug.name, seed }) } : { target, bug },
  );
}

/** The runs ignore the configuration file, so the command line that repeats one has to ignore it too. */
function withoutConfig(bug: HuntedBug): HuntedBug {
  return {
    ...bug,
    replay: bug.replay === null ? null : `${bug.replay} --no-config`,
    ...(bug.failsWithoutBug !== undefined && { failsWithoutBug: `${bug.failsWithoutBug} --no-config` }),
  };
}

/** Formats the results: a table, then the command lines that reproduce the bugs. */
export function huntReport(
  hunted: readonly HuntedBug[],
  { all, wallMs }: { readonly all: number; readonly wallMs: number },
  canvas: Canvas,
): string {
  const found = hunted.filter((bug) => bug.found);
  const notHunted = all - hunted.length;
  const rest = notHunted > 0 ? `; interrupted before the other ${number(notHunted)}` : '';
  const bugs = hunted.length === 1 ? 'bug' : 'bugs';
  const totals = `${number(found.length)} of ${number(hunted.length)} planted ${bugs} found in ${duration(wallMs)}${rest}`;
  const { green, red, bold } = canvas.style;
  return [
    ...(hunted.length === 0 ? [] : [huntTable(hunted, canvas)]),
    ...(found.length === 0 ? [] : [replays(found, canvas)]),
    ...falseAlarms([{ falseAlarms: hunted.flatMap(({ failsWithoutBug }) => failsWithoutBug ?? []) }], canvas),
    paragraph(bold(found.length === all ? green(totals) : red(totals)), canvas.width),
  ].join('\n\n');
}

/** Columns that a narrow terminal leaves out, in this order. */
const DISPENSABLE = ['ops', 'virtual', 'wall', 'seed'];

function huntTable(hunted: readonly HuntedBug[], canvas: Canvas): string {
  const { green, red } = canvas.style;
  const columns: readonly Column<HuntedBug>[] = [
    ['bug', 'left', ({ name }) => name],
    ['found by', 'left', ({ found, checker }) => (found ? green(checker ?? 'a checker') : red('NOT FOUND'))],
    ['seed', 'right', ({ seed }) => (seed === null ? '-' : String(seed))],
    ['virtual', 'right', ({ virtualMs }) => seconds(virtualMs)],
    ['wall', 'right', ({ wallMs }) => seconds(wallMs)],
    ['ops', 'right', ({ found, operations }) => (found ? number(operations) : '-')],
  ];
  return fittingTable(columns, hunted, DISPENSABLE, canvas);
}

function replays(found: readonly HuntedBug[], canvas: Canvas): string {
  const lines = found.flatMap(({ replay }) => (replay === null ? [] : [commandLine(replay, canvas.width, 2)]));
  return [canvas.style.bold('Replay'), ...lines].join('\n');
}

/**
 * `harness campaign`: runs many tests with varied plans on all cores, until a time limit or a number of runs is
 * reached. A campaign that was interrupted or killed can be continued. Each bug is reported once,
 * with a small reproduction. `harness campaign merge` combines the shards of several machines.
 */

import { randomBytes } from 'node:crypto';
import { basename, dirname, join, resolve } from 'node:path';
import { addReport } from '../../actions/test.ts';
import { isFolder } from '../../campaign/bugs/bug-file.ts';
import type { Campaign } from '../../campaign/campaign.ts';
import { within } from '../../campaign/deadline.ts';
import { driveCampaign } from '../../campaign/drive.ts';
import { readFailedReplays } from '../../campaign/failed-replays.ts';
import { CAMPAIGNS, Journal, targetFilesIn } from '../../campaign/journal.ts';
import { codeDifference, otherBuild, testedCode } from '../../campaign/tested-code.ts';
import { totalsOf } from '../../campaign/totals.ts';
import { UserError } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { changesSince, harnessVersions } from '../../core/versions.ts';
import { HARNESS, shellWord } from '../../core/wording.ts';
import { loadTargetFile } from '../../definitions/loading/loaded.ts';
import { environmentNamed, targetNamed } from '../../definitions/names.ts';
import { requireSecrets } from '../../definitions/services/needed-secrets.ts';
import { settingsOf } from '../../definitions/settings.ts';
import { hasUserCode } from '../../definitions/user-code/user-code.ts';
import { CampaignProgress } from '../../report/campaign/progress.ts';
import { withOvertime } from '../../runner/ending/overtime.ts';
import { runPool } from '../../search/run-pool.ts';
import { CAMPAIGN_FLAGS, campaignFrom, SESSION_FLAGS } from '../campaign-flags.ts';
import { beginNight, type FinishOptions, finishCampaign, limitsOf, OUTCOME_FLAGS } from '../campaign-outcome.ts';
import {
  CONFIG_FLAGS,
  type Command,
  type Input,
  OUTPUT_FLAGS,
  type Session,
  STORE_FLAG,
  VERBOSE_FLAG,
} from '../command.ts';
import type { Values } from '../config.ts';
import { prepareFabric } from '../fabric.ts';
import { storeOf, writableDirectory, writableStoreOf } from '../output-file.ts';
import { jobsOf } from '../shared-flags.ts';

const campaignMerge: Command = {
  name: 'campaign merge',
  summary: 'Merge the shards of a campaign into one result',
  positional: {
    name: 'dir',
    describe: 'Folder of a shard, or a folder that contains shards, such as a store or downloaded CI artifacts',
    ifMissing: 'name the folders of the shards, or a folder that contains them: harness campaign merge store',
    isList: true,
  },
  flags: { ...OUTCOME_FLAGS, ...CONFIG_FLAGS, ...STORE_FLAG, ...VERBOSE_FLAG, ...OUTPUT_FLAGS },
  examples: [
    ['store', 'Merge the shards in one store'],
    ['artifacts --junit campaign.xml', 'Merge the stores of several machines and write JUnit XML'],
  ],
  async run({ positionals, values }, session) {
    const {
      copiedReplays,
      firstShardIn,
      mergeShards,
      mixedCode,
      readShards,
      shardFolders,
      storedRunCopier,
      withoutMergedCopies,
      writeShards,
    } = await import('../../campaign/merge.ts');
    const warn = (text: string): void => session.warn(text);
    const directories = positionals.map((directory) => resolve(session.io.cwd, directory));
    const shardsIn = shardFolders(directories, warn);
    for (const file of new Set(shardsIn.flatMap(targetFilesIn))) await loadTargetFile(file, session.io.cwd);
    const { shards, damaged } = readShards(shardsIn, warn);
    const [first] = damaged;
    if (shards.length === 0 && first !== undefined) throw new UserError(first);
    const merged = mergeShards(shards);
    warnOfChanges(shards, session);
    const store = writableStoreOf(values);
    const limits = await limitsOf(values, session);
    const directory = writableDirectory(join(resolve(store), CAMPAIGNS, `${merged.campaign.name}-merged`));
    writeShards(directory, merged);
    for (const { campaign, folders } of merged.shards) {
      const { index, of } = campaign.shard;
      const given = withoutMergedCopies(folders);
      if (given.length > 1)
        warn(
          `shard ${index} of ${of} was found more than once, in ${given.join(' and in ')}; each of its runs counts once`,
        );
    }
    // The number of a damaged shard cannot be read. If no shard is missing, another copy of the damaged one was found.
    const isWhole = merged.missing.length === 0;
    if (isWhole) for (const because of damaged) warn(`${because}; ignored, because all shards were found without it`);
    const change = await otherCode(
      merged.campaign,
      session,
      shards.map((shard) => shard.campaign),
    );
    if (change !== undefined) warn(`${change}; known bugs are not replayed`);
    const options = { limits, session, store };
    const replays = {
      failedReplays: copiedReplays(merged, { store, warn }),
      replaysDirectory: firstShardIn(directory, merged),
    };
    return finishCampaign(
      await beginNight(
        {
          campaign: merged.campaign,
          directory,
          searchMs: limits.extraMs === undefined && merged.campaign.minutes === null ? undefined : 0,
          isFresh: false,
          skipsReplays: change !== undefined,
          ...replays,
        },
        options,
      ),
      {
        ...merged,
        missing: [...(isWhole ? [] : [...merged.missing, ...damaged]), ...mixedCode(shards)],
        directory,
        resume: `${HARNESS} campaign merge ${shellWord(directory)}`,
        jobs: merged.shards.length,
        keptByShard: storedRunCopier(merged, { store, warn }),
      },
      options,
    );
  },
};

export const campaign: Command = {
  name: 'campaign',
  summary: 'Search for bugs in many runs with varied plans, on all cores; can be resumed and sharded',
  positional: {
    name: 'file',
    describe: 'Campaign file, such as campaign.yaml, with the options that runs draw from; default: the flags',
  },
  subcommands: [campaignMerge],
  takesSettings: 'if free',
  flags: { ...CAMPAIGN_FLAGS, ...SESSION_FLAGS, ...VERBOSE_FLAG },
  commonFlags: ['minutes', 'runs', 'target', 'nemesis', 'setting', 'env', 'seed', 'verbose'],
  examples: [
    ['--minutes 10', 'Test all simulated targets with all nemeses'],
    ['--minutes 10 --target raft --nodes 5', 'Test only Raft, always with five nodes'],
    ['--runs 2000 --plant-random', 'Test whether the checkers find all planted bugs'],
    ['campaign.yaml --seed 7 --shard 2/4', 'Run the second of four shards on this machine'],
    ['--resume store/campaigns/nightly', 'Continue a campaign after an interruption'],
  ],
  async run(input, session) {
    const startedAt = new Date();
    const fresh = input.values.text('resume') === undefined ? await newCampaign(input, session, startedAt) : undefined;
    if (fresh !== undefined) requireAllSecrets(fresh);
    const store = fresh === undefined ? resumedStoreOf(input.values) : writableStoreOf(input.values);
    const finishOptions = { limits: await limitsOf(input.values, session), session, store };
    if (fresh?.minutes === null && input.values.has('extra-minutes'))
      throw new UserError('--extra-minutes adds to the time of the search, which has no limit here: add --minutes');
    const jobs = jobsOf(input.values);
    const fabric = fresh?.entries.find((entry) => kindOfRun(entry).hasLocalProcesses)?.fabric;
    const prepared = await prepareFabric(fabric ?? undefined);
    if ('code' in prepared) return prepared.code;
    const journal = fresh === undefined ? await resumeJournal(input, session.io.cwd) : startJournal(fresh, store);
    warnOfChanges([journal], session);
    if (fresh !== undefined && !session.isJson) offerSimulation(fresh, session);
    try {
      requireAllSecrets(journal.campaign);
      writableDirectory(resolve(store));
      return await runCampaign(journal, { ...finishOptions, jobs, isFresh: fresh !== undefined });
    } finally {
      journal.close();
    }
  },
};

function requireAllSecrets({ entries }: Campaign): void {
  for (const { target: name, env, settings, options } of entries) {
    const target = targetNamed(name);
    requireSecrets(target, env, [{ ...settingsOf(target, {}), ...settings }, options]);
  }
}

/** Real processes are the default of unchanged servers, so their users may never meet the simulation. */
function offerSimulation({ entries }: Campaign, session: Session): void {
  const real = new Set(entries.filter((entry) => kindOfRun(entry).hasLocalProcesses).map(({ target }) => target));
  for (const entry of entries) if (kindOfRun(entry).hasVirtualTime) real.delete(entry.target);
  const names = [...real].filter((name) => targetNamed(name).runsBinaries);
  if (names.length > 0)
    session.warn(
      `this campaign uses real processes; with --env sim, ${names.join(' and ')} would run unchanged in the simulation, where a failure replays exactly`,
    );
}

/** Another version may make another run of the same plan. */
function warnOfChanges(journals: readonly { readonly campaign: Campaign }[], session: Session): void {
  const changes = new Set(
    journals.flatMap(({ campaign: { madeWith } }) =>
      changesSince(madeWith && { ...madeWith, code: {}, variables: {} }, harnessVersions()),
    ),
  );
  if (changes.size > 0) session.warn(`the earlier runs of this campaign may not repeat: ${[...changes].join('; ')}`);
}

/** A sentence if the code here is not that with which the campaign began. Other bytes of the same code give a note. */
async function otherCode(campaign: Campaign, session: Session, shards = [campaign]): Promise<string | undefined> {
  const here = await testedCode(campaign, session.io);
  const note = otherBuild([...shards, here]);
  if (note !== undefined) session.warn(note);
  const difference = codeDifference(campaign, here);
  return difference && `the code has changed since this campaign began: ${difference}`;
}

async function newCampaign(input: Input, { io }: Session, startedAt: Date): Promise<Campaign> {
  const fresh = await campaignFrom(input, io.cwd, defaultName(startedAt));
  return { ...fresh, ...(await testedCode(fresh, io)) };
}

function startJournal(fresh: Campaign, store: string): Journal {
  const { name, shard } = fresh;
  const folder = shard.of === 1 ? name : `${name}-${shard.index}of${shard.of}`;
  return Journal.create(writableDirectory(join(resolve(store), CAMPAIGNS, folder)), fresh);
}

/** The start time and a random suffix, so that two campaigns of the same second have different names. */
const defaultName = (startedAt: Date): string =>
  `${startedAt.toISOString().slice(0, 19).replaceAll(':', '-')}-${randomBytes(2).toString('hex')}`;

/** Continues a campaign. Its journal contains the settings, so flags that would change them are refused. */
async function resumeJournal({ positional, values }: Input, cwd: string): Promise<Journal> {
  const directory = values.text('resume') ?? '';
  const given = Object.keys(CAMPAIGN_FLAGS).find((flag) => flag !== 'resume' && values.has(flag));
  if (positional === undefined && given === undefined) {
    for (const file of targetFilesIn(resolve(directory))) await loadTargetFile(file, cwd);
    return Journal.open(resolve(directory));
  }
  const what = given === undefined ? positional : `--${given}`;
  throw new UserError(`--resume continues the campaign in ${directory} with its own settings: remove ${what}`);
}

/** From another folder, a new default store would know no bugs. The store that holds the campaign does. */
function resumedStoreOf(values: Values): string {
  const [usual, parent] = [storeOf(values), dirname(resolve(values.text('resume') ?? ''))];
  const isUnrelated = values.text('store') === undefined && !isFolder(usual);
  return isUnrelated && basename(parent) === CAMPAIGNS ? dirname(parent) : usual;
}

interface CampaignContext extends FinishOptions {
  readonly jobs: number | undefined;
  readonly isFresh: boolean;
}

async function runCampaign(journal: Journal, { jobs, isFresh, ...finishOptions }: CampaignContext): Promise<number> {
  const { session, store } = finishOptions;
  const { campaign: plan, directory, records } = journal;
  const refusals = await unavailableEnvironments(plan);
  const failedReplays = readFailedReplays(directory);
  const change = isFresh ? undefined : await otherCode(plan, session);
  if (change !== undefined) session.warn(`${change}; known bugs are not replayed`);
  const searchMs = plan.minutes === null ? undefined : Math.max(0, 60_000 * plan.minutes - (records.at(-1)?.atMs ?? 0));
  const night = await beginNight(
    { campaign: plan, directory, searchMs, isFresh, jobs, failedReplays, skipsReplays: change !== undefined },
    finishOptions,
  );
  const missing = change === undefined ? [] : [`${change}; start a new campaign`];
  const signal = within(night.deadline.leftMs, session.io.interrupted);
  const { leftMs, graceMs } = night.deadline;
  // A run that hangs in a user's code must not be dropped with those that the end of the search has stopped.
  const pool = runPool(
    jobs,
    hasUserCode() && leftMs < Infinity ? within(leftMs + 2 * graceMs, session.io.interrupted) : undefined,
  );
  const progress = progressOf(journal, session);
  try {
    await withOvertime(night.deadline, () =>
      driveCampaign({
        journal,
        pool,
        store,
        signal,
        ...night.guidance,
        refused: new Set(refusals.map(([env]) => env)),
        otherCode: missing[0],
        now: () => performance.now(),
        onRecord(record, unstored) {
          for (const { sighting, group } of night.newsIn(record, unstored)) progress.found(sighting, group);
          progress.update(record);
        },
        onTime: (atMs) => progress.show(atMs),
        onStored: (run) => addReport(run, (text) => session.warn(text)),
        onRefusal(env, because) {
          // Several targets can report the same reason.
          const isKnown = refusals.some(([other, reason]) => other === env && reason === because);
          if (!isKnown) refusals.push([env, because]);
        },
      }),
    );
  } finally {
    progress.end();
    await pool.close();
  }
  if (signal.aborted && !session.io.interrupted.aborted)
    missing.push(
      'a run had not ended when the time was over: raise --minutes or --extra-minutes, or look for a function of the target that never returns',
    );
  journal.refresh();
  const resume = `${HARNESS} campaign --resume ${shellWord(directory)}`;
  return finishCampaign(
    night,
    { campaign: plan, records, missing, refusals, directory, resume, jobs: pool.jobs },
    finishOptions,
  );
}

/**
 * Returns the environments that do not work on this machine, with the reason. The campaign reports them and runs the
 * others.
 */
async function unavailableEnvironments({ entries }: Campaign): Promise<[env: string, because: string][]> {
  const names = [...new Set(entries.map(({ env }) => env))];
  const probeOf = (name: string) => {
    const [environment, { options = {} } = {}] = [environmentNamed(name), entries.find(({ env }) => env === name)];
    return (environment.withOptions?.(options) ?? environment).probe();
  };
  const probes = await Promise.all(names.map(async (name) => ({ name, probe: await probeOf(name) })));
  return probes.flatMap(({ name, probe }): [string, string][] => (probe.ok ? [] : [[name, probe.reason]]));
}

function progressOf({ campaign: plan, records }: Journal, { io, isJson, warn, width }: Session): CampaignProgress {
  return new CampaignProgress({
    campaign: plan,
    records,
    situations: totalsOf(plan, []).coverage.all,
    bar: io.bar,
    isQuiet: isJson,
    width,
    line: warn,
  });
}

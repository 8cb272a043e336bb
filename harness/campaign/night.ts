/**
 * Follows the bugs through one campaign or merge. Before the drawn runs it replays the known bugs. Afterwards it sorts the
 * failures into findings, gives each bug its state, and adds the night to the history.
 */

import { resolve } from 'node:path';
import { UserError, warnIfRefused } from '../core/errors.ts';
import { hasConvertedEntries } from '../old-formats/journals.ts';
import { discard, storeAfterwards, type UnstoredRun } from '../search/kept-runs.ts';
import { type RunPool, runPool } from '../search/run-pool.ts';
import { type Bug, isFailing } from './bugs/bug.ts';
import type { Regressions } from './bugs/bug-file.ts';
import { type Watched, watchedBy } from './bugs/condition.ts';
import { examine } from './bugs/examine.ts';
import { acceptedAmong, type Group, groupsOf, type Knowledge } from './bugs/grouping.ts';
import { isOpen, type KnownBug, type KnownBugs, knownBugs } from './bugs/known-bugs.ts';
import { carriedSighting, failedReplayOf, type Replayed } from './bugs/replays.ts';
import { distinctBugs, SharedReplays } from './bugs/shared-replays.ts';
import { drawnSightings, type Sighting } from './bugs/sighting.ts';
import { type TrackedBug, trackBugs } from './bugs/states.ts';
import { type TriageOptions, triage } from './bugs/triage.ts';
import type { Campaign } from './campaign.ts';
import type { KnownCause } from './cause-history.ts';
import {
  addCampaign,
  hashOfEntries,
  nightOf,
  readStoredCampaigns,
  type StoredCampaign,
  toStoredCampaign,
} from './database.ts';
import { type Allowance, Deadline, type ReplayPhase, replayMsOf, within } from './deadline.ts';
import { distinctReplays, type FailedReplay, writeFailedReplays } from './failed-replays.ts';
import {
  type Finding,
  type FindingsOptions,
  findingsWithoutBug,
  listsOf,
  type StoredBug,
  storeBug,
  withReplay,
} from './findings.ts';
import type { KeptByShard } from './merge.ts';
import { isViolationWithoutPlan, type RunRecord } from './record.ts';
import { type Totals, totalsOf } from './totals.ts';
import { type NightVerdicts, verdictsOfNight } from './verdict.ts';

export interface NightOptions
  extends Omit<FindingsOptions, 'folderFor'>,
    Pick<TriageOptions, 'effort' | 'onShrinking'> {
  readonly campaign: Campaign;
  /** Otherwise it is resumed or merged, and replaces its earlier result in the history. */
  readonly isFresh: boolean;
  /** Set if the code has changed, because a pass would be recorded for the wrong commit. */
  readonly skipsReplays?: boolean;
  readonly regressions: Regressions;
  /** Those of shards, or of the time before an interruption. */
  readonly failedReplays: readonly FailedReplay[];
  /** The folder for the file of failed replays. */
  readonly replaysDirectory: string;
  readonly allowance: Allowance;
  readonly jobs?: number | undefined;
  /** The folder for the files of new bugs. Without it, and after an interruption, they go to `ownFolder`. */
  readonly newFolder: string | undefined;
  readonly ownFolder: string;
  onReplay(bug: KnownBug): void;
}

export interface DrawnRuns {
  readonly records: readonly RunRecord[];
  /** Shards of a merged campaign that are missing, unfinished or damaged. */
  readonly missing?: readonly string[];
  /** Number of simulations that ran in parallel. */
  readonly jobs: number;
  readonly keptByShard?: KeptByShard;
}

export interface NightResult extends NightVerdicts, Pick<KnownBugs, 'notReplayed'>, Pick<Regressions, 'unreadable'> {
  readonly totals: Totals;
  readonly findings: readonly Finding[];
  readonly causes: readonly KnownCause[];
  readonly bugs: readonly Bug[];
  readonly interrupted: boolean;
}

export class NightOfCampaign {
  readonly deadline: Deadline;
  readonly #options: NightOptions;
  readonly #history: History;
  readonly #known: KnownBugs;
  readonly #replays = new Map<KnownBug, Replayed>();
  readonly #shared = new SharedReplays();
  readonly #sightings: Sighting[];
  /** The findings that `newsIn` has returned. */
  readonly #told = new Set<string>();
  /** The first simulated run of each finding, by its number, in case none of its runs repeats. */
  readonly #unstored = new Map<number, UnstoredRun>();
  #failedReplays: readonly FailedReplay[];
  /** A failed replay without its run cannot be matched with any bug. */
  readonly #hasLostRun: boolean;

  constructor(options: NightOptions) {
    const { campaign, regressions, failedReplays } = options;
    this.#options = { ...options, watchedLogs: watchedBy(regressions.bugs).logs };
    this.#history = historyOf(options);
    this.#known = knownBugs(regressions.bugs, this.#history.earlier, { ...options, entries: campaign.entries });
    this.#failedReplays = failedReplays;
    this.#sightings = failedReplays.flatMap((replay) => carriedSighting(replay, this.#known.known) ?? []);
    this.#hasLostRun = this.#sightings.length < failedReplays.length;
    this.deadline = new Deadline(options.allowance, campaign, options.skipsReplays ? [] : distinctBugs(this.#toReplay));
  }

  /** What the drawn runs need to know, after the replays. */
  get guidance(): { readonly accepted: readonly KnownBug[]; readonly watched: Watched } {
    return { accepted: acceptedAmong(this.#sightings, this.#knowledge), watched: watchedBy(this.#known.known) };
  }

  /** A bug that still fails needs one run, so accepted ones come first. */
  get #toReplay(): readonly KnownBug[] {
    return this.#known.known
      .toSorted((a, b) => Number(a.accepted === null) - Number(b.accepted === null))
      .filter((bug) => isOpen(bug) && !this.#sightings.some(({ proves }) => proves === bug));
  }

  get #knowledge(): Knowledge {
    return { known: this.#known.known, replays: this.#replays, entries: this.#options.campaign.entries };
  }

  /** The findings that this run is the first drawn one to show. */
  newsIn(record: RunRecord, unstored?: UnstoredRun): readonly { readonly sighting: Sighting; readonly group: Group }[] {
    if (record.outcome !== 'invalid' || record.bug !== null) return [];
    const sightings = [...this.#sightings, ...drawnSightings([record])];
    return groupsOf(sightings, this.#knowledge).flatMap((group) => {
      const sighting = group.members.find((one) => one.record === record);
      if (sighting === undefined) return [];
      const key = group.known?.name ?? group.key;
      if (this.#told.has(key)) return [];
      this.#told.add(key);
      if (unstored !== undefined) this.#unstored.set(record.number, unstored);
      return { sighting, group };
    });
  }

  async replayKnownBugs(): Promise<void> {
    const pool = runPool(this.#options.jobs);
    await this.#replay(this.#toReplay, pool, 'before the search').finally(() => pool.close());
  }

  /** If no failure has to be shrunk, the replays that the time has ended go on in the rest of the extra time. */
  async finishReplays({ records }: Pick<DrawnRuns, 'records'>): Promise<void> {
    if (this.deadline.leftMs === 0 || !this.#replays.values().some(({ isCutShort }) => isCutShort)) return;
    const groups = groupsOf([...this.#sightings, ...drawnSightings(records)], this.#knowledge);
    if (groups.some(({ isAccepted }) => !isAccepted)) return;
    const pool = runPool(this.#options.jobs);
    await this.#replay(this.#shared.reopen(this.#replays), pool, 'after the search').finally(() => pool.close());
  }

  async #replay(bugs: readonly KnownBug[], pool: RunPool, phase: ReplayPhase): Promise<void> {
    const { signal, onReplay, replaysDirectory, warn } = this.#options;
    for (const [at, bug] of bugs.entries()) {
      if (signal.aborted) return;
      onReplay(bug);

      const until = within(this.deadline.replayMs(bug, this.#shared.openAmong(bug, bugs.slice(at + 1)), phase), signal);
      const replayed = await this.#shared.of(bug, { ...this.#options, until, pool, known: this.#known.known });
      for (const one of replayed.sightings) {
        const all = distinctReplays([...this.#failedReplays, failedReplayOf(one, bug)]);
        if (one.run === null || all.some(({ run }) => run === one.run)) this.#sightings.push(one);
        else discard(one, this.#options);
        this.#failedReplays = all;
      }
      this.#replays.set(bug, { ...replayed, sightings: this.#sightings.filter(({ replayOf }) => replayOf === bug) });
      warnIfRefused(
        () => writeFailedReplays(replaysDirectory, this.#failedReplays),
        (text) => warn(`${text}; a merge will not show the failed replays`),
      );
    }
  }

  async conclude(drawn: DrawnRuns): Promise<NightResult> {
    const { campaign, store, regressions, newFolder, ownFolder, signal, skipsReplays } = this.#options;
    const { records, jobs, keptByShard } = drawn;
    const endedAtMs = Date.now();
    const all = await this.#track(drawn, endedAtMs);
    const interrupted = signal.aborted;
    // A committed file is never replaced, and `git bisect` needs a copy that old commits do not remove. After an
    // interruption, the resumed campaign would take an unfinished file for a committed one.
    const folderFor = ({ known }: TrackedBug): string => (!known?.file && !interrupted && newFolder) || ownFolder;
    const storing = { ...this.#options, folderFor, onStored: (run: string) => this.#addPage(run) };
    const stored: StoredBug[] = [];
    for (const tracked of all) stored.push({ tracked, bug: await storeBug(tracked, storing) });
    const doubts = findingsWithoutBug(records, keptByShard);
    const { bugs, findings, failures, causes, rows } = listsOf(stored, doubts, this.#options);
    const { id, problem, hasRow } = this.#history;
    const unread = [problem ?? [], this.#known.damaged].flat().map((why) => `the bugs of earlier nights: ${why}`);
    const sums = totalsOf(campaign, records, [...(drawn.missing ?? []), ...unread]);
    let totals = { ...sums, failures, failedReplays: this.#failedReplays };
    if (records.length > 0 && problem === undefined && !(hasRow && skipsReplays)) {
      const end = { id, endedAtMs, jobs, totals, bugs: rows, knownCauses: causes };
      warnIfRefused(
        () => addCampaign(resolve(store), toStoredCampaign(campaign, records, end)),
        (why) => {
          totals = { ...totals, missing: [...totals.missing, `the record of this night, for later ones: ${why}`] };
        },
      );
    }
    const { unreadable } = regressions;
    const hasLostRun = this.#hasLostRun || records.some(isViolationWithoutPlan);
    const { parts, ...verdicts } = verdictsOfNight({
      campaign,
      records,
      totals,
      bugs,
      unreadable,
      hasLostRun,
      interrupted,
    });
    return {
      ...verdicts,
      totals: { ...totals, parts: parts.map((part) => withReplay(part, records)) },
      findings,
      causes,
      bugs,
      notReplayed: this.#known.notReplayed,
      unreadable,
      interrupted,
    };
  }

  /** A target that is not deterministic may pass each repetition. */
  #keepUnrepeated({ members }: Group): void {
    if (members.some(({ run }) => run !== null) || !members.some(({ wasRepeated }) => wasRepeated)) return;
    for (const one of members) {
      const unstored = one.record?.lane === 'simulated' ? this.#unstored.get(one.record.number) : undefined;
      if (unstored !== undefined) one.run = storeAfterwards(unstored, this.#options);
    }
  }

  async #addPage(run: string): Promise<void> {
    if (this.deadline.hasTimeForPages) await this.#options.onStored(run);
    else this.#options.warn(`the time is over, so ${run} has no page: write it with harness report`);
  }

  async #track({ records, keptByShard }: DrawnRuns, atMs: number): Promise<readonly TrackedBug[]> {
    const { campaign, cwd, regressions } = this.#options;
    const { name, seed, commit = null } = campaign;
    const [{ earlier }, { deadline }] = [this.#history, this];
    const timeLeftMs = (): number | undefined => (deadline.leftMs === Infinity ? undefined : deadline.leftMs);
    const interrupted = this.#options.signal;
    const signal = within(deadline.leftMs, interrupted);
    // An interruption leaves the usual grace.
    const cutoff = within(deadline.cutoffMs, new AbortController().signal);
    const options = { ...this.#options, signal, cutoff, interrupted, timeLeftMs };
    const drawn = drawnSightings(records);
    for (const one of keptByShard ? drawn : []) {
      const kept = one.record && keptByShard?.(one.record);
      one.run = kept?.run ?? null;
      one.isOfShard = kept !== undefined;
      if (kept?.shrunk) await examine(one, options, kept.shrunk);
    }
    const groups = groupsOf([...this.#sightings, ...drawn], this.#knowledge);
    await triage(groups, options);
    if (!interrupted.aborted) for (const group of groups) this.#keepUnrepeated(group);
    if (deadline.leftMs === 0 && groups.some(({ isAccepted }) => !isAccepted))
      options.warn('the time is over, so not all bugs are shrunk: raise --extra-minutes');
    return trackBugs({
      ...this.#knowledge,
      groups,
      records,
      tonight: { name, atMs, seed, commit },
      neededMinutes: deadline.extraMinutesFor(this.#shared.neededMs(replayMsOf)),
      takenNames: [...regressions.bugs, ...earlier.flatMap(({ bugs = [] }) => bugs)],
      nightBefore(target) {
        const before = earlier.findLast(({ targets, testedTargets = targets.map((row) => row.target) }) =>
          testedTargets.some((other) => resolve(cwd, other) === resolve(cwd, target)),
        );
        return before === undefined ? null : nightOf(before);
      },
    });
  }
}

interface History {
  /** The id of this campaign's row. */
  readonly id: string;
  readonly hasRow?: boolean;
  readonly earlier: readonly StoredCampaign[];
  /** Why it cannot be read. */
  readonly problem?: string;
}

function historyOf({ campaign, isFresh, store }: NightOptions): History {
  const { name, shard, seed, commit = null } = campaign;
  const wanted = `${name}/${shard.index}of${shard.of}`;
  let all: readonly StoredCampaign[];
  try {
    all = readStoredCampaigns(resolve(store));
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return { id: wanted, earlier: [], problem: error.message };
  }
  const tonight = { seed, commit, plan: hashOfEntries(campaign) };
  // Many nights may have one --name.
  const named = all.filter(({ id }) => id === wanted || id.startsWith(`${wanted}/`));
  const isOwn = (row: StoredCampaign): boolean =>
    row.bugs
      ? isOneNight(row, tonight)
      : commit === null && (row.plan === tonight.plan || hasConvertedEntries(campaign));
  const own = isFresh ? undefined : named.findLast(isOwn);
  const wholes = [tonight, ...all.filter(({ isShard }) => !isShard)];
  const earlier = all.filter((row) => row !== own && !(row.isShard && wholes.some((whole) => isOneNight(row, whole))));
  return {
    hasRow: own !== undefined,
    id: own?.id ?? (named.length === 0 ? wanted : `${wanted}/${named.length + 1}`),
    earlier: earlier.map((row) => withoutPassesOfShard(row, earlier)),
  };
}

/** A bug that has failed in one shard has failed in that night, whatever a later shard has seen. */
function withoutPassesOfShard(row: StoredCampaign, all: readonly StoredCampaign[]): StoredCampaign {
  if (!row.isShard || row.bugs === undefined) return row;
  const shards = all.filter((other) => other.isShard && isOneNight(row, other));
  const hasFailed = ({ knownCauses = [] }: StoredCampaign, name: string): boolean =>
    knownCauses.some((one) => one.name === name && one.bugState !== undefined && isFailing({ state: one.bugState }));
  const stands = (name: string): boolean => hasFailed(row, name) || !shards.some((other) => hasFailed(other, name));
  return { ...row, bugs: row.bugs.filter(({ name }) => stands(name)) };
}

type NightKey = Pick<StoredCampaign, 'seed' | 'commit' | 'plan'>;

const isOneNight = (one: NightKey, other: NightKey): boolean =>
  one.seed === other.seed && one.commit === other.commit && one.plan === other.plan;

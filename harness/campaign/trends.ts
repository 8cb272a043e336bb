/**
 * Compares the campaigns of a store, for `harness trends` and the page of `harness serve`. Speed is the duration of the
 * runs on their own clock, divided by the time of a core. Unlike the number of runs, it does not depend on what else
 * the machine had to do.
 */
import { median } from '../core/lists.ts';
import { causesOf } from '../old-formats/causes.ts';
import type { KnownCause } from './cause-history.ts';
import { readStoredCampaigns, type StoredCampaign, type TargetRow } from './database.ts';

export interface Trends {
  /** All campaigns, the oldest first. */
  readonly campaigns: readonly CampaignPoint[];
  /** Sentences about targets that have become slower. */
  readonly remarks: readonly string[];
}

export interface CampaignPoint {
  readonly id: string;
  readonly name: string;
  readonly endedAtMs: number;
  readonly plan: string;
  readonly runs: number;
  readonly runsPerSecond: number;
  readonly virtualHours: number;
  readonly faults: number;
  readonly failures: number;
  /** Invalid runs among the replays of earlier failures. `runs` and `failures` count only the drawn runs. */
  readonly failedReplays: number;
  readonly causes: number;
  readonly reached: number;
  readonly situations: number;
  readonly pairs: number;
  /** Speed of each target on one core, relative to real time. */
  readonly speeds: { readonly [target: string]: number };
  /** What failed, compared with the campaigns before. */
  readonly failing: readonly KnownCause[];
  /** Progress during the campaign. */
  readonly course: readonly CoursePoint[];
}

/** The progress of a campaign after some time. */
export interface CoursePoint {
  readonly atMs: number;
  readonly runs: number;
  readonly failures: number;
  readonly reached: number;
}

export function trendsOf(store: string): Trends {
  const stored = readStoredCampaigns(store);
  return { campaigns: stored.map((campaign, i) => point(campaign, stored.slice(0, i))), remarks: remarks(stored) };
}

function point(campaign: StoredCampaign, earlier: readonly StoredCampaign[]): CampaignPoint {
  const { runs, elapsedMs, virtualMs, samples, targets, retried = [] } = campaign;
  return {
    id: campaign.id,
    name: campaign.name,
    endedAtMs: campaign.endedAtMs,
    plan: campaign.plan,
    runs,
    faults: campaign.faults,
    failures: campaign.failures,
    failedReplays: campaign.failedReplays ?? retried.filter(({ outcome }) => outcome === 'fails').length,
    causes: campaign.causes,
    reached: campaign.reached,
    situations: campaign.situations,
    pairs: campaign.pairs,
    runsPerSecond: elapsedMs === 0 ? 0 : runs / (elapsedMs / 1000),
    virtualHours: virtualMs / 3_600_000,
    speeds: Object.fromEntries(targets.map((row) => [row.target, speedOf(row, campaign)])),
    failing: causesOf(campaign, earlier),
    course: samples.map(({ atMs, runs: done, failures: failed, reached: seen }) => {
      return { atMs, runs: done, failures: failed, reached: seen };
    }),
  };
}

/** The last campaign is compared with at most this many campaigns before it, and with at least MIN_COMPARED. */
const MAX_COMPARED = 10;
const MIN_COMPARED = 3;
const SLOWDOWN = 0.8;
/** With fewer runs of a target, its speed is not reliable. */
const MIN_RUNS = 20;

/** Compares the last campaign with the median of earlier ones that have the same plan, machine and number of jobs. */
function remarks(stored: readonly StoredCampaign[]): readonly string[] {
  const last = stored.at(-1);
  if (last === undefined) return [];
  const before = stored
    .slice(0, -1)
    .filter(({ plan, machine, jobs }) => plan === last.plan && machine === last.machine && jobs === last.jobs)
    .filter(({ cpuMs }) => (cpuMs === undefined) === (last.cpuMs === undefined))
    .slice(-MAX_COMPARED);
  return last.targets.flatMap((row) => slowdownRemark(row, speedOf(row, last), before));
}

function slowdownRemark(now: TargetRow, speed: number, before: readonly StoredCampaign[]): readonly string[] {
  const speeds = before.flatMap((campaign) =>
    campaign.targets.flatMap((row) =>
      row.target === now.target && row.runs >= MIN_RUNS ? speedOf(row, campaign) : [],
    ),
  );
  if (speeds.length < MIN_COMPARED || now.runs < MIN_RUNS) return [];
  const medianSpeed = median(speeds) || 0;
  if (speed >= medianSpeed * SLOWDOWN) return [];
  const percent = Math.round((1 - speed / medianSpeed) * 100);
  return [
    `${now.target} ran ${percent} % slower than before: ${speed.toFixed(0)} times real time on a core, ` +
      `against ${medianSpeed.toFixed(0)} in the median of the ${speeds.length} campaigns with the same plan.`,
  ];
}

/** A stored campaign may have only the real time of its runs, which is longer on a busy machine. */
function speedOf({ target, virtualMs, wallMs }: TargetRow, { cpuMs }: StoredCampaign): number {
  const ms = cpuMs?.[target] ?? wallMs;
  return ms === 0 ? 0 : virtualMs / ms;
}

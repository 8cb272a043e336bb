/**
 * Processes the failures of a campaign after its last run. For each cause, the smallest failing run is repeated, stored
 * and shrunk.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { openRun } from '../../histories/index.ts';
import { UserError } from '../core/errors.ts';
import { count } from '../core/wording.ts';
import { type CauseFields, causeFields } from '../explain/cause/steps.ts';
import { causeOfStory } from '../explain/cause/stored-cause.ts';
import { hasCause, searchCause } from '../explain/cause-search.ts';
import { storedFailure } from '../explain/stored-failure.ts';
import { DEFAULTS, hasEpisodes, type TestPlan } from '../plan/plan.ts';
import { replayLine } from '../plan/replay-line.ts';
import type { Failure, Size } from '../plan/reproduction/reproduction.ts';
import { storeReproduction } from '../plan/target-file.ts';
import { targetIn } from '../plan/test.ts';
import { failureOf } from '../runner/failure.ts';
import { runTest } from '../runner/run.ts';
import { type Campaign, drawRun } from './campaign.ts';
import { withoutNemeses } from './real-lane.ts';
import type { FailureGroup, Totals } from './totals.ts';

export interface Finding {
  readonly failing: FailureGroup;
  readonly replay: string;
  /** The folder of the stored run. */
  readonly run: string | null;
  readonly shrunk: string | null;
  readonly regression: string | null;
  /** Missing if it was not searched or not found. */
  readonly cause?: CauseFields;
}

interface FindingsOptions {
  readonly store: string;
  /** The number of causes to store and shrink. All causes are reported. */
  readonly mostKept: number;
  readonly signal: AbortSignal;
  /** Called before a failure is stored. `left` is the number of causes that may still be stored after it. */
  onKeeping?(failing: FailureGroup, left: number): void;
  /** Returns the run that a shard has stored for this failure, if any. It is not repeated. */
  keptByShard?(failing: FailureGroup): StoredFailure | undefined;
  /** The limit for shrinking each failure, in millions of simulated events. */
  readonly effort: number;
  /** Returns an existing folder for regressions. */
  regressions(): string;
  /** Called when all files of a stored failure are written. */
  onStored?(run: string): Promise<void>;
  warn(text: string): void;
}

/** The stored run of a failure, and what shrinking made of it. */
export type StoredFailure = Pick<Finding, 'run' | 'shrunk' | 'regression'>;

/** Lists failures of correct code first, and failures with planted bugs after them. */
export async function findingsOf(
  campaign: Campaign,
  { failures }: Totals,
  options: FindingsOptions,
): Promise<readonly Finding[]> {
  const causes = [...failures].sort((a, b) => Number(a.bug !== null) - Number(b.bug !== null));
  const findings: Finding[] = [];
  let left = options.mostKept;
  for (const failing of causes) {
    const plan = withoutNemeses(drawRun(campaign, failing.best).plan, failing.best.without ?? []);
    const keptByShard = options.keptByShard?.(failing);
    if (keptByShard !== undefined) {
      findings.push({ failing, replay: replayLine(plan), ...keptByShard });
      continue;
    }
    const isSelected =
      failing.outcome === 'invalid' && (failing.best.lane === 'simulated' || hasEpisodes(plan)) && left > 0;
    if (isSelected) left--;
    const finding = { failing, replay: replayLine(plan), run: failing.best.run, shrunk: null, regression: null };
    const willStore = isSelected && !options.signal.aborted;
    if (willStore) options.onKeeping?.(failing, left);
    findings.push(willStore ? await storeFailure(finding, plan, options) : finding);
  }
  return findings.map((finding) => ({ ...finding, ...causeIn(finding) }));
}

/** The cause that was stored with the run, here or by a shard. */
function causeIn({ run, failing: { checker } }: Finding): Pick<Finding, 'cause'> {
  const cause = run === null ? undefined : causeOfStory({ checker }, { path: run });
  return cause === undefined ? {} : { cause: causeFields(cause) };
}

/** If the failure cannot be stored, for example on a full disk, it is still reported. */
async function storeFailure(finding: Finding, plan: TestPlan, options: FindingsOptions): Promise<Finding> {
  const { store, signal, onStored, warn } = options;
  try {
    // A run in real time was stored when it was made.
    const result = finding.failing.best.lane === 'real' ? undefined : await runTest(plan, { store, signal, warn });
    const { run } = result ?? finding;
    if (run === null) return finding;
    const failure = result === undefined ? storedFailure(openRun(run).results) : failureOf(result.checkers);
    const smaller = signal.aborted ? undefined : await toRegression({ run, plan, failure }, options);
    await onStored?.(run);
    return { ...finding, run, ...smaller };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn(`${error.message}; the failure is reported but not stored`);
    return finding;
  }
}

/**
 * Shrinks and explains a stored run, and copies its reproduction into the folder for regressions unless the same failure
 * is there already. Resolves with undefined if the run cannot be shrunk.
 */
async function toRegression(
  { run, plan, failure }: { readonly run: string; readonly plan: TestPlan; readonly failure: Failure | undefined },
  options: FindingsOptions,
): Promise<Pick<Finding, 'shrunk' | 'regression'> | undefined> {
  if (failure === undefined || !hasCause(failure.checker)) return undefined;
  const { checker, shape } = failure;
  const limits = { effort: options.effort, shrinks: 'if-cheap' } as const;
  const target = targetIn(plan);
  const { shrunk, doubt } = await searchCause(
    { run: openRun(run), plan, target, checker, failure, ...limits },
    options,
  );
  if (shrunk === undefined && doubt !== undefined && plan.env !== DEFAULTS.env) options.warn(doubt);
  if (shrunk === undefined) return undefined;
  const regression = join(options.regressions(), `${nameOf(plan, checker, shape)}.json`);
  if (!existsSync(regression)) storeReproduction(regression, { plan: shrunk.plan, target }, shrunk.answers);
  const [before, after] = [eventsText(shrunk.before), eventsText(shrunk.after)];
  return { shrunk: before === after ? `no, it has ${after}` : `from ${before} to ${after}`, regression };
}

export function eventsText({ operations, faults, messages }: Pick<Size, 'operations' | 'faults' | 'messages'>): string {
  const parts = [count(operations, 'operations'), count(faults, 'faults')];
  return messages === 0 ? parts.join(' and ') : `${parts.join(', ')} and ${count(messages, 'message events')}`;
}

/** A file name such as `raft-linearizable-read-fits-nowhere`, or with the name of the planted bug. */
function nameOf({ target, bug }: TestPlan, checker: string, shape: string): string {
  const description = bug ?? `${checker}-${shape}`;
  return `${target}-${description}`
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, 80)
    .replace(/-$/, '');
}

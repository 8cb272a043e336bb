/**
 * Keeps the replayed activity before a violation in the folder of its run. So the page has it without running any code,
 * the list opens at once, and both outlive the repair of the bug.
 */
import { createHash } from 'node:crypto';
import type { OpenedRun } from '../../../histories/index.ts';
import { readActivity, writeActivity } from '../../../histories/runs/activity-file.ts';
import { openReproduction, reproductionPath } from '../../../histories/runs/opened-run.ts';
import { unlessRefused } from '../../core/errors.ts';
import { type JsonObject, objectOf, stringifyJson } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { causeOfStory, isOfShrunkRun } from '../cause/stored-cause.ts';
import { storedPlace } from '../stored-failure.ts';
import type { Activity, Standstill } from './activity.ts';

export interface Replayed {
  readonly activity: Activity;
  readonly standstill?: Standstill | undefined;
}

/** One of the two runs that can show a violation. */
export interface Subject {
  readonly run: OpenedRun;
  readonly checker: string | undefined;
  /** Undefined for the original run. */
  readonly shrunk?: { readonly file: string; readonly plan: JsonObject };
}

/** The shrunk run, if this violation has one that the simulation can repeat, and if its steps tell no other. */
export function toldSubject(run: OpenedRun, checker: string | undefined): Subject {
  const place = storedPlace(run.results, { checker });
  const file = reproductionPath(run.path, place);
  const plan = unlessRefused(() => openReproduction(file));
  const { failure, episodes } = objectOf(plan?.reproduction);
  const isOwn = place > 0 || objectOf(failure).checker === checker;
  const cause = causeOfStory({ checker }, run);
  // An episode needs no shrinking, and its steps have the times of its reproduction.
  const isTold = cause === undefined || isOfShrunkRun(cause) || episodes !== undefined;
  return plan !== undefined && kindOfRun(plan).hasVirtualTime && isOwn && isTold
    ? { run, checker, shrunk: { file, plan } }
    : { run, checker };
}

/** Increase this when the shape of an activity changes. Older files are then replaced. */
const VERSION = 1;

const keyOf = ({ checker, shrunk }: Subject): string =>
  createHash('sha256')
    .update(stringifyJson([VERSION, checker, shrunk?.plan]))
    .digest('hex');

const nameOf = ({ shrunk }: Subject): Activity['of'] => (shrunk ? 'shrunk' : 'original');

/** Undefined if there is none, or only that of another violation or of an earlier reproduction. */
export function keptPart<Part extends keyof Replayed>(subject: Subject, part: Part): Replayed[Part] | undefined {
  const lines = readActivity(subject.run.path, nameOf(subject));
  return lines(0) === keyOf(subject)
    ? ((lines(part === 'standstill' ? 1 : 2) ?? undefined) as Replayed[Part])
    : undefined;
}

export const isKept = (subject: Subject): boolean =>
  readActivity(subject.run.path, nameOf(subject))(0) === keyOf(subject);

export function keep(subject: Subject, { activity, standstill }: Replayed): void {
  writeActivity(subject.run.path, nameOf(subject), [keyOf(subject), standstill ?? null, activity]);
}

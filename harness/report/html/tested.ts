/** Reads how hard a stored run tested its system. The results may be older than this field, or edited. */
import type { OpenedRun } from '../../../histories/index.ts';
import type { Durations } from '../../core/durations.ts';
import { type Json, objectOf } from '../../core/json.ts';
import { isMadeWith } from '../../core/versions.ts';
import { numberOf, storedVerdict } from '../../explain/stored-verdicts.ts';
import type { Tested } from '../../runner/verdict/tested.ts';
import { shortRunsText, storedTestRuns } from '../test-runs.ts';
import { durationRows, serverRows, testedRows, warningsOf } from '../tested.ts';
import type { Report } from './data.ts';

export function reportedTested({
  plan,
  results,
}: Pick<OpenedRun, 'plan' | 'results'>): Pick<Report, 'tested' | 'warning'> {
  const { tested: stored, durations } = objectOf(results);
  const times = areDurations(durations) ? durationRows(durations) : [];
  const tested = isTested(stored) ? stored : undefined;
  const servers = isMadeWith(plan.madeWith) ? serverRows(plan.madeWith.servers) : [];
  const { shortRuns, firstRun } = storedTestRuns(results);
  const short = shortRuns && !firstRun ? [['Short runs', shortRunsText(shortRuns)] as const] : [];
  return {
    tested: [...(tested === undefined ? [] : testedRows(tested)), ...short, ...times, ...servers],
    warning: warningsOf(storedVerdict(results), tested, shortRuns?.servedEnough).join(' ') || undefined,
  };
}

function isTested(value: Json | undefined): value is Json & Tested {
  const { faults, leaderChanges = 0, served, notTried, notReached, unseen = [], gentleFaults = [] } = objectOf(value);
  const areFaults = (one: Json | undefined): boolean =>
    hasNumbers(one, ['times', 'powerFailures', 'powerFailuresWithLoss', 'writesLost']) &&
    isByName(objectOf(one).effects, isNumber);
  return (
    isByName(faults, areFaults) &&
    isByName(objectOf(value).answers ?? {}, (forms) => isByName(forms, isNumber)) &&
    isByName(objectOf(value).sometimes ?? {}, isNumber) &&
    isNumber(leaderChanges) &&
    (served === undefined ||
      hasNumbers(served, ['loadMs', 'outages', 'outageMs', 'longestGapMs', 'invoked', 'succeeded'])) &&
    [notTried, notReached, unseen, gentleFaults, objectOf(objectOf(value).trials ?? { names: [] }).names].every(
      (texts) => Array.isArray(texts) && texts.every((text) => typeof text === 'string'),
    )
  );
}

const areDurations = (value: Json | undefined): value is Json & Durations =>
  value !== undefined && isByName(value, (one) => hasNumbers(one, ['p50', 'max']));

const isNumber = (value: Json | undefined): boolean => numberOf(value) !== undefined;

const hasNumbers = (value: Json | undefined, names: readonly string[]): boolean =>
  names.every((name) => isNumber(objectOf(value)[name]));

const isByName = (value: Json | undefined, isValid: (field: Json | undefined) => boolean): boolean =>
  objectOf(value) === value && Object.values(objectOf(value)).every(isValid);

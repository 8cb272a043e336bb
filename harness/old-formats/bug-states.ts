/** Converts the states of bugs that campaigns up to 0.6.0 have stored, in their summaries and in the history. */
import { objectOf } from '../core/json.ts';

export const OLD_STATES = ['repaired', 'not seen'] as const;

/** Only a replay that has passed was `repaired`. One that was `not seen` may have passed, too. */
export function presentState<Bug extends { readonly state: string; readonly tries: number }>(bug: Bug): Bug {
  if (bug.state !== 'repaired' && bug.state !== 'not seen') return bug;
  const hasPassed = bug.state === 'repaired' || (bug.tries > 0 && objectOf(bug as never).isUnjudged !== true);
  return { ...bug, state: hasPassed ? 'passed' : 'not tried' };
}

interface Summary {
  readonly valid: boolean | string;
  readonly validWithoutAccepted?: unknown;
  readonly interrupted: boolean;
}

/** An interruption changed only `passed`. */
export function presentVerdicts({ valid, validWithoutAccepted = valid, interrupted }: Summary) {
  const finished = <T>(verdict: T): T | 'unknown' => (interrupted && verdict === true ? 'unknown' : verdict);
  const rest = finished(validWithoutAccepted);
  return { valid: finished(valid), validWithoutAccepted: rest, passed: rest === true };
}

interface Row {
  readonly name: string;
  readonly isRepaired?: boolean;
  readonly missedRun?: object;
}

interface Night {
  readonly bugs?: readonly Row[];
  readonly knownCauses?: readonly { readonly bugState?: string }[];
}

/** A failing run that the file of its bug had missed was kept in the row of that bug. Today it is a bug of its own. */
export function presentNight({ bugs, knownCauses, ...rest }: Night): { readonly bugs?: readonly object[] } {
  const rows = bugs?.flatMap(({ isRepaired = false, missedRun, ...row }) => [
    { hasPassed: isRepaired, ...row },
    ...(missedRun
      ? [{ ...row, hitRate: undefined, calls: undefined, ...missedRun, name: `${row.name}-again`, hasPassed: false }]
      : []),
  ]);
  // The rows do not say whether a bug that was not seen had passed.
  const causes = knownCauses?.map(({ bugState, ...cause }) =>
    bugState === 'not seen' ? cause : { ...cause, bugState: bugState === 'repaired' ? 'passed' : bugState },
  );
  return { ...rest, ...(rows && { bugs: rows }), ...(causes && { knownCauses: causes }) };
}

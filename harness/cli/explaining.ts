/** Connects the search for causes to the command line: its flag and its progress bar. */

import { CauseFinder } from '../actions/explain.ts';
import type { SearchContext } from '../explain/cause-search.ts';
import type { Flags, Session } from './command.ts';
import type { Values } from './config.ts';
import { Progress } from './progress.ts';

export const CAUSE_FLAGS = {
  'no-shrink': {
    group: 'Explanation:',
    describe: 'After a failure, make no further runs to shrink and explain it',
    isSwitch: true,
  },
} as const satisfies Flags;

/** Without a terminal there is no progress bar, so shrinking that takes longer than this says what goes on. */
const SILENCE_MS = 10_000;
const STILL_SHRINKING = 'the run has failed, and is being shrunk to explain why; --no-shrink skips this';

/** `isOptional`: the command has CAUSE_FLAGS. */
export const searchContextOf = (session: Session, { isOptional = false } = {}): SearchContext => ({
  signal: session.io.interrupted,
  warn: (text) => session.warn(text),
  showProgress() {
    const progress = new Progress(session);
    const isSilent = isOptional && session.io.bar === undefined && !session.isJson;
    // Not counted as a row, because the result must not depend on the time. Without a terminal, no prompt needs the last row.
    const note = isSilent
      ? setTimeout(() => session.io.stderr.write(`${STILL_SHRINKING}\n`), SILENCE_MS).unref()
      : undefined;
    return {
      update: ({ pass, size, spent }) =>
        progress.update(`without ${pass}: ${size.operations} operations, ${size.faults} faults`, spent, 1),
      end() {
        clearTimeout(note);
        progress.end();
      },
    };
  },
});

export const causeFinderOf = (values: Values, session: Session): CauseFinder =>
  new CauseFinder(searchContextOf(session, { isOptional: true }), { isOn: !values.isOn('no-shrink') });

/** The times and marks of the steps of a cause, for the terminal, the page and plain text. */
import type { Step } from '../explain/cause/steps.ts';

/** In seconds: `0.210`, or `0.210-0.533` for a step that takes time. */
export function stepTime({ timeMs, untilMs = timeMs }: Pick<Step, 'timeMs' | 'untilMs'>): string {
  const [from, until] = [timeMs, untilMs].map((ms) => (ms / 1000).toFixed(3));
  return from === until ? `${from}` : `${from}-${until}`;
}

export const untoldText = (untold: number): string =>
  `It also needs ${untold} more of the events in reproduction.json.`;

/** What is known about the need for the steps. `*` marks those that the failure needs. */
export function proofText({
  steps,
  untold,
  isReplayed,
}: {
  readonly steps: readonly Step[];
  readonly untold?: number | undefined;
  readonly isReplayed?: true | undefined;
}): string {
  if (isReplayed) return 'These steps are from one replay, so it is not known whether each one is needed.';
  const marks = steps.some(({ isNeeded }) => isNeeded === true)
    ? ' A * marks the steps whose operation, fault or message event the failure needs.'
    : '';
  const rest = untold ? ` ${untoldText(untold)}` : '';
  return `These steps are from the shrunk run, so times, nodes and values may differ from the whole run.${marks}${rest}`;
}

/**
 * Repeats a simulated run whose nodes have met in a folder, and lets them share it this time. No run begins that way,
 * because power failures do not reach shared files. `environments/sim/os/run-folders.ts` notices the meeting.
 */
import { kindOfRun } from '../core/run-kind.ts';
import type { Test } from '../plan/test.ts';
import type { LiveOptions } from './run-options.ts';

type Run<T> = (options: LiveOptions) => Promise<T>;

/** Ends a run that does not count. */
export class NodesHaveMet extends Error {}

/** Whether the nodes have met in any run of this thread, by the file or the name of their target. */
const haveMet = new Map<string, boolean>();

/**
 * An observer or a debugger must see only the run that counts, so `rehearse` makes the first run without them. It is left
 * out if the nodes have not met in earlier runs, or for a first run with one node. If they do meet, the run is unknown.
 */
export async function sharingIfNeeded<T>(
  { target, plan }: Test,
  options: LiveOptions,
  run: Run<T>,
  rehearse: Run<unknown>,
): Promise<T> {
  if (!target.isNodeService || !kindOfRun(plan).hasVirtualTime) return run(options);
  const { observer, breakpoint, signal, abandon, inTurn, runsToEnd = false } = options;
  const isWatched = (observer ?? breakpoint) !== undefined;
  const key = target.location ?? target.name;
  let hasMet = false;
  const onMeeting = (): void => {
    hasMet = true;
    haveMet.set(key, true);
  };
  const folders = { areShared: false, onMeeting };
  const apart = { folders, isReplaced: () => hasMet && signal?.aborted !== true };
  try {
    if (isWatched && (haveMet.get(key) ?? plan.nodes > 1))
      await rehearse({ store: null, abandon, inTurn, runsToEnd, ...(signal && { signal }), ...apart });
    const result = await run({ ...options, ...(isWatched ? { folders } : apart) });
    haveMet.getOrInsert(key, false);
    return result;
  } catch (error) {
    if (!(error instanceof NodesHaveMet)) throw error;
    return run({ ...options, folders: { areShared: true, onMeeting } });
  }
}

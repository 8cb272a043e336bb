/** Offers `harness replay --files` and `--stacks` for the failures that they can explain. */
import type { DiskLoss } from '../../histories/disk-record.ts';
import { nsToSeconds } from '../core/time.ts';
import { HARNESS } from '../core/wording.ts';
import type { NextStep } from './story-data.ts';

/** Without the time of a crash, the replay takes the instant just before the violation. */
export const filesFlags = (loss: DiskLoss | undefined): string =>
  loss?.doneNs === undefined ? '--files' : `--files --at ${nsToSeconds(loss.doneNs).toFixed(3)}`;

/** `replayed` are the words that name the run. */
export const filesStep = (replayed: string, loss: DiskLoss | undefined): NextStep => ({
  kind: 'files',
  what: `Write out the files ${loss?.doneNs === undefined ? 'of all nodes just before the violation' : `that the crash of ${loss.node} has left`}`,
  command: `${HARNESS} replay ${replayed} ${filesFlags(loss)}`,
});

export const stacksStep = (replayed: string): NextStep => ({
  kind: 'debug',
  what: 'Print the stacks of all nodes just before the violation',
  command: `${HARNESS} replay ${replayed} --stacks`,
});

/** Converts the bugs in the summary of a campaign. */
import { kindOfRun } from '../core/run-kind.ts';

/** Up to 0.5.0, only the calls told that a simulated bug has real programs. */
export const presentBug = <Bug extends { readonly env: string; readonly calls?: unknown }>(bug: Bug) => ({
  hasRealPrograms: bug.calls !== undefined || kindOfRun(bug).hasRealPrograms,
  ...bug,
});

/** The two kinds of unknown verdict. Both make a run unknown, and they differ in what they do to a campaign. */
import type { Verdict } from './verdict.ts';

type Unknown = Extract<Verdict, { valid: 'unknown' }>;

/** The run gave no occasion for the check. Another run can make up for it. */
export const nothingToJudge = (because: string): Unknown => ({ valid: 'unknown', because, nothingToJudge: true });

/** The run may have a violation that the checker could not see, so no other run makes up for it. */
export const unknown = (because: string): Unknown => ({ valid: 'unknown', because, nothingToJudge: false });

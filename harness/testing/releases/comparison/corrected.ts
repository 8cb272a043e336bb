/** The results that differ from those of the last release, because that release was wrong. The changelog has each reason, too. */
import type { Correction } from './compare.ts';

export const LAST_RELEASE = '99504600';

export const CORRECTED: readonly Correction[] = [];

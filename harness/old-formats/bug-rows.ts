/** Converts the open causes of campaigns up to 0.3.0 to the rows that the history has for each bug today. */
import { basename, extname, join } from 'node:path';
import { openRun } from '../../histories/index.ts';
import { reproductionOf } from '../../histories/runs/opened-run.ts';
import { nameOf, needsIn } from '../campaign/bugs/identity.ts';
import { type BugRow, nightOf, type StoredCampaign } from '../campaign/database.ts';
import { unlessRefused } from '../core/errors.ts';
import { stringifyJson } from '../core/json.ts';
import { harnessVersions } from '../core/versions.ts';
import { parseReproduction } from '../plan/reproduction/read.ts';
import type { Reproduction } from '../plan/reproduction/reproduction.ts';
import { symptomOf } from '../runner/bug/symptom.ts';
import { openCauses } from './causes.ts';

/** The oldest of these campaigns kept no plans, but the run may still be in the store. */
export function rowsOfCauses(earlier: readonly StoredCampaign[], store: string): readonly BugRow[] {
  return openCauses(earlier)
    .toReversed()
    .map(({ row: { target, times, run }, failure: drawn, plan: kept, first }) => {
      const inStore = (): string | undefined => {
        const opened = run === null ? undefined : openRun(join(store, run));
        return opened && stringifyJson(reproductionOf(opened) ?? opened.plan);
      };
      const plan = kept ?? unlessRefused(inStore) ?? null;
      const events = plan === null ? undefined : reproductionIn(plan, target);
      const failure = events?.failure ?? drawn;
      const identity = { ...symptomOf(failure), ...(events && { needs: needsIn(events) }), isShrunk: false };
      const name = nameOf(basename(target, extname(target)), `${target} ${plan}`, identity);
      const nights = { firstNight: nightOf(first), nightBefore: null, hasPassed: false, nightsUnseen: 0 };
      return { name, target, identity, failure, plan, drawn: { times, run }, ...nights };
    });
}

/** Undefined if the plan has none, or is damaged. The campaign reports that when it reads the whole plan. */
function reproductionIn(plan: string, target: string): Reproduction | undefined {
  try {
    const { reproduction = null, madeWith = harnessVersions() } = JSON.parse(plan);
    return parseReproduction(reproduction, target, madeWith);
  } catch {
    return undefined;
  }
}

/** The verdict of a night. It lists what the night had to check beside its drawn runs, and gives all of that to `decide`. */
import type { Item, Validity } from '../../checkers/checker.ts';
import { broken, undecided } from '../runner/verdict/checklist.ts';
import { type Checklist, type Decision, decide } from '../runner/verdict/decide.ts';
import { type Bug, itemsOfBugs } from './bugs/bug.ts';
import type { Campaign } from './campaign.ts';
import { checklistsOf, demandsOf } from './checklists.ts';
import type { RunRecord } from './record.ts';
import type { DrawnTotals, Totals } from './totals.ts';

export interface NightVerdicts {
  /** An accepted bug is a violation, too. */
  readonly valid: Validity | 'crash';
  /** The verdict without the accepted bugs, which gives the exit code. */
  readonly rest: Validity | 'crash';
}

interface Night {
  readonly campaign: Campaign;
  readonly records: readonly RunRecord[];
  readonly totals: DrawnTotals & Pick<Totals, 'failedReplays'>;
  readonly bugs: readonly Bug[];
  readonly unreadable: readonly string[];
  /** A failed replay without its run, or a violation without its plan, cannot be matched with any bug, so no acceptance covers it. */
  readonly hasLostRun: boolean;
  readonly interrupted?: boolean;
}

/** The `parts` are those that explain the exit code. */
export function verdictsOfNight(night: Night): NightVerdicts & Pick<Decision, 'parts'> {
  const { campaign, records, totals } = night;
  const decisionOf = (ofInvalid: 'drawn' | 'accepted', more: readonly Item[]): Decision => {
    const beside: Checklist = { role: 'requested', items: [...problemsOf(night), ...more] };
    return decide([...checklistsOf(campaign, records, ofInvalid), beside], demandsOf(campaign, records.length));
  };
  const whole = decisionOf(
    'drawn',
    totals.failedReplays.map(({ checker }) => broken(checker)),
  );
  // Each violation belongs to a bug, and a bug that is not accepted is among the problems.
  const rest = whole.valid === false ? decisionOf('accepted', []) : whole;
  const verdictOf = ({ valid, hasCrashed }: Decision): Validity | 'crash' => (hasCrashed ? 'crash' : valid);
  return { valid: verdictOf(whole), rest: verdictOf(rest), parts: (rest.valid === false ? whole : rest).parts };
}

/** Nothing here has held, because only the drawn runs can make a night valid. */
function problemsOf({ campaign, records, totals, bugs, unreadable, hasLostRun, interrupted }: Night): readonly Item[] {
  const { planted, missing, idleEnvironments, idleTargets = [] } = totals;
  // A missing shard may have found the bugs that the others did not find.
  const missedBugs = missing.length === 0 && !interrupted ? planted.filter(({ found }) => found === 0) : [];
  return [
    ...itemsOfBugs(bugs, unreadable).filter(({ state }) => state !== 'held'),
    ...(hasLostRun ? [broken('replay')] : []),
    ...missedBugs.map(({ bug }) => broken(bug)),
    ...missing.map((because) => undecided('shards', because)),
    ...idleEnvironments.map((env) => undecided(env, 'No run took place there.')),
    // Another shard may have had the runs of a target.
    ...(campaign.shard.of > 1 ? [] : idleTargets.map((target) => undecided(target, 'It had no run.'))),
    ...(interrupted ? [undecided('interruption', 'The campaign was interrupted.')] : []),
    // Beside its accepted races, a run may have left another one undecided.
    ...records.flatMap(({ circumstances }) => (circumstances?.doubt ? undecided('serial', circumstances.doubt) : [])),
  ];
}

/** The verdict of a night. It lists what the night had to check beside its drawn runs, and gives all of that to `decide`. */
import type { Item, Validity } from '../../checkers/checker.ts';
import { undecided } from '../runner/verdict/checklist.ts';
import { type Checklist, decide } from '../runner/verdict/decide.ts';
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
}

export function verdictsOfNight(night: Night): NightVerdicts {
  const { campaign, records, totals } = night;
  const verdictOf = (ofInvalid: 'drawn' | 'accepted', more: readonly Item[]): Validity | 'crash' => {
    const beside: Checklist = { role: 'requested', items: [...problemsOf(night), ...more] };
    const lists = [...checklistsOf(campaign, records, ofInvalid), beside];
    const { valid, hasCrashed } = decide(lists, demandsOf(campaign, records.length));
    return hasCrashed ? 'crash' : valid;
  };
  const valid = verdictOf(
    'drawn',
    totals.failedReplays.map(({ checker }) => broken(checker)),
  );
  // Each invalid run belongs to a bug, and a bug that is not accepted is among the problems.
  return { valid, rest: valid === false ? verdictOf('accepted', []) : valid };
}

/** Nothing here has held, because only the drawn runs can make a night valid. */
function problemsOf({ records, totals, bugs, unreadable, hasLostRun }: Night): readonly Item[] {
  const { planted, missing, idleEnvironments } = totals;
  // A missing shard may have found the bugs that the others did not find.
  const missedBugs = missing.length === 0 ? planted.filter(({ found }) => found === 0) : [];
  return [
    ...itemsOfBugs(bugs, unreadable).filter(({ state }) => state !== 'held'),
    ...(hasLostRun ? [broken('replay')] : []),
    ...missedBugs.map(({ bug }) => broken(bug)),
    ...missing.map((because) => undecided('shards', because)),
    ...idleEnvironments.map((env) => undecided(env, 'No run took place there.')),
    // Beside its accepted races, a run may have left another one undecided.
    ...records.flatMap(({ circumstances }) => (circumstances?.doubt ? undecided('serial', circumstances.doubt) : [])),
  ];
}

const broken = (name: string): Item => ({ kind: 'check', name, state: 'broken' });

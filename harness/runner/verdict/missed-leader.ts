/** Judges faults that aim at the leader in a run in which no node has led. They have hit random nodes instead. */

import type { Item } from '../../../checkers/checker.ts';
import { nothingToJudge } from '../../../checkers/unknown.ts';
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import { aimsAtLeader } from '../../../nemesis/index.ts';
import { withSteps } from '../../../nemesis/scenarios/scenario.ts';
import type { Test } from '../../plan/test.ts';
import { type Checked, validityOf } from './checklist.ts';
import { isMissing } from './parts.ts';

const MISSED = 'hit random nodes, because no node ever reported that it leads.';
const CHECK_STATUS = 'Check role and primary in the status of the target.';
const ADD_STATUS = 'Add a status that says which node leads, or choose a shape that needs no leader.';
const CHANGE_SCENARIO = 'Add a status that says which node leads, or change this step of the scenario.';

/** `verdicts` are all those of the run. */
export function withMissedLeader(
  { plan, target, nemeses }: Test,
  verdicts: readonly NamedVerdict[],
): readonly NamedVerdict[] {
  if (!withSteps(nemeses).some(({ name }) => aimsAtLeader(name))) return verdicts;
  const program = target.run({ settings: plan.settings });
  const hasWrongStatus = program.kind === 'service' && program.status !== undefined;
  // A violation stands whichever node was hit, and a campaign may have drawn the shape.
  if (!hasWrongStatus && verdicts.some(({ verdict }) => verdict.valid === false)) return verdicts;
  const withMiss = (item: Item): Item => {
    const nemesis = nemeses.find(({ name }) => name === item.name);
    const step = nemesis?.scenario?.steps.find(({ name }) => aimsAtLeader(name));
    const { name } = step ?? item;
    if (item.state !== 'held' || !aimsAtLeader(name)) return item;
    const advice = hasWrongStatus ? CHECK_STATUS : step ? CHANGE_SCENARIO : ADD_STATUS;
    const because = `${name} ${MISSED} ${advice}`;
    return { ...item, state: 'nothing to judge', because, ...(!hasWrongStatus && !step && { lacksLeader: true }) };
  };
  return verdicts.map((one) => {
    const { verdict } = one;
    if (one.kind !== 'check' || one.name !== 'nemesis' || verdict.valid === false) return one;
    const checklist = verdict.checklist?.map(withMiss) ?? [];
    const because = checklist.find(isMissing)?.because;
    const judged = verdict.valid === true && because ? { ...verdict, ...nothingToJudge(because) } : verdict;
    return { ...one, verdict: { ...judged, checklist } };
  });
}

/** The result for a caller that is content with random victims, as a campaign is with a shape that it has drawn. */
export function withAnyVictim<T extends Checked>(result: T): T {
  if (!result.checklist?.some(({ lacksLeader }) => lacksLeader)) return result;
  const checklist = result.checklist.map(
    (item): Item => (item.lacksLeader ? { kind: item.kind, name: item.name, state: 'held' } : item),
  );
  if (checklist.some((item) => isMissing(item) && (item.kind === 'nemesis' || item.name === 'nemesis')))
    return { ...result, checklist };
  const { nemesis } = result.checkers;
  const passed = nemesis?.valid === 'unknown' && { nemesis: { valid: true, evidence: nemesis.evidence } };
  return { ...result, valid: validityOf(checklist), checkers: { ...result.checkers, ...passed }, checklist };
}

/** Judges faults that aim at the leader in a run in which no node has led. They have hit random nodes instead. */
import { mergeValidity, type Verdict } from '../../checkers/checker.ts';
import { aimsAtLeader } from '../../nemesis/index.ts';
import type { Test } from '../plan/test.ts';
import type { TestResult } from './result.ts';

type Verdicts = TestResult['checkers'];

const MISSED = 'hit random nodes, because no node ever reported that it leads.';
const CHECK_STATUS = 'Check role and primary in the status of the target.';
const ADD_STATUS = 'Add a status that says which node leads, or choose a shape that needs no leader.';
const CHANGE_SCENARIO = 'Add a status that says which node leads, or change this step of the scenario.';

/** `verdicts` are all others of the run. */
export function missedLeader({ plan, target, nemeses }: Test, verdicts: Verdicts): Verdicts {
  const { nemesis } = verdicts;
  const step = nemeses.flatMap(({ scenario }) => scenario?.steps ?? []).find(({ name }) => aimsAtLeader(name));
  const aimed = step ?? nemeses.find(({ name }) => aimsAtLeader(name));
  if (aimed === undefined || nemesis?.valid !== true) return {};
  const program = target.run({ settings: plan.settings });
  const hasWrongStatus = program.kind === 'service' && program.status !== undefined;
  // A violation stands whichever node was hit, and a campaign may have drawn the shape.
  if (!hasWrongStatus && Object.values(verdicts).some(({ valid }) => valid === false)) return {};
  const advice = hasWrongStatus ? CHECK_STATUS : step ? CHANGE_SCENARIO : ADD_STATUS;
  const because = `${aimed.name} ${MISSED} ${advice}`;
  return { nemesis: { ...nemesis, valid: 'unknown', because } };
}

/** Whether this verdict of `nemesis` says that faults of the leader have hit other nodes. */
export const hasMissedLeader = (verdict: { readonly because: string } | undefined): boolean =>
  verdict?.because.includes(MISSED) === true;

/** Whether this verdict of `nemesis` says only that the target may have no leader at all. */
export const lacksLeader = (verdict: Verdict | undefined): boolean =>
  verdict?.valid === 'unknown' && verdict.because.endsWith(ADD_STATUS);

/** The result for a caller that is content with random victims, as a campaign is with a shape that it has drawn. */
export function withAnyVictim(result: TestResult): TestResult {
  const { nemesis } = result.checkers;
  if (!lacksLeader(nemesis)) return result;
  const evidence = nemesis?.evidence;
  const checkers: Verdicts = { ...result.checkers, nemesis: { valid: true, ...(evidence && { evidence }) } };
  return { ...result, checkers, valid: mergeValidity(Object.values(checkers).map(({ valid }) => valid)) };
}

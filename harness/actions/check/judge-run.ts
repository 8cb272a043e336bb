/**
 * Judges a stored run again for `harness check`, by the promise that its target made then. What the history does not
 * show, such as broken invariants and crashed nodes, comes from the stored results. So the verdict is that of the run.
 */

import { join } from 'node:path';
import type { Item, Verdict } from '../../../checkers/checker.ts';
import type { LinearizableOptions } from '../../../checkers/linearizable/index.ts';
import { unknown } from '../../../checkers/unknown.ts';
import { type OpenedRun, planFile } from '../../../histories/index.ts';
import type { Op } from '../../../histories/op.ts';
import { isService, type Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { type Json, objectOf } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { promiseIn } from '../../definitions/promises/promise.ts';
import { readRecords } from '../../explain/stored-run.ts';
import { listOf, storedVerdicts } from '../../explain/stored-verdicts.ts';
import { presentResults } from '../../old-formats/results.ts';
import { foundIn } from '../../old-formats/verdicts.ts';
import { planOfRun, standInOf } from '../../plan/stored-plan.ts';
import { loadTargetOfPlan } from '../../plan/target-file.ts';
import { resolve, type Test } from '../../plan/test.ts';
import { CLIENT_PROGRAM, OWN_PARTS } from '../../runner/ending/failed-part.ts';
import { PROMISE_CHECKERS } from '../../runner/promises/verdict.ts';
import { notValid, type Verdicts } from '../../runner/result.ts';
import { checklistOf, validityOf, withDoubt } from '../../runner/verdict/checklist.ts';
import { beforeLostNode } from '../../runner/verdict/cluster-verdicts.ts';
import { addedCheckers, judgeRun, levelOf } from '../../runner/verdict/judge.ts';
import { withLostWrite } from '../../runner/verdict/lost-write.ts';
import { withDoubtOnHiddenValues } from './hidden-values.ts';
import type { Judgement } from './judgement.ts';

interface Context {
  readonly signal: AbortSignal;
  /** The folder in which the path of a target file begins. */
  readonly cwd: string;
  warn(text: string): void;
}

const NO_RESULTS =
  'The run has no stored verdicts, and its history does not show whether a node crashed, an invariant or an assertion ' +
  'broke, a log had a forbidden line, or the harness itself failed. Repeat the test, or check only the history with ' +
  '--model, --level or --checker.';

const MAY_BE_CAUSED =
  'But the run has no stored verdicts, so a failure of the harness or of a host may have caused this. Repeat the test, ' +
  'or check only the history with --model, --level or --checker.';

const CUT_HISTORY =
  'The stored history has fewer operations than the run had, as after a full disk, so the checkers keep their stored ' +
  'verdicts. Repeat the test.';

const NO_PROMISE: Verdicts = {
  workload: {
    valid: 'unknown',
    because: 'The run was not judged, and does not say what its target promised: choose --model, --level or --checker.',
  },
};

const KEPT =
  'Rules and invariants keep their verdicts from the run, as do checkers that need the values of secrets. If you have ' +
  'changed one of these, repeat the test.';

export async function rejudgeRun(run: OpenedRun, options: LinearizableOptions, context: Context): Promise<Judgement> {
  const startedAt = performance.now();
  const { test, isGuess } = await testOfRun(run, context);
  const { history, warnings } = run.history();
  for (const warning of warnings) context.warn(warning);
  const stored = verdictsIn(run.results, history);
  const part = beforeLostNode(test.plan, stored.nodes, history);
  const judged = await judgeRun(test, part, undefined, context.signal, options);
  const mayHaveLoss = kindOfRun(test.plan).hasRealPrograms && judged.valid === false;
  const named = mayHaveLoss
    ? withLostWrite(judged.checkers, { history, states: readRecords(run).states ?? [] })
    : judged.checkers;
  // Hiding a secret has changed what these checkers compare, so their stored verdicts count.
  const ofSecrets = listOf(objectOf(run.results).judgedWithSecrets);
  // An interruption does not take back a violation.
  const cutShort = Object.keys(stored).filter(
    (name) => context.signal.aborted && stored[name]?.valid === false && named[name]?.valid === 'unknown',
  );
  const again = without(named, [...ofSecrets, ...sharedNames(run.results), ...cutShort]);
  const hasResults = Object.keys(stored).length > 0;
  const kept = hasResults ? stored : NO_PROMISE;
  const invoked = history.filter(({ process, type }) => process !== 'nemesis' && type === 'invoke').length;
  const isCut = invoked < Number(objectOf(run.results).operations);
  // The default checkers may be stricter than those of the run, or more lenient, so a guess decides nothing.
  const all = isGuess || isCut ? kept : merged(stored, again);
  const withDoubts = withDoubtOnHiddenValues(all, { history, stored, ofWorkload: ofWorkload(test) });
  // Only the results tell whether a proxy, a disk, a machine or the simulation of a service has failed.
  const hasOwnParts = isService(test.target) || !kindOfRun(test.plan).hasVirtualTime;
  const known = { valid: judged.valid, checkers: hasResults || !hasOwnParts ? withDoubts : unproven(withDoubts) };
  const lack = hasResults ? isCut && CUT_HISTORY : NO_RESULTS;
  const { checkers } = lack ? withDoubt(known, 'results', lack) : known;
  // A reason from the history, such as the place of an endless loop, comes before the missing results.
  const [, problem] = notValid(known.checkers)[0] ?? notValid(checkers)[0] ?? [];
  const { finding, witness } = problem?.valid === false ? problem : {};
  const { algorithm } = judged.checkers.linearizable?.evidence ?? {};
  return {
    source: run.path,
    valid: validityOf(checklistOf({ checkers })),
    model: test.workload.model ?? null,
    algorithm: typeof algorithm === 'string' ? algorithm : 'none',
    operations: judged.operations,
    elapsedMs: performance.now() - startedAt,
    ...(problem && { because: problem.because }),
    ...(finding && { finding }),
    ...(witness === undefined ? {} : { witness }),
    checkers,
  };
}

/** `isGuess`: the test has the built-in workload of that name, and the target may have promised something else. */
async function testOfRun(run: OpenedRun, context: Context): Promise<{ test: Test; isGuess: boolean }> {
  const file = join(run.path, planFile);
  const promise = promiseIn(run.plan.promise, file);
  const testWith = (target: Target | undefined): Test => {
    const test = resolve(planOfRun(run, target), target);
    const promises = { ...test.target.promises, powerFailureLosesSeconds: promise?.lostSeconds };
    return { ...test, target: { ...test.target, promises } };
  };
  const standIn = standInOf(run.plan, file);
  if (standIn === undefined || run.plan.protocol !== undefined) return { test: testWith(standIn), isGuess: false };
  const isKnown = promise !== undefined && promise.workload !== 'own';
  // The stand-in is refused if the run had a workload or a nemesis that only the target has.
  const withoutFile = await orRefusal(async () => testWith(standIn));
  if (isKnown && !(withoutFile instanceof UserError)) return { test: withoutFile, isGuess: false };
  const withFile = await orRefusal(async () => {
    const target = await targetOfRun(run, context);
    // The programs of the nodes need not be installed here.
    return testWith({ ...target, refuse: () => undefined, ...(promise && { isolation: () => promise.level }) });
  });
  if (!(withFile instanceof UserError)) return { test: withFile, isGuess: false };
  if (withoutFile instanceof UserError) throw withFile;
  context.warn(
    `the checkers keep their stored verdicts, because only the target file says what the run promised: ${withFile.message}`,
  );
  return { test: withoutFile, isGuess: true };
}

const orRefusal = <T>(work: () => Promise<T>): Promise<T | UserError> =>
  work().catch((error: unknown) => {
    if (error instanceof UserError) return error;
    throw error;
  });

async function targetOfRun({ plan, path }: OpenedRun, { cwd, warn }: Context): Promise<Target> {
  const file = join(path, planFile);
  const { own, remark } = await loadTargetOfPlan(plan, file, cwd, 'check');
  if (own === undefined || own.name !== plan.target)
    throw new UserError(`${file}: ${own?.file?.path} is not the target ${plan.target}: check the run in its project`);
  if (remark !== undefined) warn(`${remark}. ${KEPT}`);
  return own;
}

/** The names of the checkers that the workload brings, and of the general ones that it adjusts. */
const ofWorkload = (test: Test): readonly string[] =>
  [
    ...test.workload.checkers({ ...test.plan, ...levelOf(test), bounds: {} }),
    ...addedCheckers(test).flatMap(({ checker, isAdjusted }) => (isAdjusted ? [checker] : [])),
  ].map(({ name }) => String(name));

/** A checker of the user may have the name of a verdict that only the run could give, and must not replace it. */
function sharedNames(results: Json | undefined): readonly string[] {
  const items = listOf(objectOf(results).checklist).map(objectOf);
  const namesOf = (wanted: Item['kind']): readonly string[] =>
    items.flatMap(({ kind, name }) => (kind === wanted ? String(name) : []));
  const ofHarness = [...namesOf('check'), ...(namesOf('promise').length > 0 ? Object.values(PROMISE_CHECKERS) : [])];
  return namesOf('checker').filter((name) => ofHarness.includes(name));
}

const unproven = (verdicts: Verdicts): Verdicts =>
  Object.fromEntries(
    Object.entries(verdicts).map(([name, verdict]) => [
      name,
      verdict.valid === false ? unknown(`${verdict.because.split('\n', 1)[0]} ${MAY_BE_CAUSED}`) : verdict,
    ]),
  );

const without = (verdicts: Verdicts, names: readonly Json[]): Verdicts =>
  Object.fromEntries(Object.entries(verdicts).filter(([name]) => !names.includes(name)));

function merged(stored: Verdicts, judged: Verdicts): Verdicts {
  // The history does not show that a machine, the simulation or another part has failed, and the system would be blamed.
  if (['machines', 'simulation', OWN_PARTS, CLIENT_PROGRAM].some((name) => name in stored)) return stored;
  // Nor does it show that the faults of the leader hit other nodes.
  const { nemesis } = stored;
  // A run that a violation has stopped does not list the checkers that needed its end.
  const isInvalid = Object.values(stored).some(({ valid }) => valid === false);
  const unlisted = Object.keys(judged).filter(
    (name) => isInvalid && !(name in stored) && judged[name]?.valid === 'unknown',
  );
  return { ...stored, ...without(judged, unlisted), ...(nemesis && { nemesis }) };
}

function verdictsIn(results: Json | undefined, history: readonly Op[]): Verdicts {
  return Object.fromEntries(
    storedVerdicts(results).map((stored) => {
      // `storedVerdicts` has checked `valid`, and `foundIn` gives a violation its reason.
      const verdict = objectOf(objectOf(presentResults(results).checkers)[stored.checker]) as Verdict;
      return [stored.checker, verdict.valid === false ? { ...verdict, ...foundIn(stored, history) } : verdict];
    }),
  );
}

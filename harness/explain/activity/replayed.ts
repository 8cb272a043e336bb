/**
 * Gets an activity from one replay, so that runs need not record it. A replay counts only if it is the same run: that of
 * a stored run must repeat its history and its messages, and that of a shrunk run must fail in its way.
 */

import type { Op, OpenedRun } from '../../../histories/index.ts';
import { UserError, unlessRefused } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { NS_PER_MS, NS_PER_S } from '../../core/time.ts';
import { tokens } from '../../core/tokens.ts';
import { nodeNames, repeatsOnlyBySeed, type TestPlan } from '../../plan/plan.ts';
import { tryRun } from '../../runner/run.ts';
import type { Trying } from '../../runner/run-options.ts';
import { checkingOnly } from '../../search/search.ts';
import { Divergence } from '../divergence.ts';
import { toldVerdicts } from '../stored-verdicts.ts';
import { explainViolation } from '../story.ts';
import { instant } from '../telling.ts';
import { type Activity, inOrder } from './activity.ts';
import type { Replayed } from './kept.ts';
import { isStandstill, standstillIn } from './loop.ts';
import { focusOf, type Told, violationSteps, withFaults } from './outline.ts';
import { ActivityRecorder, type Wanted } from './recorder.ts';
import { replayedSteps } from './replayed-steps.ts';
import { SERVICE_NOTE, UNCHANGED_NOTE } from './services.ts';

export interface Replay extends Trying {
  readonly plan: TestPlan;
  /** Default: all nodes, until shortly after the violation. */
  readonly wanted?: Wanted | undefined;
}

const EVENTS_BEFORE_VIOLATION = 20_000;
const AFTER_VIOLATION_NS = 50 * NS_PER_MS;
/** The replay goes on for so long, to see which of the last messages are lost. */
const OVERRUN_NS = NS_PER_S;
const ALL = Number.POSITIVE_INFINITY;

/** Throws a UserError if the replay is another run. */
export const replayOriginal = (run: OpenedRun, told: Told, replay: Replay): Promise<Replayed> =>
  tokens.keepDuring(async () => {
    const { plan, signal } = replay;
    const [{ history }, log] = [run.history(), unlessRefused(() => run.messages())];
    const toNs = (focusOf(told, history.at(-1)?.time ?? 0) ?? ALL) + AFTER_VIOLATION_NS;
    const wanted = replay.wanted ?? { nodes: nodeNames(plan), toNs, mostEvents: EVENTS_BEFORE_VIOLATION };
    // The bytes of TLS differ between two runs of one seed.
    const messages = log && programOf(replay).kind === 'service' ? { sentNs: log.sentNs } : log;
    const [stop, divergence] = [new AbortController(), new Divergence(history, messages)];
    const follow = (timeNs: number, compare: () => void): void => {
      if (stop.signal.aborted) return;
      compare();
      if (divergence.fromNs < ALL || timeNs > recorder.toNs + OVERRUN_NS || divergence.nextNs === ALL) stop.abort();
    };
    const recorder = new ActivityRecorder(wanted, (timeNs, message, _from, _to, bytes) =>
      follow(timeNs, () => divergence.sent(timeNs, message, bytes)),
    );
    const onOp = (op: Op): void => follow(op.time, () => divergence.op(op));
    const ending = AbortSignal.any([stop.signal, ...(signal ? [signal] : [])]);
    await tryRun(plan, { ...replay, signal: ending }, { observer: recorder, onOp });
    if (signal?.aborted) throw new UserError('the replay was interrupted');
    const differsNs = stop.signal.aborted ? divergence.fromNs : divergence.nextNs;
    if (differsNs < ALL && differsNs <= Math.min(recorder.toNs, replay.wanted ? ALL : toNs - AFTER_VIOLATION_NS))
      throw new UserError(`a replay differs from the stored run from ${instant(differsNs)} on`);
    recorder.toNs = Math.min(recorder.toNs, differsNs - 1);
    return resultOf(replay, { of: 'original', recorder, history, told });
  });

/** For the plan of a reproduction or of a bug's file. Throws a UserError if it does not fail. */
export const replayFailing = (replay: Replay): Promise<Replayed> =>
  tokens.keepDuring(async () => {
    const { plan, wanted = { nodes: nodeNames(plan), toNs: ALL, mostEvents: ALL } } = replay;
    const failure = plan.reproduction?.failure;
    const recorder = new ActivityRecorder(wanted);
    const history: Op[] = [];
    const judging = failure ? checkingOnly(failure) : {};
    const result = await tryRun(plan, replay, { observer: recorder, judging, onOp: (op) => history.push(op) });
    if (result === undefined) throw new UserError('the replay was interrupted');
    const violations = toldVerdicts(result as unknown as Json).filter(({ valid }) => valid === false);
    const verdict = violations.find(({ checker }) => checker === failure?.checker) ?? violations[0];
    if (verdict === undefined || result.reproduction?.failed === false)
      throw new UserError('it no longer fails in the same way');
    const { headline, witness } = explainViolation({}, verdict, { history, states: recorder.states });
    const told = { verdict: false, checker: verdict.checker, headline, witness, behind: verdict.finding?.behind };
    return resultOf(replay, { of: failure ? 'shrunk' : 'original', recorder, history, told });
  });

const programOf = ({ plan, target }: Replay) => target.run({ bug: plan.bug ?? undefined, settings: plan.settings });

interface Recording extends Pick<Activity, 'of'> {
  readonly recorder: ActivityRecorder;
  readonly history: readonly Op[];
  readonly told: Told;
}

function resultOf(replay: Replay, { of, recorder, history, told }: Recording): Replayed {
  const [program, nodes, endNs] = [programOf(replay), nodeNames(replay.plan), history.at(-1)?.time ?? 0];
  const focusNs = focusOf(told, endNs);
  if (replay.wanted === undefined)
    recorder.keepLast(EVENTS_BEFORE_VIOLATION, Math.min(recorder.toNs, (focusNs ?? endNs) + AFTER_VIOLATION_NS));
  const own = replayedSteps(recorder, program, told);
  const steps = inOrder(withFaults(own, history, nodes), violationSteps(told, focusNs));
  const isUndecoded = own.some(({ entries }) => entries.some(({ kind, fields }) => kind === 'in' && !fields));
  const advice = 'Messages that are no JSON have fields only if decodeMessage of the target reads them.';
  const ofService = repeatsOnlyBySeed(replay.plan) ? UNCHANGED_NOTE : SERVICE_NOTE;
  const notes = program.kind === 'service' ? [ofService] : isUndecoded ? [advice] : [];
  const [fromNs, toNs] = [recorder.fromNs, Math.min(recorder.toNs, endNs)];
  const activity: Activity = { of, source: 'replay', nodes, steps, fromNs, toNs, endNs, focusNs, notes };
  return isStandstill(told) && !replay.wanted
    ? {
        activity,
        standstill: { ...standstillIn(activity, recorder.states), ...(told.behind && { behind: told.behind }) },
      }
    : { activity };
}

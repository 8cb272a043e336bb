/**
 * Tells the checker `liveness` what the refusals of an API mean after healing. A shop that is sold out refuses orders and
 * serves its clients. An API that refuses new orders since a restart does not, but no history proves that. So refusals
 * can make a verdict unknown, and only errors and silence make it invalid.
 */

import type { AnyChecker, Verdict } from '../../../checkers/checker.ts';
import { FEW } from '../../../checkers/each-kind.ts';
import { hadFaults, healedAt, healingText, isRecoveryOver, underLoad } from '../../../checkers/nemesis.ts';
import { isSentOnce } from '../../../histories/api-requests.ts';
import { isRestartEvent } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { isCallEvent } from '../../../histories/outside-calls.ts';
import { msToNs, secondsToNs } from '../../core/time.ts';
import { RETRY_DELAY_MS } from '../ending.ts';
import type { JudgingOptions } from '../workload.ts';
import { groupBy } from './evaluation.ts';
import { isAnswer, isRefusal, NOT_SENT } from './ledger.ts';
import { beforeProbe } from './pages.ts';
import { ENOUGH_REFUSALS, endsAfterHealing, isFault, named, Refusals } from './refusals.ts';
import { isRuleEvent } from './rule-event.ts';
import type { RequestShape } from './shapes.ts';

export const withRefusalsAsService = (
  liveness: AnyChecker,
  shapes: readonly RequestShape[],
  {
    recoverySeconds = Number.POSITIVE_INFINITY,
    reproduction,
  }: Pick<JudgingOptions, 'recoverySeconds' | 'reproduction'>,
): AnyChecker => ({
  ...liveness,
  async check(whole, signal): Promise<Verdict> {
    const history = beforeProbe(whole);
    const working = succeededIn(history.filter(({ value }) => !isSentOnce(value)));
    if (working.size === 0) return { valid: 'unknown', because: 'No request has ever succeeded.' };
    // A request that has never succeeded says nothing about the recovery.
    const judged = withoutUnsent(history).filter((op) =>
      op.process === 'nemesis' ? !isRuleEvent(op) && !isCallEvent(op) && !isRestartEvent(op) : working.has(op.f),
    );
    const judge = (isService: (op: Op) => boolean) =>
      liveness.check(
        judged.map((op): Op => (isService(op) ? { ...op, type: 'ok' } : op)),
        signal,
      );
    const ends = endsAfterHealing(judged);
    const again = succeededIn(ends);
    const refusals = new Refusals(judged, shapes);
    const haveStopped = haveStoppedAtRefusals(judged, recoverySeconds);
    const excused = [...working].filter((name) => {
      const own = named(ends, name);
      // The operations of a reproduction are fixed, so its clients cannot try again.
      if (reproduction === undefined ? haveStopped : !hasInsisted(own))
        return again.has(name) || refusals.isNatural(name) || !wasRefusedForLong(judged, name);
      // Refusals can hide errors: too high a refund is refused, and every other one gets 500.
      return refusals.areRight(name, ends) && !endsWithErrors(own);
    });
    const verdict = await judge((op) => excused.includes(op.f) && isRefusal(op));
    const [missing, healing] = [[...working].filter((name) => !again.has(name)), healingText(history)];
    if (verdict.valid === true) {
      const refused = missing.filter((name) => ends.some(({ f }) => f === name));
      const unseen = refused.map((name) => `a success of ${name} after ${healing}, because it was always refused`);
      const all = [verdict.evidence?.unseen ?? [], unseen].flat();
      return unseen.length === 0 ? verdict : { ...verdict, evidence: { ...verdict.evidence, unseen: all } };
    }
    const broken = again.size === 0 ? [] : missing.filter((name) => hasHardlyWorked(judged, name));
    const lenient = await judge((op) => isAnswer(op) || (broken.includes(op.f) && op.type !== 'invoke'));
    if (lenient.valid === false) return lenient;
    const names = new Intl.ListFormat('en').format(missing.filter((name) => !excused.includes(name)));
    const doubt =
      broken.length > 0 ? `But ${broken[0]} hardly worked without faults either: check its inputs.` : doubtOf(history);
    const sentences = [
      ...(names === '' ? [] : [`${names} had succeeded before, but did not after ${healing}.`]),
      verdict.because,
      ...(lenient.valid === true ? [doubt] : []),
    ];
    return { valid: 'unknown', because: sentences.join(' '), ...(verdict.evidence && { evidence: verdict.evidence }) };
  },
});

const doubtOf = (history: readonly Op[]): string =>
  `The API still answers, so this may be right, for example if a stock has run out.${hadFaults(history) ? ' Otherwise look for a lock or a session that a fault has broken.' : ''} If a rate limit or a worker needs more time, raise --recovery.`;

/**
 * Whether the clients had time to try again after a refusal, and none did. A stored run may end like this, and one
 * refusal shows nothing against a request.
 */
function haveStoppedAtRefusals(history: readonly Op[], recoverySeconds: number): boolean {
  const working = succeededIn(underLoad(history));
  const refused = new Set<Op['process']>();
  const limitNs = (history[healedAt(history) ?? -1]?.time ?? 0) + secondsToNs(recoverySeconds);
  for (const op of endsAfterHealing(history).filter(({ f }) => working.has(f))) {
    if (refused.has(op.process) || op.time + msToNs(2 * RETRY_DELAY_MS) > limitNs) return false;
    if (isRefusal(op)) refused.add(op.process);
  }
  return isRecoveryOver(history);
}

const hasInsisted = (ends: readonly Op[]): boolean =>
  groupBy(ends.filter(isRefusal), ({ process }) => process).some(({ length }) => length >= FEW);

/** Under load, the clients have always gone on trying. */
function wasRefusedForLong(history: readonly Op[], name: string): boolean {
  const own = named(underLoad(history), name);
  return own.slice(own.findLastIndex(({ type }) => type === 'ok') + 1).filter(isRefusal).length >= ENOUGH_REFUSALS;
}

export const succeededIn = (history: readonly Op[]): ReadonlySet<string> =>
  new Set(history.filter(({ type }) => type === 'ok').map(({ f }) => f));

const endsWithErrors = (ends: readonly Op[]): boolean =>
  ends.slice(-ENOUGH_REFUSALS / 2).some((op) => op.type !== 'ok' && !isRefusal(op));

/** The request itself may be wrong: one that always sends the same e-mail address succeeds once, and then gets 500. */
function hasHardlyWorked(history: readonly Op[], name: string): boolean {
  const firstFaultNs = history.find(isFault)?.time ?? Number.POSITIVE_INFINITY;
  const own = named(history, name);
  const successes = own.filter(({ type }) => type === 'ok').length;
  const errors = own.filter(({ type, time }) => type === 'info' && time < firstFaultNs).length;
  return successes < Math.min(FEW, errors);
}

/** A shrunk run may lack the request whose answer another one needs. That is no failure of the API. */
function withoutUnsent(history: readonly Op[]): readonly Op[] {
  const invocations = new Map<Op['process'], Op>();
  const unsent = new Set<Op | undefined>();
  for (const op of history) {
    if (op.type === 'invoke') invocations.set(op.process, op);
    else if (op.type === 'fail' && op.error?.startsWith(NOT_SENT)) unsent.add(op).add(invocations.get(op.process));
  }
  return history.filter((op) => !unsent.has(op));
}

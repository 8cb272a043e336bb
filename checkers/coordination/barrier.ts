/**
 * Checks barriers: nobody passes before all parties have come, and nobody waits in vain after another one has passed. A
 * barrier at which too few clients came may stay closed.
 */

import { msToNs } from '../../harness/core/time.ts';
import type { Operation } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import { type BarrierOps, type Key, SAFE_LEASE_SHARE } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { judgeKeys, type Violation, violation } from '../contents/history.ts';
import { inEachOrder } from '../event-orders.ts';
import { scalarText } from '../models/texts.ts';
import { nothingToJudge } from '../unknown.ts';
import { returned } from '../violation.ts';

type Enter = Operation<BarrierOps>;
type Answered = Extract<Enter, { outcome: 'ok' }>;

/** The checker `barrier`, for clients that wait for each other. */
export const barrierChecker: Checker<BarrierOps> = {
  name: 'barrier',
  summary: 'Nobody passes a barrier before all have come, and nobody waits after another one has passed.',
  check: inEachOrder(async (history) => {
    let passed = 0;
    const verdict = judgeKeys<BarrierOps>(history, (operations, key) => {
      const answered = operations.filter((one) => one.outcome === 'ok');
      const passes = answered.filter(({ output }) => output.passed);
      passed += passes.length;
      const [first] = passes.toSorted((a, b) => a.return - b.return);
      const earliest = passes.filter(({ returnTime }) => returnTime === first?.returnTime);
      const waiting = answered.filter(({ output }) => !output.passed);
      return {
        verdict: first && (passedEarly(earliest, operations, key) ?? waitedInVain(first, waiting, key)),
        counts: { passed: passes.length, waited: waiting.length },
      };
    });
    return verdict.valid === true && passed === 0 ? nothingToJudge('Nobody has passed a barrier.') : verdict;
  }),
};

/** A client that enters twice counts once. */
function passedEarly(
  passes: readonly Answered[],
  operations: readonly Enter[],
  key: Key | undefined,
): Violation | undefined {
  for (const pass of passes) {
    const { parties } = pass.input;
    const came = operations.filter((one) => !precedes(pass, one));
    const { size } = new Set(came.map(({ input }) => input.owner));
    if (size >= parties) continue;
    const because =
      `Client ${pass.process} passed ${nameOf(key)} at ${returned(pass)}, ` +
      `when only ${size} of ${parties} clients had come.`;
    return violation<BarrierOps>('barrier-opened-early', because, describe, ...came, pass);
  }
  return undefined;
}

/** A client looks a last time when its own clock says that it has waited long enough, and clocks can be a little fast. */
function waitedInVain(first: Answered, waiting: readonly Answered[], key: Key | undefined): Violation | undefined {
  const late = waiting.find(
    ({ callTime, input }) => first.returnTime < callTime + msToNs(input.timeoutMs * SAFE_LEASE_SHARE),
  );
  if (late === undefined) return undefined;
  const because =
    `Client ${late.process} waited at ${nameOf(key)} until ${returned(late)} in vain, ` +
    `although client ${first.process} had passed it at ${returned(first)}.`;
  return violation<BarrierOps>('barrier-stayed-closed', because, describe, first, late);
}

const nameOf = (key: Key | undefined): string => (key === undefined ? 'the barrier' : `the barrier ${scalarText(key)}`);

function describe(operation: Enter): string {
  if (operation.outcome !== 'ok') return 'enter -> unknown';
  return operation.output.passed ? 'enter -> passed' : 'enter -> still closed';
}

/** The workloads `g-counter` and `pn-counter`: clients add to one counter, which every node must have right in the end. */

import type { Checker, Verdict } from '../../../checkers/checker.ts';
import { finalCount, possibleSums } from '../../../checkers/contents/counter.ts';
import { violation } from '../../../checkers/contents/history.ts';
import { NOT_SETTLED, QUIET_SECONDS, settledAtNs } from '../../../checkers/contents/settled.ts';
import { counter } from '../../../checkers/models/counter.ts';
import { nothingToJudge } from '../../../checkers/unknown.ts';
import { returned } from '../../../checkers/violation.ts';
import type { Invocation, Op, Operation } from '../../../histories/op.ts';
import { operationsOf } from '../../../histories/operations.ts';
import type { CounterOps } from '../../../histories/vocabularies.ts';
import { from } from '../../generators/basic.ts';
import { ask, whole } from './requests.ts';
import { type MaelstromWorkload, maelstromWorkload, readAfterQuiet, stricter, withEvidence } from './workload.ts';

type Read = Extract<Operation<CounterOps>, { f: 'read'; outcome: 'ok' }>;

const read: Invocation<CounterOps> = { f: 'read', value: {} };

const settledCount: Checker<CounterOps> = {
  ...finalCount,
  async check(history, signal) {
    const settledNs = settledAtNs(history, ({ f }) => f === 'add');
    const operations = operationsOf(history);
    const final = operations.filter(
      (one): one is Read => one.f === 'read' && one.outcome === 'ok' && one.callTime >= settledNs,
    );
    const events = new Set(final.flatMap(({ id, completion }) => [id, completion]));
    const judged = history.filter(({ f, index }) => f === 'add' || events.has(index));
    const verdict = await finalCount.check(judged, signal);
    const acknowledged = operations.flatMap((one) =>
      one.f === 'add' && one.outcome === 'ok' ? [one.input.delta] : [],
    );
    const open = operations.flatMap((one) => (one.f === 'add' && one.outcome === 'info' ? [one.input.delta] : []));
    const sum = acknowledged.reduce((total, delta) => total + delta, 0);
    return withEvidence(await completed(verdict, final, judged, signal), {
      finalReads: final.map(({ output }) => output.value),
      acceptable: possibleSums(sum, open),
    });
  },
};

async function completed(
  verdict: Verdict,
  final: readonly Read[],
  history: readonly Op<CounterOps>[],
  signal: AbortSignal,
): Promise<Verdict> {
  if (verdict.valid === false) {
    const lenient = history.map((op) => (op.type === 'fail' ? { ...op, type: 'info' as const } : op));
    const passes = (await finalCount.check(lenient, signal)).valid !== false;
    return passes ? stricter(verdict, 'lets an add count even after a definite error') : verdict;
  }
  const [first] = final;
  if (first === undefined) return nothingToJudge(NOT_SETTLED);
  const other = final.find(({ output }) => output.value !== first.output.value);
  if (other === undefined) return verdict;
  const because =
    `The counter has two values in the end: client ${first.process} read ${first.output.value}, ` +
    `but client ${other.process} read ${other.output.value} at ${returned(other)}.`;
  return stricter(
    violation('final-reads-differ', because, counter.describe, first, other),
    'does not compare final reads',
  );
}

const counterWorkload = (name: string, summary: string, { lowest, reads }: { lowest: number; reads: number }) =>
  maelstromWorkload<CounterOps>({
    name,
    summary,
    independent: { reads: ['read'] },
    needsEveryNode: true,
    quietSeconds: QUIET_SECONDS,
    generator: () =>
      from(({ random }) => (random.chance(reads) ? read : { f: 'add', value: { delta: random.between(lowest, 4) } })),
    finalGenerator: () => readAfterQuiet(read),
    checkers: () => [settledCount],
    async invoke(request, { f, value }) {
      if (f === 'add') {
        await ask(request, { body: { type: 'add', delta: value.delta } });
        return value;
      }
      const answer = await ask(request, { body: { type: 'read' }, answer: { value: whole }, isRead: true });
      return { value: answer.value as number };
    },
  });

export const gCounter: MaelstromWorkload = counterWorkload(
  'g-counter',
  'Clients add to one counter: in the end every node must have the sum.',
  { lowest: 0, reads: 2 / 3 },
);

export const pnCounter: MaelstromWorkload = counterWorkload(
  'pn-counter',
  'Clients add to one counter and subtract from it: in the end every node must have the sum.',
  { lowest: -5, reads: 1 / 2 },
);

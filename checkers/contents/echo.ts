/** Maelstrom's echo test: every request gets its payload back. A timeout or an error is a failure, too. */

import type { Op } from '../../histories/op.ts';
import { canonical } from '../../histories/values.ts';
import type { EchoOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { scalarText } from '../models/texts.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { invalid, operationAt, returned, shownWithCulprit } from '../violation.ts';

/** The checker `echo`, for answers that repeat their request. */
export const echo: Checker<EchoOps> = {
  name: 'echo',
  summary: 'Every request is answered with its own payload.',
  async check(history) {
    const open = new Map<number, Op<EchoOps>>();
    let echoes = 0;
    for (const op of history) {
      if (op.process === 'nemesis') continue;
      if (op.type === 'invoke') {
        open.set(op.process, op);
        continue;
      }
      const { value } = (open.get(op.process) ?? op).value;
      open.delete(op.process);
      if (op.type === 'ok' && canonical(op.value.echoed) === canonical(value)) {
        echoes++;
        continue;
      }
      const got =
        op.type === 'ok'
          ? `${scalarText(op.value.echoed)} back`
          : `no echo (${(op.error ?? op.type).split('\n', 1).join().slice(0, 200)})`;
      const request = operationAt(history, op.index);
      const because = `Client ${op.process} sent ${scalarText(value)}, but got ${got}${request ? ` at ${returned(request)}` : ''}.`;
      const operations = shownWithCulprit([request], ({ text }) => text);
      return { ...invalid('wrong-echo', because, { operations }), evidence: { echoes } };
    }
    const [waiting] = open.keys();
    if (waiting !== undefined) return unknown(`The history ends before client ${waiting} got its answer.`);
    return echoes === 0
      ? nothingToJudge('Nothing was sent: there is nothing to judge.')
      : { valid: true, evidence: { echoes } };
  },
};

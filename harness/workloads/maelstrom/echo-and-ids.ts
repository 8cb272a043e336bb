/** The workloads `echo` and `unique-ids`, whose nodes need not talk to each other. */

import type { Checker } from '../../../checkers/checker.ts';
import { echo as echoes } from '../../../checkers/contents/echo.ts';
import { linearizable } from '../../../checkers/linearizable/index.ts';
import { uniqueIds as model } from '../../../checkers/models/unique-ids.ts';
import { nothingToJudge } from '../../../checkers/unknown.ts';
import { faultEventOf, fieldsIn } from '../../../histories/faults.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { canonical, withSharedValues } from '../../../histories/values.ts';
import type { EchoOps, Element, UniqueIdsOps } from '../../../histories/vocabularies.ts';
import { traitsOf } from '../../../nemesis/index.ts';
import { secondsToNs } from '../../core/time.ts';
import { from, repeat } from '../../generators/basic.ts';
import { anything, ask, isUnanswered, malformationIn } from './requests.ts';
import { maelstromWorkload, TIMEOUT_SECONDS, untilOneIsServed, withEvidence } from './workload.ts';

const payloads = from<Invocation<EchoOps>>(({ random }) => ({
  f: 'echo',
  value: { value: `Please echo ${random.int(128)}` },
}));

const everyEcho: Checker<EchoOps> = {
  ...echoes,
  async check(history, signal) {
    const judged = withoutExcused(history);
    if (judged.length === history.length || judged.some(({ type }) => type === 'invoke'))
      return echoes.check(judged, signal);
    return nothingToJudge('No request got an echo.');
  },
};

export const echo = maelstromWorkload<EchoOps>({
  name: 'echo',
  summary: 'Clients send texts: each must come back.',
  independent: { reads: ['echo'] },
  generator: () => payloads,
  finalGenerator: () => untilOneIsServed(payloads),
  checkers: () => [everyEcho],
  async invoke(request, { value: { value } }) {
    const answer = await ask(request, { body: { type: 'echo', echo: value }, answer: { echo: anything } });
    return { value, echoed: answer.echo as Element };
  },
});

/** Real timers can fire a little early. */
const FULL_WAIT_NS = secondsToNs(TIMEOUT_SECONDS * 0.99);

/**
 * A correct node misses a request if it is paused, or if its client gives up early. Maelstrom has neither. Malformed
 * answers are left out because another checker explains them.
 */
function withoutExcused(history: readonly Op<EchoOps>[]): readonly Op<EchoOps>[] {
  const calls = new Map<Op['process'], Op>();
  const excused = new Set<Op>();
  let hasFault = false;
  for (const op of history) {
    const { nemesis = '', decision } = faultEventOf(op) ?? {};
    hasFault ||=
      decision !== undefined && (!traitsOf(nemesis).isBetweenNodes || fieldsIn(decision)?.withClients === true);
    if (op.type === 'invoke') calls.set(op.process, op);
    const call = calls.get(op.process) ?? op;
    const isExcused = isUnanswered(op) && (hasFault || op.time - call.time < FULL_WAIT_NS);
    if (isExcused || malformationIn(op) !== undefined) excused.add(call).add(op);
  }
  return history.filter((op) => !excused.has(op));
}

const requests = repeat<Invocation<UniqueIdsOps>>({ f: 'generate', value: {} });

export const uniqueIds = maelstromWorkload<UniqueIdsOps>({
  name: 'unique-ids',
  summary: 'Clients request identifiers: none may be returned twice.',
  independent: { reads: [] },
  generator: () => requests,
  finalGenerator: () => untilOneIsServed(requests),
  checkers({ bounds }) {
    const distinct = linearizable(model, bounds);
    const check: typeof distinct.check = async (history, signal) => {
      // An id can be a list or an object.
      const shared = withSharedValues(history) as typeof history;
      return withEvidence(await distinct.check(shared, signal), figuresOfIds(history));
    };
    return [{ ...distinct, check }];
  },
  async invoke(request) {
    const { id } = await ask(request, { body: { type: 'generate' }, answer: { id: anything } });
    return { id: id as Element };
  },
});

const MOST_DUPLICATES = 48;

function figuresOfIds(history: readonly Op<UniqueIdsOps>[]) {
  const ids = history.flatMap((op) => (op.type === 'ok' ? [op.value.id] : []));
  const counts = new Map<string, number>();
  for (const text of ids.map(canonical)) counts.set(text, (counts.get(text) ?? 0) + 1);
  const duplicated = [...counts].filter(([, times]) => times > 1).sort(([, a], [, b]) => b - a);
  const isBelow = (a: Element, b: Element): boolean =>
    isNumber(a) && isNumber(b) ? a < b : canonical(a) < canonical(b);
  return {
    figures: {
      attemptedCount: history.filter(({ type }) => type === 'invoke').length,
      acknowledgedCount: ids.length,
      duplicatedCount: duplicated.length,
    },
    duplicated: Object.fromEntries(duplicated.slice(0, MOST_DUPLICATES)),
    ...(ids.length > 0 && {
      range: [ids.reduce((a, b) => (isBelow(b, a) ? b : a)), ids.reduce((a, b) => (isBelow(a, b) ? b : a))],
    }),
  };
}

const isNumber = (id: unknown): boolean => typeof id === 'number' || typeof id === 'bigint';

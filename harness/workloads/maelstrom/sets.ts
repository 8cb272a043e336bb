/** The workloads `broadcast` and `g-set`: clients add numbers to one set, which every node must have in the end. */
import type { Checker, Verdict } from '../../../checkers/checker.ts';
import { setElements, setElementsWith } from '../../../checkers/contents/set.ts';
import { type Fates, fatesOfElements, latencyFigures } from '../../../checkers/contents/set-latencies.ts';
import { NOT_SETTLED, QUIET_SECONDS, settledAtNs } from '../../../checkers/contents/settled.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import type { Element, GrowOnlySetOps } from '../../../histories/vocabularies.ts';
import { unfold } from '../../generators/basic.ts';
import { ask, listOf, whole } from './requests.ts';
import { settingOf, topologyOf } from './settings.ts';
import {
  type MaelstromWorkload,
  maelstromWorkload,
  readAfterQuiet,
  stricter,
  withEvidence,
  withRequestName,
} from './workload.ts';

type SetOps = GrowOnlySetOps & { broadcast: GrowOnlySetOps['add'] };

interface Dialect {
  readonly name: string;
  readonly summary: string;
  /** The type of the request that adds, its field, and the field of the answer to a read. */
  readonly adds: 'add' | 'broadcast';
  readonly element: string;
  readonly elements: string;
}

const read: Invocation<SetOps> = { f: 'read', value: {} };

const setWorkload = ({ name, summary, adds, element, elements }: Dialect): MaelstromWorkload =>
  maelstromWorkload<SetOps>({
    name,
    summary,
    independent: { reads: ['read'] },
    needsEveryNode: true,
    quietSeconds: QUIET_SECONDS,
    generator: () =>
      unfold<number, Invocation<SetOps>>(0, {
        next: (next, { random }) =>
          random.chance(0.5)
            ? { op: read, state: next }
            : { op: { f: adds, value: { element: next } }, state: next + 1 },
      }),
    finalGenerator: () => readAfterQuiet(read),
    checkers: () => [settledSet(adds)],
    async invoke(request, { f, value }) {
      if (f !== 'read') {
        await ask(request, { body: { type: adds, [element]: value.element } });
        return value;
      }
      const answer = await ask(request, {
        body: { type: 'read' },
        answer: { [elements]: listOf(whole) },
        isRead: true,
      });
      return { elements: (answer[elements] ?? []) as readonly Element[] };
    },
  });

export const broadcast: MaelstromWorkload = {
  ...setWorkload({
    name: 'broadcast',
    summary: 'Clients give messages to single nodes: in the end every node must have them all.',
    adds: 'broadcast',
    element: 'message',
    elements: 'messages',
  }),
  setup: (nodes, settings) => ({
    type: 'topology',
    topology: topologyOf(String(settingOf(settings, 'topology')), nodes),
  }),
};

export const gSet = setWorkload({
  name: 'g-set',
  summary: 'Clients add elements to one set: in the end every node must have them all.',
  adds: 'add',
  element: 'element',
  elements: 'value',
});

function settledSet(adds: Dialect['adds']): Checker<SetOps> {
  return {
    ...setElements,
    async check(events, signal) {
      const history = events.map((op) => (op.f === 'broadcast' ? { ...op, f: 'add' } : op)) as Op<GrowOnlySetOps>[];
      const settledNs = settledAtNs(history, ({ f }) => f === 'add');
      const final = new Set(history.filter((op) => op.type === 'invoke' && op.time >= settledNs).map((op) => op.index));
      const verdict = await setElementsWith(final, { onlyMarked: true }).check(history, signal);
      const fates = fatesOfElements(history);
      return withEvidence(withRequestName(explained(verdict, fates), 'add', adds), figuresOf(fates));
    },
  };
}

function explained(verdict: Verdict, { lost }: Fates): Verdict {
  if (verdict.valid === 'unknown' && verdict.evidence?.finalReads === 0)
    return { ...verdict, because: NOT_SETTLED, nothingToJudge: true };
  if (verdict.valid !== false) return verdict;
  const kind = verdict.finding?.kind;
  if (kind === 'duplicate-element') return stricter(verdict, 'does not notice duplicates in a read');
  if (kind !== 'lost-element') return stricter(verdict, 'ignores elements that should not be there');
  return lost.length > 0 ? verdict : stricter(verdict, 'judges only the read that began last, and so only one node');
}

const MOST_LISTED = 100;
const WORST_STALE = 8;

function figuresOf({ stable, lost, neverRead }: Fates) {
  const stale = stable.filter(({ latencyMs }) => latencyMs > 0);
  return {
    figures: {
      attemptCount: stable.length + lost.length + neverRead.length,
      stableCount: stable.length,
      staleCount: stale.length,
      lostCount: lost.length,
      neverReadCount: neverRead.length,
      ...latencyFigures('stableLatency', stable),
    },
    ...latencyFigures('lostLatency', lost),
    lost: lost.slice(0, MOST_LISTED).map(({ element }) => element),
    neverRead: neverRead.slice(0, MOST_LISTED),
    stale: stale.slice(0, MOST_LISTED).map(({ element }) => element),
    worstStale: stale.toSorted((a, b) => b.latencyMs - a.latencyMs).slice(0, WORST_STALE),
  };
}

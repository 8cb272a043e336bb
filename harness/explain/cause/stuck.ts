/**
 * Says what the nodes of a standstill do in place of progress. The finding has named the nodes already, so this reads
 * only their turns. activity/loop.ts has the whole loop, with its fields.
 */
import { NS_PER_S } from '../../core/time.ts';
import { joinNames, printable } from '../../core/wording.ts';
import { instant } from '../telling.ts';
import type { Telling } from './operations.ts';
import type { TracedMessage } from './trace.ts';
import type { Turn } from './turns.ts';

interface Stuck {
  /** For the title. */
  readonly clause: string;
  /** The last turn in which the log of a replica that is behind has grown. */
  readonly lastProgress: Turn | undefined;
}

const MIN_REPETITIONS = 3;
const MAX_NAMES = 4;

/** Undefined unless a replica is behind or a majority stands still, and if nothing is known of their messages. */
export function stuckIn({ traced, turns }: Telling): Stuck | undefined {
  const { failure, nodes } = traced.plan.reproduction;
  const verdict = traced.result.checkers[failure.checker];
  const finding = verdict?.valid === false ? verdict.finding : undefined;
  const [behind] = finding?.behind ?? [];
  if (finding === undefined || traced.hasConnections || (behind === undefined && failure.checker !== 'majority'))
    return undefined;
  const endNs = (failure.checker === 'majority' ? finding.timeNs : turns.all.at(-1)?.timeNs) ?? 0;
  const stuck = behind === undefined ? finding.nodes : [behind];
  const own = turns.all.filter(({ host, timeNs }) => stuck.includes(host) && timeNs <= endNs);
  const late = own.filter(({ timeNs }) => timeNs >= endNs - (traced.plan.recoverySeconds * NS_PER_S) / 2);
  const repeatedIn = (messages: readonly TracedMessage[]): string => {
    const names = messages.flatMap(({ from, to, name }) =>
      name && nodes.includes(from) && nodes.includes(to) ? name : [],
    );
    const repeated = [...Map.groupBy(names, String)].flatMap(([name, all]) =>
      all.length < MIN_REPETITIONS ? [] : name,
    );
    return repeated.length === 0 ? '' : joinNames(repeated.sort().slice(0, MAX_NAMES).map(printable));
  };
  const sent = repeatedIn(late.flatMap((turn) => turn.sent));
  if (behind === undefined) {
    if (stuck.length > 1 && !late.some((turn) => turn.sent.some(({ to }) => nodes.includes(to))))
      return {
        clause: `${joinNames(stuck)} send nothing to each other in the end, and no write succeeds`,
        lastProgress: undefined,
      };
    const senders = stuck.filter((node) => repeatedIn(late.flatMap((turn) => (turn.host === node ? turn.sent : []))));
    if (senders.length === 0) return undefined;
    const clause = `${joinNames(senders)} ${senders.length === 1 ? 'keeps' : 'keep'} sending ${sent}, and no write succeeds`;
    return { clause, lastProgress: undefined };
  }
  const received = repeatedIn(late.flatMap((turn) => turn.received ?? []));
  const lastProgress = own.findLast(({ before, after }) => (after?.logLength ?? 0) > (before?.logLength ?? 0));
  const growth = lastProgress ? `stops growing at ${instant(lastProgress.timeNs)}` : 'never grows';
  const loop = [...(received ? [`getting ${received}`] : []), ...(sent ? [`sending ${sent}`] : [])].join(', and ');
  return { clause: `the log of ${behind} ${growth}${loop && `; it keeps ${loop}`}`, lastProgress };
}

/**
 * Checks what etcd promises to watchers: changes come in the order of their revisions, none twice, none left out and
 * none invented, a transaction comes as a whole, and a progress mark comes after all changes up to it. A watcher may
 * begin at any revision that is not compacted. Changes may come late.
 *
 * A history is valid only if a sequential store was found that gives all answers and makes exactly these events.
 */

import { countWhile, firstOf } from '../../harness/core/lists.ts';
import { precedes } from '../../histories/operations.ts';
import type { Violation } from '../contents/history.ts';
import { inEachOrder } from '../event-orders.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { affecting, idsOf, returned, together } from '../violation.ts';
import { lostChange } from './evidence.ts';
import type { StoreOptions } from './moves.ts';
import { covers, eventsOf, type MvccChecker, type Request, requestsOf, spanOf, type Watch } from './requests.ts';
import { type KnownVersion, RevisionLog } from './revision-log.ts';
import { explainWithoutWatches, verdictOf } from './revisions.ts';
import { search } from './search.ts';
import { changeText, proven, rangeText } from './texts.ts';

export interface WatchOptions extends StoreOptions {
  /**
   * Whether a watcher must have received each change when the client that made it gets its answer. Default: false. etcd
   * does not promise it.
   */
  readonly isImmediate?: boolean;
}

/** Creates the checker `watch`, for the events that watchers receive. */
export const watch = ({ isImmediate = false, ...options }: WatchOptions = {}): MvccChecker => ({
  name: 'watch',
  summary: isImmediate
    ? 'Watchers have each change when the client that made it gets its answer.'
    : 'Watchers get every change once, in order, and as a whole.',
  check: inEachOrder<Parameters<MvccChecker['check']>>(async (history, signal) => {
    const all = requestsOf(history, options.initial);
    const { watches } = all;
    const received = watches.reduce((sum, one) => sum + eventsOf(one).length, 0);
    const evidence = { watches: watches.length, received };
    const compactions = all.requests.filter(({ operation }) => operation.f === 'compact');
    const log = new RevisionLog(all);
    const wrong =
      firstOf(watches, (one) => disorder(one) ?? wrongCompaction(one, compactions, options)) ??
      (log.violation === undefined ? together(watches.flatMap((one) => missing(one, log) ?? [])) : undefined) ??
      (isImmediate ? firstOf(watches, (one) => late(one, log)) : undefined);
    if (wrong !== undefined) return verdictOf(wrong, evidence);
    const outcome = await search(log, options, signal);
    if (outcome.valid === false && (await explainWithoutWatches(all, options, signal)).valid === false) {
      return verdictOf(unknown('Watches cannot be judged, because the answers contradict each other.'), evidence);
    }
    const isIdle = outcome.valid === true && watches.every((one) => spanOf(one).last === 0);
    return verdictOf(
      isIdle ? nothingToJudge('No watcher received a change: there is nothing to judge.') : outcome,
      evidence,
    );
  }),
});

const idOf = ({ key, mod }: Pick<KnownVersion, 'key' | 'mod'>): string => `${mod} ${key}`;

/** Finds changes that came unasked, twice, out of order, in pieces, or after a progress mark that promised them. */
function disorder(by: Watch): Violation | undefined {
  const { from } = by.input;
  const watcher = `Client ${by.process}, which watched from ${from === 0 ? 'now on' : `revision ${from}`}, received`;
  const keys = new Set<string>();
  let [last, promised] = [0, 0];
  for (const { events, progress } of by.output.messages) {
    const lastMessageEnd = last;
    for (const event of events) {
      const { key, mod } = event;
      const wrong = (why: string) =>
        proven('wrong-change', `${watcher} ${changeText(event)} at revision ${mod}${why}.`, by);
      if (!covers(by.input, key)) return wrong(`, although it watched only ${rangeText(by.input)}`);
      if (mod === last && keys.has(key)) return wrong(' twice');
      if (mod < from) return wrong(', which is older');
      if (mod < last) return wrong(` after one of revision ${last}`);
      if (mod <= promised)
        return wrong(` after a progress mark for revision ${promised}, which promised that nothing was left`);
      if (mod === lastMessageEnd) return wrong(' apart from the other changes of this revision');
      if (mod === last && by.input.oneChangePerRevision) return wrong(', although no revision may change two keys');
      if (mod > last) keys.clear();
      keys.add(key);
      last = mod;
    }
    if (progress === undefined) continue;
    if (progress < Math.max(last, promised)) {
      const earlier = promised >= last ? `one for revision ${promised}` : `a change of revision ${last}`;
      return proven('wrong-change', `${watcher} a progress mark for revision ${progress} after ${earlier}.`, by);
    }
    promised = progress;
  }
  return undefined;
}

/** The store may say that it has forgotten revisions only if a client asked for it. */
function wrongCompaction(by: Watch, compactions: readonly Request[], options: StoreOptions): Violation | undefined {
  const { from, compacted } = by.output;
  if (compacted === undefined) return undefined;
  const asks = ({ operation: one }: Request): boolean => {
    if (one.f !== 'compact' || (one.outcome === 'ok' && one.output.refused !== undefined)) return false;
    return one.input.revision >= compacted && !precedes(by, one);
  };
  const isAsked = options.hasOtherWriters || compacted <= (options.initial?.compacted ?? -1) || compactions.some(asks);
  if (isAsked && from < compacted) return undefined;
  const why = isAsked ? `although it watched from revision ${from}` : 'although nobody had asked for it';
  return proven(
    'wrong-compaction',
    `Client ${by.process} was told that the store begins at revision ${compacted}, ${why}.`,
    by,
  );
}

/** Finds a known change that a watcher did not get. The search finds the loss of changes that nobody saw. */
function missing(by: Watch, log: RevisionLog): Violation | undefined {
  const all = notReceived(by, log, spanOf(by).last);
  const writers = all.flatMap(({ mod }) => log.ownerOf(mod)?.request.operation ?? []);
  const [lost] = all;
  return lost && affecting(lostChange(by, lost), 'missed', idsOf(writers.filter(({ outcome }) => outcome === 'ok')));
}

/** Finds a change that a watcher did not have yet when the client that made it got its answer. */
function late(by: Watch, log: RevisionLog): Violation | undefined {
  for (const lost of notReceived(by, log, Number.POSITIVE_INFINITY)) {
    const writer = log.ownerOf(lost.mod)?.request.operation;
    if (writer === undefined || writer.return > by.return) continue;
    const because =
      `Late: client ${by.process} stopped watching at ${returned(by)} without ${changeText(lost)} at revision ` +
      `${lost.mod}, which was acknowledged at ${returned(writer)}.`;
    return proven('late-change', because, writer, by);
  }
  return undefined;
}

/** The known changes up to a revision that belong to a watch and that it did not get, in order. */
function notReceived(by: Watch, { versions }: RevisionLog, upTo: number): readonly KnownVersion[] {
  const { first: from } = spanOf(by);
  const received = new Set(eventsOf(by).map(idOf));
  const meant = versions.slice(
    countWhile(versions, ({ mod }) => mod < from),
    countWhile(versions, ({ mod }) => mod <= upTo),
  );
  return meant.filter((change) => covers(by.input, change.key) && !received.has(idOf(change)));
}

/**
 * Suggests the store with revisions that a history began with. The history shows its revision, and the keys and leases
 * that the clients have met. It may have had others, so not every violation from this state is certain.
 */
import type { Found, LeaseId, SeenVersion } from '../../histories/mvcc.ts';
import {
  eventsOf,
  FIRST_REVISION,
  hasWritten,
  type InitialStore,
  leasesOf,
  type MvccHistory,
  type Request,
  type Requests,
  requestsOf,
  stepsOf,
} from '../mvcc/requests.ts';

/** The kinds of violations that no key or lease outside of the history can explain. */
export const CERTAIN_IN_STORES: readonly string[] = [
  'stale-read',
  'lost-write',
  'lost-change',
  'late-change',
  'partial-transaction',
  'malformed-answer',
  'unwritten-value',
  'wrong-revision',
  'lease-ended-early',
];

export function guessStore(history: MvccHistory): readonly InitialStore[] {
  const all = requestsOf(history);
  const revision = all.requests.reduce(
    (lowest, one) => Math.min(lowest, (one.revision ?? Infinity) - Number(hasWritten(one))),
    Infinity,
  );
  if (revision === Infinity || revision < FIRST_REVISION) return [];
  const keys = revision === FIRST_REVISION ? [] : keysAt(revision, all);
  const leases = leasesWithoutGrant(all.requests, keys);
  const compactions = all.watches.flatMap(({ output }) => output.compacted ?? []);
  const compacted = Math.max(0, ...compactions.filter((one) => one <= revision));
  // Writes of unknown outcome explain as many revisions.
  const open = all.requests.filter(({ operation, transaction }) => transaction && operation.outcome !== 'ok');
  const values = new Set(open.flatMap(stepsOf).flatMap((step) => (step.f === 'put' ? step.value : [])));
  const isExplained = revision - FIRST_REVISION <= open.length && keys.every(({ value }) => values.has(value ?? ''));
  if (isExplained && leases.length === 0) return [];
  return [{ revision, keys, ...(leases.length > 0 && { leases }), ...(compacted > 0 && { compacted }) }];
}

type Keys = Required<InitialStore>['keys'];

function keysAt(revision: number, { requests, watches, failedValues }: Requests): Keys {
  const found = requests.flatMap(({ answer, at = revision }) =>
    at < revision ? [] : (answer?.results ?? []).flatMap((result) => (result as Found | null)?.found ?? []),
  );
  const events = watches.flatMap(eventsOf).filter(({ mod }) => mod > revision);
  const seen = [...found, ...events, ...events.flatMap(({ previous }) => previous ?? [])]
    .filter(({ value }) => value !== null && !failedValues.has(value ?? ''))
    .sort((a, b) => a.mod - b.mod || Number(a.value === undefined) - Number(b.value === undefined));
  const writes = Map.groupBy(
    requests
      .filter(hasWritten)
      .sort((a, b) => Number(a.revision) - Number(b.revision))
      .flatMap((request) =>
        stepsOf(request).flatMap((step, at) =>
          step.f === 'read' || request.answer?.results[at] === false ? [] : { ...step, mod: Number(request.revision) },
        ),
      ),
    ({ key }) => key,
  );
  const keys = new Map<string, Keys[number]>();
  for (const { key, value, mod, create = mod, version = 1, lease } of seen) {
    if (create > revision || keys.has(key)) continue;
    const later = writes.get(key)?.filter((write) => write.mod <= mod).length ?? 0;
    // A key that was overwritten before anybody read it shows only its creation and its number of versions.
    const old: Pick<SeenVersion, 'mod'> & { value: string } =
      mod <= revision ? { value: value ?? '', mod } : { value: '', mod: create };
    const held = mod <= revision && lease !== undefined && { lease };
    keys.set(key, { key, ...old, create, version: Math.max(1, version - later), ...held });
  }
  for (const [key, [first]] of writes)
    if (first?.f === 'remove') keys.getOrInsert(key, { key, value: '', mod: revision, create: revision, version: 1 });
  return [...keys.values()];
}

function leasesWithoutGrant(requests: readonly Request[], keys: Keys): readonly LeaseId[] {
  const used = requests.filter(({ operation }) => operation.outcome === 'ok').flatMap(leasesOf);
  const granted = new Set(requests.filter(({ operation }) => operation.f === 'grant').flatMap(leasesOf));
  return [...new Set([...keys.flatMap(({ lease }) => lease ?? []), ...used.filter((lease) => !granted.has(lease))])];
}

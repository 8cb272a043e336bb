/**
 * Dialect for locks and semaphores: `:acquire` and `:release`, usually without a value. The owner is the process, or
 * the `:client`, `:owner` or `:uid` in a map, as in the Hazelcast tests; sometimes only the completion names it.
 * `:fence` or `:token` is the token of a fenced lock. A whole number, or `:permits`, is the number of permits of a
 * semaphore. Refusals have the type `:fail` and did not happen. If all values are maps with the fields of this harness's
 * own vocabulary, they are used unchanged.
 */

import { type Json, stringifyJson } from '../../../harness/core/json.ts';
import { type Edn, type RawEvent, toJson, toNumber } from '../edn.ts';
import { type Dialect, DialectMismatch, element, excerptOfEdn, key, splitKey, wholeNumber } from './dialect.ts';

const fs = ['acquire', 'release'];

export function lockDialect(events: readonly RawEvent[]): Dialect {
  const ofLocks = events.filter(({ f, process }) => fs.includes(f) && process !== 'nemesis');
  if (ofLocks.every(({ type, value }) => type === 'fail' || type === 'info' || hasOwnFields(value)))
    return { fs, input: ({ value }) => toJson(value), ok: ({ value }) => ({ type: 'ok', value: toJson(value) }) };
  const owners = new Set(ofLocks.map(({ value }) => readableLock(value, new Set())?.owner));
  const { ownerOf, tokenOf } = findOwnersAndTokens(ofLocks, owners);
  return {
    fs,
    input(event) {
      const { keyed, permits } = readLock(event.value, owners);
      const token = event.f === 'release' ? tokenOf.get(event) : undefined;
      const request = { ...keyed, owner: ownerOf.get(event) ?? (event.process as number) };
      return { ...request, ...(permits === undefined ? {} : { permits }), ...(token === undefined ? {} : { token }) };
    },
    ok(event, input) {
      const { token, isRefused = false } = readLock(event.value, owners);
      if (event.f === 'release') return { type: 'ok', value: { ...(input as object), released: !isRefused } };
      const hasNoToken = event.value instanceof Map && event.value.get('token') === null;
      if (isRefused || (hasNoToken && token === undefined)) return { type: 'fail', error: 'refused' };
      return { type: 'ok', value: { ...(input as object), ...(token === undefined ? { acquired: true } : { token }) } };
    },
  };
}

/** The fields of this harness's own lock vocabularies. */
const OWN_FIELDS: ReadonlySet<Edn> = new Set(['key', 'owner', 'permits', 'token', 'acquired', 'released']);

const hasOwnFields = (value: Edn): boolean =>
  value instanceof Map && value.has('owner') && [...value.keys()].every((field) => OWN_FIELDS.has(field));

interface Lock {
  readonly keyed: { readonly key?: number | string };
  readonly owner?: number | string;
  readonly token?: number;
  readonly permits?: number;
  readonly isRefused?: boolean;
}

/** `owners` are those that a map in the history names. Such a name may also stand alone. */
function readLock(rawValue: Edn, owners: ReadonlySet<Edn>): Lock {
  const { keyed, value } = splitKey(rawValue ?? null);
  if (value === null) return { keyed };
  if (typeof value === 'string' && owners.has(value)) return { keyed, owner: value };
  if (typeof toNumber(value) === 'number') return { keyed, permits: wholeNumber(value) };
  if (!(value instanceof Map))
    throw new DialectMismatch(`nil, a number of permits, or a map with :client, got ${excerptOfEdn(rawValue)}`);
  const firstOf = (...names: readonly string[]): Edn => names.map((name) => value.get(name)).find((one) => one != null);
  const [owner, token, permits] = [
    firstOf('client', 'owner', 'uid', 'client-uid', 'holder'),
    firstOf('fence', 'token', 'fencing-token'),
    firstOf('permits'),
  ];
  const name = value.get('key');
  return {
    keyed: name === undefined ? keyed : { key: key(name) },
    isRefused: firstOf('acquired', 'released') === false,
    ...(owner === undefined ? {} : { owner: element(owner) }),
    ...(token === undefined ? {} : { token: wholeNumber(token, 'the fence') }),
    ...(permits === undefined ? {} : { permits: wholeNumber(permits, ':permits') }),
  };
}

/** Returns undefined for an invalid value. The importer reports it later, with file and line. */
function readableLock(value: Edn, owners: ReadonlySet<Edn>): Lock | undefined {
  try {
    return readLock(value, owners);
  } catch (error) {
    if (error instanceof DialectMismatch) return undefined;
    throw error;
  }
}

/**
 * Finds the owner of each invocation, which any earlier or later event of the process may name, and the token of each
 * release, which is the token of the last acquisition by this owner.
 */
function findOwnersAndTokens(events: readonly RawEvent[], owners: ReadonlySet<Edn>) {
  const ownerOf = new Map<RawEvent, number | string>();
  const tokenOf = new Map<RawEvent, number>();
  const open = new Map<RawEvent['process'], { readonly invoked: RawEvent; readonly key: Json | undefined }>();
  const lastOwner = new Map<RawEvent['process'], number | string>();
  const lastToken = new Map<string, number>();
  /** Holders that may have got a token that nobody saw. */
  const uncertain = new Set<string>();
  const withoutToken = new Set<RawEvent>();
  for (const event of events) {
    const { process, type, f, value } = event;
    // Old versions of Jepsen write the error in place of the value.
    const lock = readableLock(value, owners) ?? (type === 'fail' || type === 'info' ? { keyed: {} } : undefined);
    if (lock === undefined) continue;
    if (type === 'invoke') open.set(process, { invoked: event, key: lock.keyed.key });
    const call = open.get(process);
    if (call === undefined) continue;
    if (type !== 'invoke') open.delete(process);
    const { invoked } = call;
    const { owner = lastOwner.get(process), token } = lock;
    if (owner !== undefined) {
      lastOwner.set(process, owner);
      ownerOf.set(invoked, owner);
    }
    const holder = `${stringifyJson(call.key)} ${owner ?? process}`;
    if (f === 'acquire') {
      if (type === 'ok' && token !== undefined) lastToken.set(holder, token);
      else if (type === 'info') uncertain.add(holder);
      continue;
    }
    const released =
      token === undefined || token === NO_TOKEN ? (tokenOf.get(invoked) ?? lastToken.get(holder)) : token;
    if (released !== undefined) tokenOf.set(invoked, released);
    else if (type === 'fail' || !uncertain.has(holder)) withoutToken.add(invoked);
    else withoutToken.delete(invoked);
  }
  if (lastToken.size > 0) for (const release of withoutToken) tokenOf.set(release, tokenOf.get(release) ?? NO_TOKEN);
  return { ownerOf, tokenOf };
}

/** The fence of a client that does not hold the lock, as in Hazelcast. */
const NO_TOKEN = 0;

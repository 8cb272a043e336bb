/**
 * The shapes of the vocabularies that have checkers but no model, by the name that the table of checkers uses. They
 * must match the types in vocabularies.ts.
 */
import type { Shape, ShapePair, ShapesOf } from './shape.ts';
import * as shape from './shape.ts';
import type {
  BarrierOps,
  ConfigurationOps,
  DiscoveryOps,
  EchoOps,
  LeadershipOps,
  LockServiceOps,
  LogOps,
  MvccOps,
  QuorumOps,
} from './vocabularies.ts';

const { boolean, datum, listOf, name, number, object, optional, orNull, text, whole } = shape;
type Fields = { readonly [field: string]: Shape };

/** An output repeats the fields of its input. */
const call = (input: Fields, answer: Fields = {}): ShapePair => ({
  input: object(input),
  output: object({ ...input, ...answer }),
});

const pair =
  (first: Shape, second: Shape): Shape =>
  (value) =>
    Array.isArray(value) && value.length === 2 && first(value[0]) && second(value[1]);

const key = optional(name);

const log: ShapesOf<LogOps> = {
  append: call({ key, value: datum }, { offset: whole }),
  poll: call({ key, from: whole }, { records: listOf(pair(whole, datum)) }),
};

const echo: ShapesOf<EchoOps> = { echo: call({ value: datum }, { echoed: orNull(datum) }) };

const claimed = { resource: text, owner: name };
const leased = { ...claimed, ttlMs: number };
const holder = { owner: name, token: whole };
const token = { token: whole };

const lockService: ShapesOf<LockServiceOps> = {
  tryAcquire: call(leased, { ...token, waitedMs: number }),
  acquire: call({ ...leased, timeoutMs: number }, { ...token, waitedMs: number }),
  renew: call(leased, token),
  release: call(claimed, token),
  crash: call(claimed, token),
  isLocked: call({ resource: text }, { locked: boolean }),
  info: call({ resource: text }, { holder: orNull(object(holder)) }),
  list: call({ prefix: text }, { locks: listOf(object({ ...holder, resource: text })) }),
  store: call(claimed, token),
  increment: call(leased, { ...token, value: number }),
  runJob: call(leased, { ...token, outcome: (value) => value === 'ran' || value === 'done' }),
  read: call({ resource: text }, { value: number, effects: listOf(object(holder)) }),
};

const stamp = pair(number, text);
const versioned = { key: name, level: optional(text) };
const stored = { found: listOf(object({ value: orNull(name), stamp })), context: datum };

const versions: ShapesOf<Pick<QuorumOps, 'get' | 'put' | 'remove' | 'replicas'>> = {
  get: call(versioned, stored),
  put: call({ ...versioned, value: name }, { stamp }),
  remove: call(versioned, { stamp: orNull(stamp) }),
  replicas: call({ key: name }, { states: listOf(object({ node: text, ...stored })) }),
};

const leadership: ShapesOf<LeadershipOps> = {
  whoLeads: call(
    { node: text, atEnd: optional(boolean) },
    { leader: orNull(text), term: orNull(number), reign: orNull(text) },
  ),
};

const barrier: ShapesOf<BarrierOps> = {
  enter: call({ key, owner: name, parties: shape.positive, timeoutMs: number }, { passed: boolean }),
};

const discovery: ShapesOf<DiscoveryOps> = {
  announce: call({ key, instance: text, ttlMs: number }),
  find: call({ key }, { instances: listOf(text) }),
};

const configuration: ShapesOf<ConfigurationOps> = {
  change: call({ key, value: number }, { version: whole }),
  follow: call({ key, forMs: number }, { seen: listOf(pair(whole, number)) }),
};

const lease = optional(whole);
const revision = { revision: whole };
const keyVersion = object({ key: text, value: orNull(text), create: whole, mod: whole, version: whole, lease });
const steps = listOf(listOf(name));

const mvcc: ShapesOf<MvccOps> = {
  put: call({ key: text, value: text, lease }, revision),
  remove: call({ key: text }, { removed: boolean, ...revision }),
  range: call({ prefix: text, at: optional(whole) }, { found: listOf(keyVersion), ...revision }),
  txn: call(
    { compare: steps, success: steps, failure: steps },
    { succeeded: boolean, results: listOf((one) => one === null || boolean(one) || keyVersion(one)), ...revision },
  ),
  grant: call({ lease: whole, ttlMs: number }),
  keepAlive: call({ lease: whole }),
  revoke: call({ lease: whole }),
  compact: call(revision),
  watch: call(
    { prefix: text, from: whole, forMs: number, until: optional(whole) },
    { messages: listOf(object({ events: listOf(keyVersion), progress: optional(whole) })), compacted: optional(whole) },
  ),
};

export const serviceShapes: { readonly [vocabulary: string]: { readonly [f: string]: ShapePair } } = {
  log,
  echo,
  mvcc,
  'lock-service': lockService,
  versions,
  leadership,
  barrier,
  discovery,
  configuration,
};

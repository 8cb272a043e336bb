/**
 * The shapes of the vocabularies that have checkers but no model, by the name that the table of checkers uses. They
 * must match the types in vocabularies.ts.
 */
import type { RecordedMvccOps } from './mvcc.ts';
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
/** Among the inputs, because the events `fail` and `info` can have it too. */
const believed = { ...leased, beliefMs: optional(number) };

const lockService: ShapesOf<LockServiceOps> = {
  tryAcquire: call(believed, { ...token, waitedMs: number }),
  acquire: call({ ...believed, timeoutMs: number }, { ...token, waitedMs: number }),
  renew: call(believed, token),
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

const tuple =
  (...shapes: readonly Shape[]): Shape =>
  (value) =>
    Array.isArray(value) && value.length === shapes.length && shapes.every((fits, at) => fits(value[at]));
const either =
  (...shapes: readonly Shape[]): Shape =>
  (value) =>
    shapes.some((fits) => fits(value));
const word =
  (...words: readonly string[]): Shape =>
  (value) =>
    words.some((one) => one === value);

/** An object that names its keys either by `prefix` or by `key`. */
function ofKeys(fields: Fields): Shape {
  const [byPrefix, byKey] = [
    object({ prefix: text, ...fields }),
    object({ key: text, end: optional(text), ...fields }),
  ];
  const chosen = (value: Parameters<Shape>[0]) => (Object.hasOwn(Object(value), 'key') ? byKey : byPrefix);
  const complaintAbout: Shape['complaintAbout'] = (value) => chosen(value).complaintAbout?.(value);
  return Object.assign((value: Parameters<Shape>[0]) => chosen(value)(value), { complaintAbout });
}
const callOfKeys = (input: Fields, answer: Fields): ShapePair => ({
  input: ofKeys(input),
  output: ofKeys({ ...input, ...answer }),
});

const count: Shape = (value) => Number.isSafeInteger(value) && Number(value) >= 0;
const lease = either(whole, text);
const flag = optional(boolean);
const revision = { revision: count };
const numbers = { mod: count, create: optional(count), version: optional(count), lease: optional(lease) };
const version = object({ key: text, value: optional(orNull(text)), ...numbers });
const event = object({ key: text, value: orNull(text), ...numbers, isCreate: flag, previous: optional(version) });
const selection = { limit: optional(count), keysOnly: flag };
const found = { found: listOf(version), count: optional(count) };
const is = word('=', '!=', '<', '>');
const compare = listOf(
  either(tuple(text, word('value'), is, text), tuple(text, word('version', 'create', 'mod'), is, number)),
);
const steps = listOf(
  either(
    tuple(word('put'), text, text),
    tuple(word('put'), text, text, lease),
    tuple(word('get', 'remove'), text),
    tuple(word('range'), ofKeys(selection)),
  ),
);

const mvcc: ShapesOf<RecordedMvccOps> = {
  put: call({ key: text, value: text, lease: optional(lease) }, revision),
  remove: call({ key: text }, { removed: boolean, ...revision }),
  range: callOfKeys({ ...selection, at: optional(count) }, { ...found, ...revision }),
  txn: call(
    { compare, success: steps, failure: steps, skipsMissingLease: flag },
    { succeeded: boolean, results: listOf(orNull(either(boolean, version, object(found)))), ...revision },
  ),
  grant: call({ lease, ttlMs: optional(number) }, { revision: optional(count) }),
  keepAlive: call({ lease }),
  revoke: call({ lease, skipsMissingLease: flag }, { revision: optional(count) }),
  compact: call(revision, { refused: optional(word('compacted', 'future')) }),
  watch: callOfKeys(
    { from: count, forMs: optional(number), until: optional(count), oneChangePerRevision: flag },
    { messages: listOf(object({ events: listOf(event), progress: optional(count) })), compacted: optional(count) },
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

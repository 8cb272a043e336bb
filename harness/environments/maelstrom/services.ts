/**
 * The four services that nodes can use: `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`. Each is a function from a request to
 * its answer. Two of them give stale answers on purpose.
 */
import { type Json, stringifyJson } from '../../core/json.ts';
import type { Random } from '../../core/random.ts';
import type { Body } from '../../workloads/maelstrom/index.ts';

/** Returns undefined for a request of a type that the service does not have. */
export type MaelstromService = (request: Body, sender: string) => Body | undefined;

export const services: { readonly [name: string]: (random: Random) => MaelstromService } = {
  'lin-kv': linearizableStore,
  'seq-kv': sequentialStore,
  'lww-kv': lastWriteWinsStore,
  'lin-tso': timestampOracle,
};

const MISSING = { type: 'error', code: 20, text: 'key does not exist' };

interface Outcome {
  readonly answer: Body;
  /** The new value of the key. Undefined if the request writes nothing. */
  readonly written?: Json;
}

/** `current` is undefined if the key does not exist. */
function apply(request: Body, current: Json | undefined): Outcome | undefined {
  const { type, value = null, from = null, to = null } = request;
  if (type === 'write') return { answer: { type: 'write_ok' }, written: value };
  if (type === 'read') return { answer: current === undefined ? MISSING : { type: 'read_ok', value: current } };
  if (type !== 'cas') return undefined;
  if (current === undefined && request.create_if_not_exists !== true) return { answer: MISSING };
  if (current === undefined || isEqual(current, from)) return { answer: { type: 'cas_ok' }, written: to };
  const text = `current value ${stringifyJson(current)} is not ${stringifyJson(from)}`;
  return { answer: { type: 'error', code: 22, text } };
}

/** Equal for values with equal content, in whatever order their fields are. */
function canonical(value: Json | undefined = null): string {
  if (typeof value !== 'object' || value === null) return stringifyJson(value);
  if (Array.isArray(value)) return `[${value.map(canonical).join()}]`;
  const fields = Object.entries(value).map(([name, one]) => `${JSON.stringify(name)}:${canonical(one)}`);
  return `{${fields.sort().join()}}`;
}

const isEqual = (a: Json | undefined, b: Json): boolean => a !== undefined && canonical(a) === canonical(b);

function linearizableStore(): MaelstromService {
  const values = new Map<string, Json>();
  return (request) => {
    const key = canonical(request.key);
    const outcome = apply(request, values.get(key));
    if (outcome?.written !== undefined) values.set(key, outcome.written);
    return outcome?.answer;
  };
}

const KEPT_VERSIONS = 32;

/** A request that changes nothing sees any version from the last one that its sender has seen to the newest. */
function sequentialStore(random: Random): MaelstromService {
  const changes = new Map<string, { readonly version: number; readonly value: Json }[]>();
  const seen = new Map<string, number>();
  let newest = 0;
  return (request, sender) => {
    const key = canonical(request.key);
    const own = changes.get(key) ?? [];
    const oldest = Math.max(0, newest - KEPT_VERSIONS + 1);
    const drawn = random.between(Math.max(oldest, seen.get(sender) ?? 0), newest);
    const stale = own.findLast(({ version }) => version <= drawn)?.value;
    const tried = apply(request, stale);
    if (tried === undefined) return undefined;
    if (tried.written === undefined || isEqual(stale, tried.written)) {
      seen.set(sender, drawn);
      return tried.answer;
    }
    const outcome = apply(request, own.at(-1)?.value);
    seen.set(sender, ++newest);
    if (outcome?.written !== undefined)
      changes.set(key, [...own.slice(-KEPT_VERSIONS), { version: newest, value: outcome.written }]);
    return outcome?.answer;
  };
}

class Replica {
  clock = 0;
  readonly values = new Map<string, { readonly stamp: number; readonly value: Json }>();
  /** The keys that it has written since it was last merged into the other replica. */
  readonly changed = new Set<string>();

  mergeInto(other: Replica): void {
    for (const key of this.changed) {
      const own = this.values.get(key);
      if (own !== undefined && own.stamp >= (other.values.get(key)?.stamp ?? 0)) other.values.set(key, own);
    }
    this.changed.clear();
    other.clock = Math.max(other.clock, this.clock);
  }
}

/** Two replicas. Before each request a random one is merged into a random one, and a random one answers. */
function lastWriteWinsStore(random: Random): MaelstromService {
  const replicas = [new Replica(), new Replica()];
  return (request) => {
    const [source, destination, replica] = [random.pick(replicas), random.pick(replicas), random.pick(replicas)];
    if (source !== destination) source.mergeInto(destination);
    const key = canonical(request.key);
    const outcome = apply({ ...request, create_if_not_exists: false }, replica.values.get(key)?.value);
    if (outcome?.written !== undefined) {
      replica.values.set(key, { stamp: replica.clock++, value: outcome.written });
      replica.changed.add(key);
    }
    return outcome?.answer;
  };
}

function timestampOracle(): MaelstromService {
  let next = 0;
  return ({ type }) => (type === 'ts' ? { type: 'ts_ok', ts: next++ } : undefined);
}

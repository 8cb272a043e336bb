/**
 * Converts the plans of 0.6.0 and earlier, which have no `targetKind`. Their fields `faultsVersion`, `wholeSectors`,
 * `linuxDisks`, `drawsChoices` and `checksAllKeys` selected the engine of a release. Today's engine runs them all.
 */
import { isDeepStrictEqual } from 'node:util';
import type { JsonObject } from '../../histories/index.ts';
import { isService, type Target } from '../../targets/target.ts';
import { isObject, type Json, objectOf } from '../core/json.ts';
import { kindOfRun } from '../core/run-kind.ts';

/** The values with which a plan keeps its meaning if it was stored before the option existed. */
export const IN_OLD_PLANS = { minOkRate: 0.01, failFast: false };

/** `own` is the user's target, if the run is to be repeated. Damaged fields stay as they are, for `planIn` to refuse. */
export function presentPlan(stored: JsonObject, own?: Target): JsonObject {
  const missing = Object.entries(IN_OLD_PLANS).filter(([field]) => stored[field] === undefined);
  const whole: JsonObject = { ...stored, ...Object.fromEntries(missing) };
  if (stored.targetKind !== undefined) return whole;
  const { faultsVersion, wholeSectors, linuxDisks, drawsChoices, checksAllKeys, ...rest } = whole;
  const targetKind = own?.kind ?? (faultsVersion === undefined ? 'program' : 'service');
  const plan: JsonObject = { ...rest, targetKind };
  if (!kindOfRun(plan).hasVirtualTime) return plan;
  const chosen = drawsChoices === true ? plan : withoutChoices(plan);
  if (own === undefined || !isService(own)) return chosen;
  if (faultsVersion === undefined) return withRepeatedReads(withPowerFailures(chosen));
  return withRepeatedReads(wholeSectors === true ? chosen : withWholeSectors(chosen));
}

/**
 * Up to 0.6.0, clients lost their connections in a power failure. Today their next request meets the reset, so the first
 * read of each client after that is sent twice.
 */
function withRepeatedReads(plan: JsonObject): JsonObject {
  const { reproduction } = plan;
  if (!isObject(reproduction) || !Array.isArray(reproduction.faults) || !Array.isArray(reproduction.operations))
    return plan;
  const failuresMs = reproduction.faults
    .map(objectOf)
    .flatMap(({ f, atMs }) => (f === 'start-disk' ? Number(atMs) : []));
  const lastMs = new Map<Json | undefined, number>();
  const operations = reproduction.operations.flatMap((operation: Json) => {
    const { f, client, atMs } = objectOf(operation);
    const [sinceMs = Infinity, nowMs] = [lastMs.get(client), Number(atMs)];
    lastMs.set(client, nowMs);
    const meetsReset = failuresMs.some((ms) => ms >= sinceMs && ms <= nowMs);
    return f === 'read' && meetsReset ? [operation, operation] : [operation];
  });
  return { ...plan, reproduction: { ...reproduction, operations } };
}

/** Up to 0.5.0, the simulation drew no choices. */
const withoutChoices = (plan: JsonObject): JsonObject =>
  isObject(plan.reproduction) ? { ...plan, reproduction: { choices: [], ...plan.reproduction } } : plan;

/** In 0.1.0, a simulated service lost any suffix of its un-synced writes when it was killed. Today that takes a power failure. */
function withPowerFailures(stored: JsonObject): JsonObject {
  const plan = withoutKills(stored);
  const { reproduction } = stored;
  if (!isObject(reproduction) || !Array.isArray(reproduction.faults)) return plan;
  const faults = reproduction.faults.map(asPowerFailure);
  if (isDeepStrictEqual(faults, reproduction.faults)) return withWholeSectors(plan);
  // The script loses all these writes. If its failure needs a part of them, the other seeds of its test try each point.
  return withOtherTest(plan, { ...reproduction, faults }, () => 'crash:points');
}

/** Up to 0.5.0, a torn write could end within a sector. Today its failure needs a write that crosses the end of one. */
function withWholeSectors(plan: JsonObject): JsonObject {
  const { reproduction } = plan;
  if (!isObject(reproduction) || !Array.isArray(reproduction.faults)) return plan;
  const isTorn = (fault: Json): boolean => String(objectOf(objectOf(fault).value).fault).startsWith('torn');
  if (!reproduction.faults.some(isTorn)) return plan;
  return withOtherTest(plan, reproduction, (nemesis) =>
    withoutRepeats([...entriesOf(nemesis), 'crash:torn+write@0.02']),
  );
}

/** For a script that may miss its failure today. No rate of hits is known for it then. */
function withOtherTest(plan: JsonObject, reproduction: JsonObject, changed: (nemesis: string) => string): JsonObject {
  const { seed, nemesis, nodes, concurrency } = plan;
  const { original: test = { seed, nemesis, nodes, concurrency, timeLimitSeconds: 60 } } = reproduction;
  const original =
    isObject(test) && typeof test.nemesis === 'string' ? { ...test, nemesis: changed(test.nemesis) } : test;
  return { ...plan, reproduction: { ...reproduction, original, hitRate: { of: 'seed', hits: 0, runs: 0 } } };
}

function withoutKills(test: JsonObject): JsonObject {
  if (typeof test.nemesis !== 'string') return test;
  const replaced = entriesOf(test.nemesis).flatMap((entry) =>
    KILL.test(entry) ? ['lose-unsynced', 'torn-write'].map((shape) => powerFailureFor(entry, shape)) : entry,
  );
  return { ...test, nemesis: withoutRepeats(replaced) };
}

const entriesOf = (nemesis: string): readonly string[] => nemesis.split(',').map((entry) => entry.trim());

/** A list may name a nemesis only once, whatever its interval. */
const withoutRepeats = (entries: readonly string[]): string =>
  [...new Map(entries.map((entry) => [entry.replace(/@.*/, ''), entry])).values()].join();

function asPowerFailure(fault: Json): Json {
  if (!isObject(fault) || !isObject(fault.value)) return fault;
  const { f, value } = fault;
  if (typeof f !== 'string' || typeof value.nemesis !== 'string' || !KILL.test(value.nemesis)) return fault;
  const nemesis = powerFailureFor(value.nemesis, 'lose-unsynced');
  return { ...fault, f: f.replace(/kill$/, 'disk'), value: { ...value, nemesis, fault: 'lose-unsynced' } };
}

/** 0.1.0 had no graceful kill. */
const KILL = /^kill(?::(?!graceful)|@|$)/;

/** `kill:primaries@2` becomes `disk:lose-unsynced+primaries@2`. */
const powerFailureFor = (kill: string, shape: string): string =>
  `disk:${shape}${kill.slice('kill'.length).replace(':', '+')}`;

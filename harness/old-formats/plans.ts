/**
 * Converts the plans of 0.6.0 and earlier, which have no `targetKind`. Their fields `faultsVersion`, `wholeSectors`,
 * `linuxDisks`, `drawsChoices` and `checksAllKeys` selected the engine of a release. Today's engine runs them all.
 */
import { isDeepStrictEqual } from 'node:util';
import type { JsonObject } from '../../histories/index.ts';
import { isService, type Target } from '../../targets/target.ts';
import { isObject, type Json } from '../core/json.ts';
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
  return faultsVersion === undefined && own !== undefined && isService(own) ? withPowerFailures(chosen) : chosen;
}

/** Up to 0.5.0, the simulation drew no choices. */
const withoutChoices = (plan: JsonObject): JsonObject =>
  isObject(plan.reproduction) ? { ...plan, reproduction: { choices: [], ...plan.reproduction } } : plan;

/** In 0.1.0, a simulated service lost any suffix of its un-synced writes when it was killed. Today that takes a power failure. */
function withPowerFailures(stored: JsonObject): JsonObject {
  const plan = withoutKills(stored);
  const { reproduction, seed = null, nodes = null, concurrency = null } = stored;
  if (!isObject(reproduction) || !Array.isArray(reproduction.faults)) return plan;
  const faults = reproduction.faults.map(asPowerFailure);
  if (isDeepStrictEqual(faults, reproduction.faults)) return plan;
  const { original = { seed, nodes, concurrency, timeLimitSeconds: 60 } } = reproduction;
  return {
    ...plan,
    reproduction: {
      ...reproduction,
      faults,
      // The script loses all these writes. If its failure needs a part of them, the other seeds of its test try each point.
      original: isObject(original) ? { ...original, nemesis: 'crash:points' } : original,
    },
  };
}

function withoutKills(test: JsonObject): JsonObject {
  if (typeof test.nemesis !== 'string') return test;
  const entries = test.nemesis.split(',').map((entry) => entry.trim());
  const replaced = entries.flatMap((entry) =>
    KILL.test(entry) ? ['lose-unsynced', 'torn-write'].map((shape) => powerFailureFor(entry, shape)) : entry,
  );
  // A list may name a nemesis only once, whatever its interval.
  const distinct = new Map(replaced.map((entry) => [entry.replace(/@.*/, ''), entry]));
  return { ...test, nemesis: [...distinct.values()].join() };
}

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

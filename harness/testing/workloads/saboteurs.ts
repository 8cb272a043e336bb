/**
 * Saboteurs: small faulty layers between the clients and a correct system. Each knows of a workload only which operations
 * write and which observe, so it runs with all of them.
 */
import type { Invocation } from '../../../histories/op.ts';
import { DidNotHappen } from '../../../targets/client.ts';
import { isObject, type Json, stringifyJson } from '../../core/json.ts';

export interface Roles {
  /** Whether the operation changes the system. */
  writes(operation: Invocation): boolean;
  /** Whether its answer shows the state of the system. */
  observes(operation: Invocation): boolean;
}

export interface Scene extends Roles {
  /** Whether the first fault has begun. */
  isAfterFault(): boolean;
  /** Call this for each act of sabotage, so that a test can tell that there were some. */
  strike(): void;
  /** In simulated time. */
  wait(ms: number): Promise<void>;
}

type Send = (operation: Invocation) => Promise<Json>;
/** One layer serves all clients of a run. */
export type Layer = (operation: Invocation, send: Send) => Promise<Json>;
export type Saboteur = (scene: Scene) => Layer;

const EVERY = 7;

/** Returns a function that says yes to each seventh question. */
function sometimes({ strike }: Scene): () => boolean {
  let count = 0;
  return () => {
    if (++count % EVERY !== 0) return false;
    strike();
    return true;
  };
}

const drops: Saboteur = (scene) => {
  const strikes = sometimes(scene);
  const latest = new Map<string, Json>();
  return async (operation, send) => {
    const { f, value } = operation;
    const usual = latest.get(f);
    if (scene.writes(operation) && usual !== undefined && isObject(usual) && isObject(value) && strikes()) {
      return { ...usual, ...value };
    }
    if (scene.writes(operation) && Array.isArray(value) && strikes()) {
      // The reads of a transaction are answered, as by a database that loses the commit.
      const steps = value as readonly (readonly Json[])[];
      const firstWrite = steps.findIndex(([step]) => step !== 'r');
      const reads = firstWrite === 0 ? [] : ((await send({ f, value: steps.slice(0, firstWrite) })) as Json[]);
      if (steps.slice(firstWrite).every(([step]) => step !== 'r')) return [...reads, ...steps.slice(firstWrite)];
    }
    const answer = await send(operation);
    latest.set(f, answer);
    return answer;
  };
};

/** The copy arrives a few operations later, as after a retry of a proxy. */
const repeats: Saboteur = (scene) => {
  const strikes = sometimes(scene);
  const onTheWay: (Invocation | undefined)[] = Array.from({ length: 12 });
  return async (operation, send) => {
    const copy = onTheWay.shift();
    if (copy !== undefined) await send(copy).catch(() => undefined);
    try {
      return await send(operation);
    } finally {
      onTheWay.push(scene.writes(operation) && strikes() ? operation : undefined);
    }
  };
};

/** Answers as it did the first time that any client asked this. */
const answersOld: Saboteur = (scene) => {
  const strikes = sometimes(scene);
  const first = new Map<string, Json>();
  return async (operation, send) => {
    const question = stringifyJson([operation.f, { ...Object(operation.value), owner: null }]);
    const old = first.get(question);
    if (old !== undefined && strikes()) return old;
    const answer = await send(operation);
    if (scene.observes(operation) && !first.has(question)) first.set(question, answer);
    return answer;
  };
};

const INVENTED = 7_000_000;

/** The value with one part changed that the client has not sent: its data, or else its last number or text. */
function invented(value: Json | undefined, sent: Json | undefined): Json | undefined {
  if (value === sent) return undefined;
  if (typeof value === 'number') return value + INVENTED;
  if (typeof value === 'string') return `${value}${INVENTED}`;
  if (typeof value === 'boolean') return !value;
  if (value === null || typeof value !== 'object') return undefined;
  const isData = ([name]: readonly [string, unknown]) => ['value', 'found', 'holder', 'leader'].includes(name);
  const parts = Object.entries(value).reverse();
  for (const [name, part] of [...parts.filter(isData), ...parts]) {
    const other = invented(part, Object(sent)[name]);
    if (other !== undefined)
      return Array.isArray(value) ? value.with(Number(name), other) : { ...value, [name]: other };
  }
  return undefined;
}

const invents: Saboteur = (scene) => {
  const strikes = sometimes(scene);
  return async (operation, send) => {
    const answer = await send(operation);
    const other = scene.observes(operation) ? invented(answer, operation.value) : undefined;
    return other !== undefined && strikes() ? other : answer;
  };
};

const keepsRefused: Saboteur = (scene) => {
  const strikes = sometimes(scene);
  return async (operation, send) => {
    const answer = await send(operation);
    if (scene.writes(operation) && strikes()) throw new DidNotHappen('rolled back');
    return answer;
  };
};

/** As a client that looks only at the status of an HTTP answer. */
const hidesErrors: Saboteur = (scene) => {
  const strikes = sometimes(scene);
  return async (operation, send) => (strikes() ? { errors: [{ message: 'deadlock detected' }] } : send(operation));
};

const endsAfterFault =
  (isHit: (operation: Invocation) => boolean, error: () => Error): Saboteur =>
  (scene) =>
  async (operation, send) => {
    if (!scene.isAfterFault() || !isHit(operation)) return send(operation);
    scene.strike();
    throw error();
  };

const serverError = () => new Error('status 500');
const refusal = () => new DidNotHappen('read-only');

export const saboteurs = {
  'drops a write': drops,
  'applies a write twice': repeats,
  'answers an old value': answersOld,
  'answers an invented value': invents,
  'keeps a refused write': keepsRefused,
  'reports errors as success': hidesErrors,
  'refuses everything after a fault': endsAfterFault(() => true, refusal),
} as const satisfies { readonly [name: string]: Saboteur };

/** Holders that rely on a lock for too long, and say so. What they ask of the service and get from it is legal. */
export const saboteursOfHolders = {
  'relies on a renewal that it never sent': (scene) => async (operation, send) => {
    if (operation.f !== 'renew' || !scene.isAfterFault() || !isOfLoad(operation)) return send(operation);
    scene.strike();
    await scene.wait(3 * ttlOf(operation));
    throw Object.assign(new DidNotHappen('not held'), { beliefMs: 3 * ttlOf(operation) });
  },
  'counts a lease from a late answer': (scene) => async (operation, send) => {
    const answer = await send(operation);
    if (operation.f !== 'tryAcquire' || !isOfLoad(operation)) return answer;
    scene.strike();
    await scene.wait(2 * ttlOf(operation));
    return { ...Object(answer), beliefMs: 3 * ttlOf(operation) };
  },
} as const satisfies { readonly [name: string]: Saboteur };

const ttlOf = ({ value }: Invocation): number => Object(value).ttlMs;
const isOfLoad = ({ value }: Invocation): boolean => Object(value).resource.startsWith('lock-');

/** The saboteurs of one kind of operation. */
export const saboteursOfKind = (isOfKind: (operation: Invocation) => boolean) =>
  ({
    'fails after a fault': endsAfterFault(isOfKind, serverError),
    'is refused after a fault': endsAfterFault(isOfKind, refusal),
    'mostly fails without a fault': (scene) => {
      let count = 0;
      return async (operation, send) => {
        if (!isOfKind(operation) || count++ % EVERY === 0) return send(operation);
        scene.strike();
        throw serverError();
      };
    },
  }) as const satisfies { readonly [name: string]: Saboteur };

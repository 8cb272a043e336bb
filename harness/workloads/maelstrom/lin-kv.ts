/** The workload `lin-kv`: reads, writes and compare-and-sets of five values, on keys that must each be linearizable. */
import type { Checker } from '../../../checkers/checker.ts';
import { type LinearizableOptions, linearizable } from '../../../checkers/linearizable/index.ts';
import { casRegister } from '../../../checkers/models/registers.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { withSharedValues } from '../../../histories/values.ts';
import type { RegisterOps, RegisterValue } from '../../../histories/vocabularies.ts';
import { react, repeat } from '../../generators/basic.ts';
import type { Generator } from '../../generators/generator.ts';
import { rotatingKeys } from '../../generators/keys.ts';
import { keyIn } from '../final-keys.ts';
import type { WorkloadOptions } from '../workload.ts';
import { anything, ask } from './requests.ts';
import { deferred, maelstromWorkload, stricter, untilOneIsServed } from './workload.ts';

const KEY_DOES_NOT_EXIST = 20;
const PRECONDITION_FAILED = 22;
const VALUES = 5;
/** Each operation of unknown outcome makes its key more expensive to check. */
const MOST_UNKNOWN_PER_KEY = 20;

export const linKv = maelstromWorkload<RegisterOps>({
  name: 'lin-kv',
  summary: 'Clients read, write and compare-and-set keys: each key must be linearizable.',
  model: casRegister.name,
  independent: { reads: ['read'] },
  timeoutSeconds: (latencyMs) => Math.max(1, latencyMs / 100),
  generator: (options) => deferred(({ threads }) => onKeys(options, threads.length)),
  finalGenerator: () => untilOneIsServed(repeat({ f: 'read', value: { key: 0 } })),
  finalKeys: {
    keysOf: keyIn('key', { reads: ['read'], writes: ['write', 'cas'] }),
    read: (key) => ({ f: 'read', value: { key } }),
    write: (key, { value }) => ({ f: 'write', value: { key, value } }),
  },
  checkers: ({ bounds }) => [withErrorsAsAnswers(bounds)],
  async invoke(request, { f, value }) {
    const body = { type: f, ...value };
    if (f === 'write') {
      await ask(request, { body });
      return value;
    }
    if (f === 'cas') {
      const answer = await ask(request, { body, observations: [KEY_DOES_NOT_EXIST, PRECONDITION_FAILED] });
      return { ...value, applied: answer.type !== 'error' };
    }
    const observations = [KEY_DOES_NOT_EXIST];
    const answer = await ask(request, { body, answer: { value: anything }, isRead: true, observations });
    const found =
      answer.type === 'error' ? { value: null, error: KEY_DOES_NOT_EXIST } : { value: answer.value as RegisterValue };
    return { ...value, ...found };
  },
});

/** There is one key for each two clients of a node. One of the two only reads, so that blocked writes do not stop all reads. */
function onKeys({ nodes, keyCount, opsPerKey }: WorkloadOptions, concurrency: number) {
  const groups = Math.floor(concurrency / (2 * nodes));
  const generatorOf = (key: number): Generator<Invocation<RegisterOps>> =>
    react<RegisterOps, number>(0, {
      next(unknown, { random }, thread) {
        if (unknown >= MOST_UNKNOWN_PER_KEY) return null;
        const isReader = groups === 0 ? random.chance(0.5) : Number(thread) % (2 * nodes) < nodes;
        if (isReader) return { op: { f: 'read', value: { key } }, state: unknown };
        const [from, to] = [random.int(VALUES), random.int(VALUES)];
        if (random.chance(1 / 3)) return { op: { f: 'write', value: { key, value: to } }, state: unknown };
        return { op: { f: 'cas', value: { key, from, to } }, state: unknown };
      },
      update: (unknown, { type }) => unknown + Number(type === 'info'),
    });
  return rotatingKeys<Invocation<RegisterOps>>({
    keyCount: Math.max(1, Math.min(groups, keyCount)),
    opsPerKey,
    generatorOf,
    keyOf: ({ value }) => value.key,
  });
}

/** Errors 20 and 22 say what a key holds. If only they are wrong, the verdict says that Maelstrom would not see it. */
function withErrorsAsAnswers(bounds: LinearizableOptions): Checker<RegisterOps> {
  const checker = linearizable(casRegister, bounds);
  const isError = (op: Op<RegisterOps>): boolean =>
    op.type === 'ok' && ('error' in op.value || (op.f === 'cas' && !op.value.applied));
  return {
    ...checker,
    async check(events, signal) {
      const history = withSharedValues(events) as typeof events;
      const verdict = await checker.check(history, signal);
      if (verdict.valid !== false || !history.some(isError)) return verdict;
      const lenient = history.map((op) => (isError(op) ? { ...op, type: 'fail' } : op)) as typeof events;
      const passes = (await checker.check(lenient, signal)).valid === true;
      return passes ? stricter(verdict, 'does not check whether the errors 20 and 22 are true') : verdict;
    },
  };
}

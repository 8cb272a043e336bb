/**
 * The workload `register` with more conditional writes: clients race to create each object, and then to replace it.
 * No value is written twice, because equal contents may or may not have equal ETags.
 */
import { generators as g, type Invocation, type RegisterOps, type Workload, workloads } from 'consistency-harness';

const CREATORS = 3;
const registers = workloads.registers({ name: 'objects' });

/** `seen` is the value of the last answer, so concurrent clients expect the same one. */
const operationsOn = (key: number, first: number) =>
  g.react<RegisterOps, { readonly value: number; readonly seen: number }>(
    { value: first, seen: first },
    {
      next({ value, seen }, { random }) {
        const state = { value: value + 1, seen };
        const cas = (from: number | null) => ({ op: { f: 'cas', value: { key, from, to: value } } as const, state });
        const draw = random.float();
        if (value < first + CREATORS || draw < 0.05) return cas(null);
        if (draw < 0.15) return cas(first + random.int(value - first));
        if (draw < 0.5) return cas(seen);
        if (draw < 0.65) return { op: { f: 'write', value: { key, value } }, state };
        // If-Match must not create an object.
        if (draw < 0.68) return { op: { f: 'cas', value: { key: `missing-${key}`, from: 0, to: value } }, state };
        return { op: { f: 'read', value: { key } }, state };
      },
      update(state, event) {
        if (event.type !== 'ok') return state;
        const seen = event.f === 'cas' ? event.output.applied && event.input.to : event.output.value;
        return typeof seen === 'number' ? { ...state, seen } : state;
      },
    },
  );

const finalCreates = g.unfold<number, Invocation<RegisterOps>>(1, {
  next: (to, _context, thread) => ({
    op: { f: 'cas', value: { key: `new-${thread}-${to}`, from: null, to } },
    state: to + 1,
  }),
});

export const objects: Workload<RegisterOps> = {
  ...registers,
  summary: 'Clients read and write objects, also with If-Match and If-None-Match: each must be linearizable.',
  generator: ({ keyCount, opsPerKey }) =>
    g.rotatingKeys({
      keyCount,
      opsPerKey,
      generatorOf: (key) => operationsOn(key, key * opsPerKey + 1),
      keyOf: ({ value }) => value.key,
    }),
  kindOf,
  // Only a header that has worked must work again after the faults.
  finalGenerator({ history = [], ...options }) {
    const isCreate = (op: Invocation) => kindOf(op) === 'If-None-Match';
    const others = registers.finalGenerator({ ...options, history: history.filter((op) => !isCreate(op)) });
    if (!history.some((op) => op.type === 'ok' && isCreate(op))) return others;
    return g.sequence(others, g.clients(g.eachThread(g.untilOk(g.delay(200e6, finalCreates)))));
  },
};

/** Each kind has to succeed, so a store that supports only one of the headers does not pass. */
function kindOf({ f, value }: Invocation): string {
  if (f !== 'cas') return f;
  return Object(value).from === null ? 'If-None-Match' : 'If-Match';
}

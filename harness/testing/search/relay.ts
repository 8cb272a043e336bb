/**
 * A small faulty protocol for tests of shrinking and of steps. n1 passes each write on to n2, and answers when n2 has it.
 * Some values set off a mistake.
 */
import type { Op } from '../../../histories/op.ts';
import { defineTarget } from '../../../targets/definition.ts';
import { checkedTarget } from '../../definitions/loading/load.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { REPRODUCTION_VERSION, type Reproduction } from '../../plan/reproduction/reproduction.ts';
import { failureOf } from '../../runner/bug/failure.ts';
import { runTest } from '../../runner/run.ts';

/** n2 ignores all writes after `jams`, and for five seconds after `naps`. It fails at `panics`, unless it `guards`. */
export const VALUES = { jams: 101, naps: 102, guards: 103, panics: 104 } as const;

type Message = { type: string; client?: string; value?: number | null };
const encode = (message: Message): Uint8Array => Buffer.from(JSON.stringify(message));
const decode = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString()) as Message;

const relay = defineTarget({
  name: 'relay',
  workloads: ['rw-register'],
  nodes: [3, 3],
  messageName: (bytes) => decode(bytes).type,
  decodeMessage: decode,
  start({ network, timers }) {
    const seen = new Set<unknown>();
    let stored: number | null = null;
    network.receive((from, bytes) => {
      const { type, client = from, value = null } = decode(bytes);
      if (type === 'write') return network.send('n2', encode({ type: 'store', client, value }));
      if (type !== 'store') return network.send(client, encode({ type: 'done', value: value ?? stored }));
      if (value === VALUES.panics && !seen.has(VALUES.guards)) throw new Error('no guard');
      if (value === VALUES.naps) timers.after(5_000, () => seen.delete(value));
      if (!seen.has(VALUES.jams) && !seen.has(VALUES.naps))
        network.send('n1', encode({ type: 'stored', client, value }));
      seen.add(value);
      stored = value;
    });
  },
  open: ({ runtime: { network, timers }, timeoutMs }) => ({
    invoke: ({ f, value }) =>
      new Promise((resolve, reject) => {
        const timer = timers.after(timeoutMs, () => reject(new Error('no answer')));
        network.receive((_from, bytes) => {
          timer.cancel();
          resolve({ key: 0, value: decode(bytes).value } as never);
        });
        network.send(f === 'read' ? 'n2' : 'n1', encode({ type: f, ...(value as object) }));
      }),
  }),
});

/** Each operation has its own client. One without a value is a read. */
export const operationsAt = (...all: readonly (readonly [atMs: number, value?: number])[]) =>
  all.map(([atMs, value], client) => ({
    atMs,
    client,
    contact: 'n1',
    ...(value === undefined ? { f: 'read', value: { key: 0 } } : { f: 'write', value: { key: 0, value } }),
  }));

/** These writes, and a recovery of 30 s with three more. */
export const withWholeRecovery = (...values: readonly number[]): Partial<Reproduction> => ({
  operations: operationsAt(
    ...values.map((value, at) => [10 * at, value] as const),
    [101, 21],
    [9_000, 22],
    [26_000, 23],
  ),
  healAtMs: 100,
  untilMs: 30_100,
});

/** Runs these events, and returns what shrinking needs. */
export async function failedRelay(checker: string, events: Partial<Reproduction>) {
  const target = checkedTarget({ file: 'relay', value: relay, lineOf: () => undefined }, process.cwd());
  const reproduction: Reproduction = {
    version: REPRODUCTION_VERSION,
    failure: { checker, shape: '', because: '' },
    nodes: ['n1', 'n2', 'n3'],
    timing: { messages: 'constant', syncs: 'constant' },
    operations: [],
    faults: [],
    messages: [],
    untilMs: 300,
    ...events,
  };
  const plan = planOf({ ...DEFAULTS, target, nodes: 3, opTimeoutSeconds: 1, recoverySeconds: 30, seed: 1 });
  let history: readonly Op[] = [];
  const { checkers } = await runTest(
    { ...plan, reproduction },
    { target, store: null, onHistory: (all) => (history = all) },
  );
  const failure = failureOf(checkers, checker);
  if (failure === undefined) throw new Error(`${checker} found no violation`);
  return { plan: { ...plan, reproduction: { ...reproduction, failure } }, target, history, failure };
}

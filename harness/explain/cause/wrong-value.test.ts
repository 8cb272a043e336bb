/** Stories of a target that the choice of steps was not tuned on: a chain whose tail applies a retransmitted old write. */
import { expect, test } from 'vitest';
import { defineTarget } from '../../../targets/definition.ts';
import { checkedTarget } from '../../definitions/loading/load.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { REPRODUCTION_VERSION, type Reproduction } from '../../plan/reproduction/reproduction.ts';
import { causeOf } from './steps.ts';

type Message = { type: string; id?: number; seq?: number; key?: unknown; value?: unknown };
const encode = (message: Message): Uint8Array => Buffer.from(JSON.stringify(message));
const decode = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString()) as Message;

const chain = defineTarget({
  name: 'chain',
  workloads: ['rw-register'],
  nodes: [3, 3],
  messageName: (bytes) => decode(bytes).type,
  decodeMessage: decode,
  start({ network, timers }) {
    const values = new Map<unknown, unknown>();
    const pending = new Map<unknown, () => void>();
    let writes = 0;
    const push = (update: Message): void => {
      if (!pending.has(update.seq)) return;
      network.send('n2', encode(update));
      timers.after(100, () => push(update));
    };
    network.receive((from, bytes) => {
      const { type, id = 0, seq = 0, key, value } = decode(bytes);
      if (type === 'write') {
        pending.set(++writes, () => network.send(from, encode({ type: 'done', id })));
        push({ type: 'update', seq: writes, key, value });
      } else if (type === 'update') network.send('n3', encode({ type: 'commit', seq, key, value }));
      else if (type === 'commit') {
        values.set(key, value);
        network.send('n1', encode({ type: 'ack', seq }));
      } else if (type === 'ack') {
        pending.get(seq)?.();
        pending.delete(seq);
      } else network.send(from, encode({ type: 'value', id, value: values.get(key) ?? null }));
    });
  },
  open({ runtime: { network, timers }, timeoutMs }) {
    let last = 0;
    return {
      invoke: ({ f, value }) =>
        new Promise((resolve, reject) => {
          const [id, input] = [++last, value as object];
          const timer = timers.after(timeoutMs, () => reject(new Error('no answer')));
          network.receive((_from, bytes) => {
            const answer = decode(bytes);
            if (answer.id !== id) return;
            timer.cancel();
            resolve((f === 'read' ? { ...input, value: answer.value } : input) as never);
          });
          network.send(f === 'read' ? 'n3' : 'n1', encode({ type: f, id, ...input }));
        }),
    };
  },
});

const operation = (atMs: number, client: number, value?: number) =>
  value === undefined
    ? { atMs, client, contact: 'n1', f: 'read', value: { key: 0 } }
    : { atMs, client, contact: 'n1', f: 'write', value: { key: 0, value } };
const lostAck = (afterMs: number) => ({ afterMs, from: 'n3', to: 'n1', name: 'ack', fate: 'drop' }) as const;
const nemesis = 'partition:n1-n3';

async function explained(events: Partial<Reproduction>) {
  const target = await checkedTarget({ file: 'chain', value: chain, lineOf: () => undefined }, process.cwd());
  const reproduction: Reproduction = {
    version: REPRODUCTION_VERSION,
    failure: { checker: 'linearizable', shape: 'stale-read', because: '' },
    nodes: ['n1', 'n2', 'n3'],
    timing: { messages: 'constant', syncs: 'constant' },
    operations: [],
    faults: [],
    messages: [],
    untilMs: 300,
    ...events,
  };
  const plan = planOf({ ...DEFAULTS, target, nodes: 3, nemesis: events.faults ? nemesis : 'none', seed: 1 });
  const cause = await causeOf({ ...plan, reproduction }, { target });
  return { ...cause, story: cause?.steps.map(({ text, detail = text }) => detail).join('\n') };
}

test('tells the lost ack, the retransmission, and the turn that applies it', async () => {
  const { cause, story, focus } = await explained({
    operations: [operation(0, 0, 22), operation(20, 1), operation(20, 1, 25), operation(105, 1)],
    faults: [
      { atMs: 0, f: 'start-partition', value: { nemesis, shape: 'named', grudge: { n1: ['n3'], n3: [] } } },
      { atMs: 5, f: 'stop-partition', value: { nemesis } },
    ],
  });
  expect(cause).toBe('After n1 receives nothing from n3, n3 answers read on key 0 with 22.');
  expect(story).toMatch(
    /n3 gets commit .+ value 22.+\(lost\)[\s\S]+write 25[\s\S]+n1 runs a timer of 100 ms.+\nn3 gets commit .+ value 22/,
  );
  expect(focus).toMatchObject({ node: 'n3', atNs: 100_900_000 });
});

test('every message event that the failure needs is a step', async () => {
  const { cause, story } = await explained({
    operations: [operation(0, 0, 67), operation(100, 1), operation(100, 1, 69), operation(200, 2), operation(200, 2)],
    messages: [lostAck(0), lostAck(100)],
  });
  expect(cause).toMatch(/^After 2 lost messages, n3 answers read/);
  expect(story?.match(/ack \(seq 1\) to n1(?: \(lost\)|, which is lost)/g)).toHaveLength(2);
  expect(story).toMatch(/write 69[\s\S]+n3 gets commit \(seq 1, key 0, value 67\)/);
});

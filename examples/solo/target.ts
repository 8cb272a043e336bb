/** One node keeps registers on its disk. It answers before its sync has ended, so a crash can lose a write. */
import { defineTarget } from 'consistency-harness';

const encode = (message: unknown) => new TextEncoder().encode(JSON.stringify(message));
const decode = (bytes: Uint8Array) => JSON.parse(new TextDecoder().decode(bytes));

export default defineTarget({
  name: 'solo',
  workloads: ['rw-register'],
  nodes: [1, 1],

  // Called at each start of a node, also after a crash.
  start({ network, disk }) {
    const values = new Map(decode(disk.read('values') ?? encode([])));
    network.receive((client, bytes) => {
      const { id, type, key, value } = decode(bytes);
      if (type === 'write') disk.write('values', encode([...values.set(key, value)]));
      const answer = encode({ id, type: 'ok', key, value: values.get(key) ?? null });
      network.send(client, answer);
      disk.sync('values', () => undefined);
    });
  },

  // A client. `node` is the one that it should ask.
  open({ runtime: { network, timers }, node, timeoutMs }) {
    let last = 0;
    return {
      invoke: ({ f, value }) =>
        new Promise((resolve, reject) => {
          const id = ++last;
          const timer = timers.after(timeoutMs, () => reject(new Error('no answer')));
          network.receive((_from, bytes) => {
            const answer = decode(bytes);
            // The answer to an earlier operation can come late.
            if (answer.id !== id) return;
            timer.cancel();
            resolve({ ...value, value: answer.value });
          });
          network.send(node, encode({ id, type: f, ...value }));
        }),
    };
  },

  // With these two, explanations show the messages.
  messageName: (bytes) => decode(bytes).type,
  decodeMessage: decode,
});

// Registers on one node. Tests write `edits.json` beside this file, which stands for edits of the code.
import { readFileSync } from 'node:fs';

const pack = (message) => Buffer.from(JSON.stringify(message));
const unpack = (bytes) => JSON.parse(Buffer.from(bytes).toString());
const fail = () => {
  throw new Error('assertion failed');
};
const must = (condition) => condition || fail();

export default {
  name: 'store',
  nodes: [1, 1],
  workloads: ['rw-register'],
  forbiddenLogs: ['metrics are off'],
  start({ network, disk, log, random }) {
    const edits = JSON.parse(readFileSync(new URL('edits.json', import.meta.url), 'utf8'));
    /** A number is the share of the runs that have the mistake. */
    const [isNoisy, breaksA, breaksB] = ['noisy', 'assertA', 'assertB'].map((name) => random.chance(edits[name] ?? 0));
    const values = new Map(unpack(disk.read('values') ?? pack([])));
    let [writes, requests] = [0, 0];
    network.receive((client, bytes) => {
      const { id, f, key, value } = unpack(bytes);
      const answer = (found) => network.send(client, pack({ id, value: found }));
      if (++requests === 1 && isNoisy) log('metrics are off');
      must(!(breaksA && requests === 3));
      must(!(breaksB && requests === 2));
      if (requests === edits.crashAt) throw new TypeError('the index is undefined');
      if (f === 'read') return answer(values.get(key) ?? null);
      if (edits.drops) return answer(value);
      if (++writes % edits.compactAfter === 0) values.clear();
      values.set(key, value);
      answer(value);
    });
  },
  open: ({ runtime: { network, timers, random }, node, timeoutMs }) => ({
    invoke: ({ f, value }) =>
      new Promise((resolve, reject) => {
        const id = random.float();
        const timer = timers.after(timeoutMs, () => reject(new Error('timeout')));
        network.receive((_from, bytes) => {
          if (unpack(bytes).id !== id) return;
          timer.cancel();
          resolve({ ...value, value: unpack(bytes).value });
        });
        network.send(node, pack({ id, f, ...value }));
      }),
  }),
};

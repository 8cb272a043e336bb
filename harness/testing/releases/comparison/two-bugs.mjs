// A target with the bugs that bugs.json names: several kinds of one checker, and two crashes with one assertion.
import { readFileSync } from 'node:fs';
import { defineTarget, generators as g } from 'consistency-harness';

const bugs = JSON.parse(readFileSync('bugs.json', 'utf8'))[process.env.EARLIER ? 'earlier' : 'now'];
const kind = ['duplicate', 'lost', 'paid < due', 'paid > due'].find((one) => bugs.includes(one));
const check = async () => (kind ? { valid: false, kind, because: `${kind}: order 1` } : { valid: true });
const pings = g.repeat({ f: 'ping', value: null });

function assert(holds, bug) {
  if (!holds && bugs.includes(bug)) throw new Error(`the buffer is ${bug}`);
}

export default defineTarget({
  name: 'two-bugs',
  nodes: [1, 1],
  workloads: [
    {
      name: 'pings',
      summary: 'Pings.',
      generator: () => pings,
      finalGenerator: () => g.clients(g.eachThread(g.untilOk(pings))),
      checkers: () => [{ name: 'orders', summary: 'Each order once.', check }],
    },
  ],
  start({ network, timers }) {
    let seen = 0;
    network.receive(() => seen++);
    // Only a shrunk run has so few requests that the first assertion fails.
    timers.after(600, () => assert(seen === 0 || seen >= 4, 'empty'));
    timers.after(600, () => assert(seen < 4, 'full'));
  },
  open: ({ runtime }) => ({
    invoke() {
      runtime.network.send('n1', Buffer.from('ping'));
      return new Promise((resolve) => runtime.timers.after(5, () => resolve(null)));
    },
  }),
});

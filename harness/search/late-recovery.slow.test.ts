/** A reproduction that ends 10 ms after its healing, replayed after repairs that change how the cluster recovers. */
import { expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

/** `answer` is an expression for what a node answers after its restart: `ok`, `no`, or nothing. */
const target = (answer: string) => `
  import { DidNotHappen, defineTarget, generators as g } from 'consistency-harness';
  const pings = g.repeat({ f: 'ping', value: null });
  export default defineTarget({
    name: 'tiny',
    nodes: [2, 2],
    workloads: [{
      name: 'pings',
      summary: 'Pings.',
      generator: () => pings,
      finalGenerator: () => g.clients(g.eachThread(g.untilOk(pings))),
      checkers: () => [{ name: 'orders', summary: 'Any.', check: async () => ({ valid: true }) }],
    }],
    start({ self, disk, network, timers }) {
      const isRestart = Boolean(disk.read('started'));
      disk.write('started', Buffer.from('yes'));
      disk.sync('started', () => {});
      let isReady = false;
      timers.after(300, () => { isReady = true; });
      network.receive((from) => {
        const answer = isRestart ? ${answer} : 'ok';
        if (answer) network.send(from, Buffer.from(answer));
      });
    },
    open: ({ node, timeoutMs, runtime: { network, timers } }) => ({
      invoke: () => new Promise((resolve, reject) => {
        const timer = timers.after(timeoutMs, () => reject(new Error('no answer')));
        network.receive((_, bytes) => {
          timer.cancel();
          if (Buffer.from(bytes).toString() === 'ok') resolve(null);
          else reject(new DidNotHappen('not the leader'));
        });
        network.send(node, Buffer.from('ping'));
      }),
    }),
  });`;

async function replayWith(answer: string) {
  sandbox.write('target.mjs', target(answer));
  const { result: first } = await sandbox.json('test --target target.mjs --time-limit 1 --nemesis none --no-shrink');
  const reproduction = {
    version: 1,
    failure: { checker: 'orders', shape: 'violation', because: 'lost' },
    nodes: ['n1', 'n2'],
    timing: { messages: 'constant', syncs: 'constant' },
    operations: [{ atMs: 30, client: 0, contact: 'n1', f: 'ping', value: null }],
    faults: [{ atMs: 10, f: 'start-kill', value: { nemesis: 'kill', nodes: ['n1', 'n2'] } }],
    messages: [],
    healAtMs: 30,
    untilMs: 40,
    hitRate: { of: 'schedule', hits: 6, runs: 6 },
  };
  const file = sandbox.write(
    'short.json',
    JSON.stringify({ ...first.plan, nemesis: 'kill', concurrency: 1, reproduction }),
  );
  const { code, result } = await sandbox.json(`replay ${file}`);
  return { code, doubt: result.checkers.replay?.because };
}

test.each([
  ['needs longer to start', `isReady && 'ok'`],
  ['serves through another node', `self === 'n2' ? 'ok' : 'no'`],
])('a cluster that %s is repaired', async (_, answer) => {
  expect(await replayWith(answer)).toEqual({ code: 0, doubt: undefined });
});

test.each([
  ['never answers', 'undefined'],
  ['refuses everything', `'no'`],
  ['has one node that never answers', `self === 'n2' && 'ok'`],
])('a cluster that %s is not', async (_, answer) => {
  expect(await replayWith(answer)).toEqual({ code: 2, doubt: expect.stringContaining('no longer recovers') });
});

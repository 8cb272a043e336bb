// Two nodes that answer pings. After a restart, they behave as recovery.json says. short.json ends 10 ms after that restart,
// and so does unhealed.json, which has no healing.
import { readFileSync } from 'node:fs';
import { DidNotHappen, defineTarget, generators as g } from 'consistency-harness';

/** Each returns `ok`, `no` for a refusal, `stale` for the bug, or nothing. A node is ready after 300 ms, warm after 2 s, and old after 20 s. */
const ANSWERS = {
  'starts slowly': ({ isReady }) => isReady && 'ok',
  'has another leader': ({ self }) => (self === 'n2' ? 'ok' : 'no'),
  'has another leader, and keeps the bug': ({ self }) => (self === 'n2' ? 'stale' : 'no'),
  'has a short lease': ({ self, isReady }) => (self === 'n1' && !isReady ? 'ok' : 'no'),
  'never answers': () => undefined,
  'refuses everything': () => 'no',
  'hangs after an early request': ({ wasEarly }) => !wasEarly && 'ok',
  'ignores the second key': ({ isReady, key }) => isReady && key !== '2' && 'ok',
  'has a silent node': ({ self }) => self === 'n2' && 'ok',
  'starts slowly, and keeps the bug': ({ isReady }) => isReady && 'stale',
  'keeps the bug until it has caught up': ({ isReady, isOld }) => isReady && (isOld ? 'ok' : 'stale'),
  'keeps the bug for 2 s': ({ isReady, isWarm }) => isReady && (isWarm ? 'ok' : 'stale'),
  'has a slow node, and keeps the bug': ({ self, isOld }) => (self === 'n2' ? 'ok' : isOld ? 'stale' : 'no'),
  'has a silent node that keeps the bug for 2 s': ({ self, isReady, isWarm }) =>
    self === 'n2' || isWarm ? 'ok' : isReady && 'stale',
  'has a slow node': ({ self, isOld }) => (self === 'n2' || isOld ? 'ok' : 'no'),
  'starts very slowly, and keeps the bug': ({ isOld }) => isOld && 'stale',
};
/** Whatever has happened, a node refuses the first of these keys, and lets a client wait for the second. */
const FIXED = { taken: 'no', held: false };
const answerOf = ANSWERS[JSON.parse(readFileSync(new URL('recovery.json', import.meta.url), 'utf8'))];

const pings = g.repeat({ f: 'ping', value: null });
const check = async (history) => ({ valid: history.every(({ value }) => value !== 'stale'), because: 'stale' });

export default defineTarget({
  name: 'restarting',
  nodes: [2, 2],
  workloads: [
    {
      name: 'pings',
      summary: 'Pings.',
      generator: () => pings,
      finalGenerator: () => g.clients(g.eachThread(g.untilOk(pings))),
      checkers: () => [{ name: 'answers', summary: 'No answer is stale.', check }],
    },
  ],
  start({ self, disk, network, timers }) {
    const isRestart = Boolean(disk.read('started'));
    const hasLostWrite = isRestart && Buffer.from(disk.read('started')).toString() === 'written';
    disk.write('started', Buffer.from('yes'));
    disk.sync('started', () => {});
    const state = { self, isReady: false, wasEarly: false, isBusy: false, isDeadlocked: false, money: 100 };
    timers.after(300, () => {
      state.isReady = true;
    });
    timers.after(2_000, () => {
      state.isWarm = true;
    });
    timers.after(20_000, () => {
      state.isOld = true;
    });
    network.receive((from, bytes) => {
      state.wasEarly ||= !state.isReady;
      const key = Buffer.from(bytes).toString();
      if (key === 'racy') {
        state.isDeadlocked ||= state.isBusy;
        state.isBusy = true;
        timers.after(5, () => {
          state.isBusy = false;
          if (!state.isDeadlocked) network.send(from, Buffer.from('ok'));
        });
        return;
      }
      if (key.startsWith('late ') && !state.isOld) return network.send(from, Buffer.from('no'));
      if (key === 'late write') {
        disk.write('started', Buffer.from('written'));
        return disk.sync('started', () => network.send(from, Buffer.from('ok')));
      }
      if (key.endsWith('read')) return network.send(from, Buffer.from(hasLostWrite ? 'stale' : 'ok'));
      if (key.endsWith('overlapping')) {
        const isThrottled = key.startsWith('throttled ') && state.isBusy && !state.isOld;
        if (key.startsWith('throttled ') ? isThrottled : !state.isReady) return network.send(from, Buffer.from('no'));
        const answer = state.isBusy && !key.includes('locked') ? 'stale' : 'ok';
        state.isBusy = true;
        timers.after(5, () => {
          state.isBusy = false;
          network.send(from, Buffer.from(answer));
        });
        return;
      }
      // A seat is held until a deadline in the request, which is past on an old node. The workload never sends such a request.
      if (key === 'seat') {
        const answer = state.isOld ? 'stale' : state.isHeld ? 'no' : 'ok';
        state.isHeld = true;
        return network.send(from, Buffer.from(answer));
      }
      if (key.startsWith('withdraw ')) {
        const amount = Number(key.split(' ')[1]);
        // A large amount overtakes a small one.
        timers.after(100 - amount, () => {
          const isCovered = amount <= state.money;
          if (isCovered) state.money -= amount;
          network.send(from, Buffer.from(isCovered ? 'ok' : 'no'));
        });
        return;
      }
      // The workload repeats a request only at once, so a node need not know a duplicate for long.
      if (key === 'duplicate') return network.send(from, Buffer.from(state.isReady ? 'stale' : 'no'));
      const answer = FIXED[key] ?? (isRestart ? answerOf({ ...state, key }) : 'ok');
      if (answer) network.send(from, Buffer.from(answer));
    });
  },
  open: ({ node, timeoutMs, runtime: { network, timers } }) => ({
    invoke: ({ value }) =>
      new Promise((resolve, reject) => {
        const timer = timers.after(timeoutMs, () => reject(new Error('no answer')));
        network.receive((_, bytes) => {
          timer.cancel();
          const answer = Buffer.from(bytes).toString();
          if (answer === 'no') reject(new DidNotHappen('not the leader'));
          else resolve(answer);
        });
        network.send(node, Buffer.from(String(value)));
      }),
  }),
});

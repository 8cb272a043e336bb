// Registers on two nodes, in several small designs. Each design has a version that relies on a kind of order or timing.
import { DidNotHappen } from 'consistency-harness';

const LEASE_MS = 40;
const pack = (message) => Buffer.from(JSON.stringify(message));
const unpack = (bytes) => JSON.parse(Buffer.from(bytes).toString());

function must(isTrue, message) {
  if (!isTrue) throw new Error(message);
}

/** n2 answers reads from its copy while it has a lease, and n1 delays each write until that lease is over. */
const withLease = (watchLease) => (node) => {
  const { self, send, after, nowMs, serve, isFaulty } = node;
  let [untilMs, writes, seemsValid] = [0, 0, () => false];
  if (self === 'n1') {
    return (message) => {
      if (message.f === 'read') return serve(message);
      if (message.f === 'write') {
        writes++;
        return after(untilMs - nowMs(), () => {
          writes--;
          serve(message);
        });
      }
      if (writes > 0) return;
      untilMs = nowMs() + LEASE_MS + 20;
      send('n2', { ...message, values: node.values });
    };
  }
  const ask = () => {
    send('n1', { f: 'lease', untilMs: nowMs() + LEASE_MS });
    after(LEASE_MS / 2, ask);
  };
  ask();
  return (message) => {
    if (message.f === 'read')
      return (isFaulty ? seemsValid() : nowMs() < untilMs) ? serve(message) : send('n1', message);
    if (message.untilMs <= Math.max(nowMs(), untilMs)) return;
    [node.values, untilMs] = [message.values, message.untilMs];
    seemsValid = watchLease(untilMs - nowMs(), after);
  };
};

/** Each returns the handler of messages. */
const DESIGNS = {
  'lease-by-timer': withLease((ms, after) => {
    let isValid = true;
    after(ms, () => {
      isValid = false;
    });
    return () => isValid;
  }),

  'lease-by-ticks': withLease((ms, after) => {
    let leftMs = ms;
    const tick = () => {
      leftMs -= 5;
      if (leftMs > 0) after(5, tick);
    };
    tick();
    return () => leftMs > 0;
  }),

  // n1 passes writes on to n2. The mistake is to answer when n2 must have got them, and not when it has applied them.
  'answer-by-timer':
    ({ self, send, after, serve, isFaulty }) =>
    (message) => {
      if (self === 'n2') return serve(message);
      send('n2', message);
      if (isFaulty) after(20, () => send(message.client, message));
    },

  // The mistake is to report that a write without an answer has failed.
  'failure-by-timer':
    ({ self, send, after, serve, isFaulty }) =>
    (message) => {
      if (self === 'n2') return serve(message);
      send('n2', message);
      if (isFaulty) after(20, () => send(message.client, { ...message, hasFailed: true }));
    },

  // The mistake is to take a timer that comes before the end of a sync for proof of a broken disk.
  'disk-watchdog':
    ({ disk, after, serve, isFaulty }) =>
    (message) => {
      let isSynced = false;
      disk.write('state', pack(message));
      disk.sync('state', () => {
        isSynced = true;
        serve(message);
      });
      const check = () => must(isSynced, 'the disk hangs');
      after(50, isFaulty ? check : () => after(1, check));
    },

  // The mistake is to expect that no message comes between a step and its timer of 0 ms.
  'deferred-write'({ send, after, serve, values, isFaulty }) {
    const pending = [];
    const flush = () => {
      for (const { key, value } of pending.splice(0)) values[key] = value;
    };
    return (message) => {
      if (!isFaulty) flush();
      if (message.f === 'read') return serve(message);
      must(pending.push(message) === 1, 'two writes are pending');
      send(message.client, message);
      after(0, flush);
    };
  },

  // The mistake is to measure a duration with the wall clock.
  stopwatch:
    ({ clock, nowMs, serve, isFaulty }) =>
    (message) => {
      const read = isFaulty ? clock.wall : nowMs;
      const startMs = read();
      serve(message);
      must(read() >= startMs, 'a negative duration');
    },

  // n1 passes writes on, each valid for 50 ms. The mistake is to expect that the check of the sender is enough.
  'check-then-send':
    ({ self, clock, send, serve, isFaulty }) =>
    (message) => {
      if (self === 'n1') return send('n2', { ...message, untilMs: clock.wall() + 50 });
      const isLate = clock.wall() > message.untilMs;
      must(!(isLate && isFaulty), 'a write after its lease');
      return isLate ? send(message.client, { ...message, hasFailed: true }) : serve(message);
    },

  // The mistake is to expect that a step takes no time.
  'quick-step':
    ({ nowMs, serve, isFaulty }) =>
    (message) => {
      const startMs = nowMs();
      serve(message);
      must(nowMs() - startMs < (isFaulty ? 100 : Infinity), 'a long step');
    },

  // The mistake is to expect that a timer is never late.
  'exact-timer':
    ({ after, nowMs, serve, isFaulty }) =>
    (message) => {
      const dueMs = nowMs() + 20;
      after(20, () => must(nowMs() - dueMs < (isFaulty ? 0.01 : Infinity), 'a late timer'));
      serve(message);
    },

  // The mistake is to compare the monotonic clock with a value from before a reboot.
  'stored-uptime'({ self, disk, clock, nowMs, serve, isFaulty }) {
    const [read, stored] = [isFaulty ? nowMs : clock.wall, disk.read('start')];
    must(stored === undefined || unpack(stored) <= read(), `${self} starts before its last start`);
    disk.write('start', pack(read()));
    disk.sync('start', () => undefined);
    return serve;
  },

  // The mistake is the client's: it takes its timeout for proof that no answer has come.
  'client-timeout':
    ({ after, serve }) =>
    (message) =>
      after(20, () => serve(message)),
};

const WRITES_AT_N1 = ['lease-by-timer', 'lease-by-ticks', 'answer-by-timer', 'failure-by-timer', 'check-then-send'];

export default {
  name: 'choices',
  workloads: ['rw-register'],
  nodes: [2, 2],
  settings: { design: Object.keys(DESIGNS), twin: ['correct', 'faulty'] },
  start({ self, network, timers, clock, disk }, { settings }) {
    const node = {
      self,
      clock,
      disk,
      values: {},
      isFaulty: settings.twin === 'faulty',
      nowMs: () => clock.monotonic() / 1e6,
      after: (ms, fire) => timers.after(Math.max(0, ms), fire),
      send: (to, message) => network.send(to, pack(message)),
      serve({ client, id, f, key, value }) {
        if (f === 'write') node.values[key] = value;
        node.send(client, { id, value: node.values[key] ?? null });
      },
    };
    const handle = DESIGNS[settings.design](node);
    network.receive((_from, bytes) => handle(unpack(bytes)));
  },
  open: ({ runtime: { self, network, timers, random }, timeoutMs, settings: { design, twin } }) => ({
    invoke: ({ f, value }) =>
      new Promise((resolve, reject) => {
        const id = random.float();
        // The timer of 0 ms waits until a paused client has sent its request.
        const timer =
          design === 'client-timeout' && twin === 'faulty'
            ? timers.after(0, () => timers.after(100, () => reject(new DidNotHappen('no answer'))))
            : timers.after(timeoutMs, () => reject(new Error('no answer')));
        network.receive((_from, bytes) => {
          const answer = unpack(bytes);
          if (answer.id !== id) return;
          timer.cancel();
          if (answer.hasFailed) reject(new DidNotHappen('refused'));
          else resolve({ ...value, value: answer.value });
        });
        network.send(
          f === 'write' && WRITES_AT_N1.includes(design) ? 'n1' : 'n2',
          pack({ client: self, id, f, ...value }),
        );
      }),
  }),
};

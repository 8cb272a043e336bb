/** A target file with registers on one node. The variable FLAW, such as `monitor-step:throws`, breaks one of its functions. */
export const FAULTY_DESK = `import { workloads } from 'consistency-harness';
const FLAWS = {
  throws: () => null.size,
  loops() { for (;;); },
  async 'loops-later'() { await null; for (;;); },
  async spins() { for (;;) await null; },
  'throws-text'() { throw 'broken'; },
  'returns-nothing'() {},
  hangs: () => new Promise(() => {}),
};
const [broken, flaw] = process.env.FLAW.split(':');
const or = (name, correct) => (name === broken ? FLAWS[flaw] : correct);
const pack = (message) => Buffer.from(JSON.stringify(message));
const unpack = (bytes) => JSON.parse(Buffer.from(bytes).toString());
const plain = workloads.registers({ cas: false });
const audit = { name: 'audit', summary: 'Looks on.', check: or('check', async () => ({ valid: true })) };
const workload = { ...plain, name: 'audited', checkers: (options) => [...plain.checkers(options), audit] };
for (const name of ['generator', 'finalGenerator', 'checkers', 'readsOf', 'kindOf', 'adjust', 'companion'])
  workload[name] = or(name, workload[name]);

export default {
  name: 'desk',
  workloads: [workload],
  nodes: [1, 1],
  ...Object.fromEntries(['refuse', 'messageName', 'decodeMessage', 'attemptOf'].map((name) => [name, or(name)])),
  monitor: or('monitor', () => ({ started() {}, step: or('monitor-step', () => {}), counts: () => ({}) })),
  nemeses: { knock: { invoke: or('nemesis', () => {}) } },
  start: or('start', ({ network, disk }) => {
    const saved = disk.read('desk');
    const values = new Map(saved ? unpack(saved) : []);
    network.receive((client, bytes) => {
      const { id, type, key, value } = unpack(bytes);
      if (type === 'write') disk.write('desk', pack([...values.set(key, value)]));
      const answer = pack({ id, value: values.get(key) ?? null });
      disk.sync('desk', (error) => error || network.send(client, answer));
    });
    return { status: or(saved && 'status', () => ({ role: 'leader', primary: true })) };
  }),
  open: or('open', ({ runtime: { network, timers, random }, node, timeoutMs }) => ({
    invoke: ({ f, value }) =>
      new Promise((resolve, reject) => {
        const id = random.float();
        const timer = timers.after(timeoutMs, () => reject(new Error('no answer')));
        network.receive((_from, bytes) => {
          if (unpack(bytes).id !== id) return;
          timer.cancel();
          resolve({ ...value, value: unpack(bytes).value });
        });
        network.send(node, pack({ id, type: f, ...value }));
      }),
  })),
};
`;

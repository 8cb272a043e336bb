/** A target file for tests of the lists of nodes. Its cluster never answers, and all that its nodes say is markup. */

const MARKUP = '<img src=x onerror=alert(1)></script>\u001b[2J\n9.9999 start';

/** n1 asks the others every 100 ms, and they refuse after a sync. */
export const PING_TARGET = `
const markup = ${JSON.stringify(MARKUP)};
const bytes = (value) => new TextEncoder().encode(JSON.stringify(value));
export default {
  name: 'ping',
  workloads: ['register'],
  nodes: [3, 3],
  start({ self, peers, network, timers, disk, log }) {
    let round = 0;
    const tick = () => {
      round++;
      for (const peer of peers) network.send(peer, bytes({ type: 'ask', round, note: markup, password: 'hunter2' }));
      timers.after(100, tick, 'tick');
    };
    log(markup);
    if (self === 'n1') timers.after(100, tick, 'tick');
    network.receive((from) => {
      if (self === 'n1') return;
      disk.append('journal', bytes({ refused: from }));
      disk.sync('journal', () => network.send(from, bytes({ type: 'refuse', isGranted: false })));
    });
    const detail = { next: { n2: 18446744073709551615n }, note: markup };
    return { status: () => ({ role: 'stuck', primary: false, members: ['n1', 'n2'], detail }) };
  },
  open: ({ runtime, timeoutMs }) => ({
    invoke: () => new Promise((_, reject) => runtime.timers.after(timeoutMs, () => reject(new Error('no answer')))),
  }),
};
`;

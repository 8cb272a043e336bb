// The second node reads from a copy while it has a lease. Before a write, the first one revokes the lease or waits for
// its end. Mistake: after a restart it assumes that there is no lease.
// Report: https://github.com/cockroachdb/cockroach/issues/59874
import fs from 'node:fs';
import { call, isFaulty, isFirst, lineOf, mutex, recover, serve, sleep } from './kit.mjs';

// The mistake shows only if the lease outlasts a restart, which can take seconds on a busy machine.
const LEASE_MS = 60_000;

if (isFirst) {
  const values = recover();
  const inTurn = mutex();
  let leasedUntil = isFaulty ? 0 : performance.now() + LEASE_MS;
  const lease = () => {
    leasedUntil = performance.now() + LEASE_MS;
    return Object.fromEntries(values);
  };
  const revoke = async () => {
    await call('revoke', {}, { address: process.env.PEERS });
    leasedUntil = 0;
  };
  const write = async ({ key, value }) => {
    while (performance.now() < leasedUntil) await revoke().catch(() => sleep(50));
    fs.appendFileSync('log', lineOf(key, value));
    values.set(key, value);
  };
  serve({ read: ({ key }) => values.get(key), lease: () => inTurn(lease), write: (body) => inTurn(() => write(body)) });
} else {
  let copy = { until: 0 };
  let revocations = 0;
  serve({
    async read({ key }) {
      if (performance.now() < copy.until) return copy.values[key];
      const until = performance.now() + LEASE_MS;
      const before = revocations;
      const values = await call('lease', {});
      if (revocations === before) copy = { until, values };
      return values[key];
    },
    revoke() {
      revocations++;
      copy = { until: 0 };
    },
    write: (body) => call('write', body),
  });
}

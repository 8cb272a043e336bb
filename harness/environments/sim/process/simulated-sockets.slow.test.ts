/** The sockets of simulated services. services/behaviour compares their options with those of a real process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { run } from '../../../library/library.ts';
import { compareSockets, socketService } from '../../../testing/sim/process/sockets.ts';

const brief = { timeLimitSeconds: 0.2, recoverySeconds: 2, seed: 1 } as const;

let store = '';
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), 'harness-sockets-'));
});
afterEach(() => rmSync(store, { recursive: true, force: true }));

test.runIf(process.platform === 'linux')('random calls of net have the results of a real process', async () => {
  expect(await compareSockets(store, 1, 50)).toBe('50 sequences, 0 differ');
});

test('a server on the loopback address is never ready, and the address is named', async () => {
  await expect(run(socketService(store, 'loopback'), { ...brief, store })).rejects.toThrow(
    'n1 listens on 127.0.0.1:8080, which other hosts cannot reach',
  );
});

test('keep-alive ends an idle connection during a partition', async () => {
  const partition = { nemesis: 'partition:one@24', timeLimitSeconds: 52, rate: 1 };
  const { checkers } = await run(socketService(store, 'keep-alive', { nodes: 2 }), { ...brief, ...partition, store });
  expect(checkers.nodes).toMatchObject({ valid: false, because: expect.stringContaining('read ETIMEDOUT') });
});

test('the next address of a name is tried after the time limit, by the simulated clock', async () => {
  expect((await run(socketService(store, 'attempts'), { ...brief, store })).checkers.nodes).toMatchObject({
    valid: true,
  });
});

test('what is not simulated makes the verdict unknown, and is named', async () => {
  const { valid, checkers } = await run(socketService(store, 'refused'), { ...brief, store });
  expect(valid).toBe('unknown');
  for (const name of ['Unix sockets', 'dns.setServers', 'SIGSTOP', 'entries of the type http'])
    expect(JSON.stringify(checkers.simulation)).toContain(name);
});

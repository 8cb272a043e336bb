/** Compares the sockets of the simulation with those of real processes. HARNESS_SEED chooses the random calls. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { run } from '../../../library/library.ts';
import { build } from '../../../testing/built.ts';
import { missing } from '../../../testing/environments/namespaces.ts';
import { compareSockets, socketService } from '../../../testing/sim/process/sockets.ts';

const SEQUENCES = 1_000;

let store = '';
beforeAll(build);
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), 'harness-sockets-'));
});
afterEach(() => rmSync(store, { recursive: true, force: true }));

test.runIf(process.platform === 'linux')('random calls of net have the results of a real process', async () => {
  const firstSeed = (Number(process.env.HARNESS_SEED) % 1_000_000) * SEQUENCES;
  expect(await compareSockets(store, firstSeed, SEQUENCES)).toBe(`${SEQUENCES} sequences, 0 differ`);
});

test.skipIf((await missing('rootless')) !== undefined)('a real server on the loopback address is named', async () => {
  await expect(
    run(socketService(store, 'loopback', { within: 15 }), { env: 'local', fabric: 'rootless', store }),
  ).rejects.toThrow('n1 listens on 127.0.0.1:8080, which other hosts cannot reach');
});

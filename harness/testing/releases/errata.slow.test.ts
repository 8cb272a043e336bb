import { readFileSync } from 'node:fs';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { withErrata } from './errata.ts';
import { makeProject } from './examples.ts';
import { fixtureOf } from './releases.ts';

const NATS = 'examples/nats/target.ts';
const sandbox = new Sandbox();

const { streams, consumers } = vi.hoisted(() => ({ streams: { add: vi.fn() }, consumers: { add: vi.fn() } }));
vi.mock('nats', async (load) => ({
  ...(await load<typeof import('nats')>()),
  connect: async () => ({ jetstreamManager: async () => ({ streams, consumers }), close: async () => {} }),
}));

async function setUp(file: string) {
  const { default: target } = await import(file);
  await target.setup({ first: { host: '127.0.0.1', port: 4222 }, timeoutMs: 20_000 });
}

function correctedRelease() {
  const project = sandbox.path();
  makeProject({ files: { [NATS]: '094d887' } }, project);
  return `${project}/${NATS}`;
}

beforeEach(() => {
  streams.add.mockReset().mockRejectedValueOnce(new Error('TIMEOUT'));
  consumers.add.mockReset();
});

test('the released example for NATS fails if its first request loses the answer', async () => {
  await expect(setUp(fixtureOf('094d887', NATS))).rejects.toThrow('TIMEOUT');
});

describe.each([
  ["today's", () => root + NATS],
  ['the corrected', correctedRelease],
])('%s example for NATS', (_, fileOf) => {
  test('asks again, and then creates its consumer', async () => {
    await setUp(fileOf());
    expect(streams.add).toHaveBeenCalledTimes(2);
    expect(consumers.add).toHaveBeenCalledOnce();
  });

  test('gives up after ten tries', async () => {
    streams.add.mockRejectedValue(new Error('TIMEOUT'));
    await expect(setUp(fileOf())).rejects.toThrow('TIMEOUT');
    expect(streams.add).toHaveBeenCalledTimes(10);
  });
});

test('the correction does not hide a refused connection', async () => {
  streams.add.mockReset().mockRejectedValue(Object.assign(new Error('refused'), { code: 'CONNECTION_REFUSED' }));
  await expect(setUp(correctedRelease())).rejects.toThrow('refused');
  expect(streams.add).toHaveBeenCalledOnce();
});

test("today's example needs no correction", () => {
  expect(withErrata(readFileSync(root + NATS, 'utf8'))).toBeUndefined();
});

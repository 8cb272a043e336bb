/** Removes a run from a mock of the engine, through the real client. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { removeRun } from './clean.ts';
import { clientOf } from './engine.ts';

const RESOURCES = ['/containers/n1', '/containers/n2', '/containers/n3', '/networks/bridge', '/volumes/data'];
const LISTS = ['/containers/json', '/networks', '/volumes'];

/** It never answers a request for the path `silentAt`, and refuses the first removal of `busy`. */
async function mockEngine({ silentAt = '', busy = '' } = {}) {
  const left = new Set(RESOURCES);
  const removals: string[] = [];
  const named = (kind: string) =>
    [...left]
      .map((path) => path.split('/'))
      .flatMap(([, of, Id]) => (of === kind ? { Id, Name: Id, Names: [Id] } : []));
  const lists = () => [named('containers'), named('networks'), { Volumes: named('volumes') }];
  const server = createServer(async (request, response) => {
    const [path = ''] = (request.url ?? '').split('?');
    if (path === silentAt) return server.emit('silent', once(response, 'close'));
    if (request.method === 'GET') return response.end(JSON.stringify(lists()[LISTS.indexOf(path)]));
    const isRefused = path === busy && !removals.includes(`begin ${path}`);
    removals.push(`begin ${path}`);
    await sleep(10);
    removals.push(`end ${path}`);
    if (!isRefused) left.delete(path);
    return response.writeHead(isRefused ? 409 : 204).end();
  });
  const folder = mkdtempSync(join(tmpdir(), 'harness-engine-'));
  onTestFinished(() => {
    vi.useRealTimers();
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true, force: true });
  });
  await once(server.listen(join(folder, 'socket')), 'listening');
  return { docker: await clientOf(`unix://${join(folder, 'socket')}`), server, removals };
}

const oneAtATime = (paths: readonly string[]) => paths.flatMap((path) => [`begin ${path}`, `end ${path}`]);

test('removes one resource at a time, and containers first', async () => {
  const { docker, removals } = await mockEngine();
  await removeRun(docker, 'run');
  expect(removals).toEqual(oneAtATime(RESOURCES));
});

test('goes on after a refusal, and tries that resource again', async () => {
  const { docker, removals } = await mockEngine({ busy: '/containers/n2' });
  await removeRun(docker, 'run');
  expect(removals).toEqual(oneAtATime([...RESOURCES, '/containers/n2']));
});

test.each([...LISTS, ...RESOURCES.slice(2)])('gives up and hangs up if %s gets no answer', async (silentAt) => {
  const { docker, server } = await mockEngine({ silentAt });
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const failure = removeRun(docker, 'run').catch((error) => error.message);
  const [closed] = await once(server, 'silent');
  vi.advanceTimersByTime(120_000);
  expect(await failure).toBe('the container engine did not answer for 120 s: restart it, and run harness clean');
  await closed;
});

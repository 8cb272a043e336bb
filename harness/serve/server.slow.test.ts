/** The server on a real socket: where it listens, what it refuses, and raw requests that no normal client sends. */
import { appendFileSync, readdirSync, readlinkSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import { FakeStarter, TestStore } from '../testing/serve/serve.ts';
import { type RunningServer, serve } from './server.ts';

const store = new TestStore();
const SECRET = 'not of the store';
writeFileSync(join(store.outside, 'secret.txt'), SECRET);
store.make({ test: 'raft-register', name: '2026-11-21T22-00-00.000Z-1' }, { 'plan.json': { version: 1, seed: 1 } });

let running: RunningServer | undefined;
const started = async (changes: { readonly store?: string; readonly port?: number } = {}): Promise<RunningServer> => {
  running = await serve({ store: store.path, port: 0, starter: () => new FakeStarter(), ...changes });
  return running;
};
afterEach(async () => {
  await running?.close();
  running = undefined;
});

const get = (address: string, options: RequestInit = {}): Promise<Response> =>
  fetch(address, { ...options, headers: { Authorization: `Bearer ${running?.token}`, ...options.headers } });

/** Sends these bytes and returns the whole response. */
async function sent(port: number, request: string): Promise<string> {
  const socket = connect(port, '127.0.0.1');
  socket.end(request);
  return text(socket);
}

test('serves the page, the list, and events', async () => {
  const { origin } = await started();
  expect(await (await get(`${origin}/`)).text()).toMatch(/<script type="module"[^>]* src="\/assets\/app\.mjs">/);
  expect((await get(`${origin}/assets/app.mjs`)).headers.get('content-type')).toMatch(/^text\/javascript/);
  expect(await (await get(`${origin}/api/runs`)).json()).toMatchObject({ total: 1, rows: [{ seed: '1' }] });
  const events = await get(`${origin}/api/events`);
  expect(events.headers.get('content-type')).toMatch(/^text\/event-stream/);
  store.make({ test: 'raft-register', name: '2026-11-21T22-00-01.000Z-2' }, { 'plan.json': { version: 1, seed: 2 } });
  const decoder = new TextDecoder();
  let said = '';
  for await (const chunk of events.body ?? []) {
    said += decoder.decode(chunk, { stream: true });
    if (/"total":2/.test(said)) break;
  }
  expect(said).toMatch(/^event: store\ndata: \{"total":2,"read":\d\}$/m);
});

test('does not send an unchanged script or style again', async () => {
  const { origin } = await started();
  const etag = (await get(`${origin}/assets/app.css`)).headers.get('etag') ?? '';
  expect(etag).toMatch(/^"\w{64}"$/);
  const again = await get(`${origin}/assets/app.css`, { headers: { 'If-None-Match': etag } });
  expect({ status: again.status, body: await again.text() }).toEqual({ status: 304, body: '' });
});

describe('files', () => {
  const ref = { test: 'raft-files', name: '2026-11-21T22-00-00.000Z-3' };
  afterAll(() => rmSync(join(store.path, ref.test), { recursive: true, force: true }));
  const made = (text: string) => {
    const directory = store.make(ref, { 'plan.json': { version: 1, seed: 3 }, 'history.jsonl': text });
    return { path: join(directory, 'history.jsonl'), address: `/runs/${ref.test}/${ref.name}/history.jsonl` };
  };

  test.runIf(process.platform === 'linux')('closes files whose responses are not read', async () => {
    const { address } = made('x'.repeat(1_000_000));
    const { origin } = await started();
    const addresses = ['/', '/assets/app.mjs', '/api/runs', '/api/events', address].map((one) => `${origin}${one}`);
    const request = async () => {
      for (const one of addresses) {
        expect((await get(one, { method: 'HEAD' })).status).toBe(200);
        // This client disconnects after the first bytes.
        const controller = new AbortController();
        await get(one, { signal: controller.signal });
        controller.abort();
      }
    };
    // Only this file counts, because the sockets of the client change all the time.
    const opened = () =>
      readdirSync('/proc/self/fd').filter((fd) => {
        try {
          return readlinkSync(`/proc/self/fd/${fd}`).endsWith('/history.jsonl');
        } catch {
          return false;
        }
      });
    for (let i = 0; i < 50; i++) await request();
    await vi.waitFor(() => expect(opened()).toEqual([]), { timeout: 60_000 });
  });

  test('sends a growing file with the length that it had at the start', async () => {
    const text = 'line\n'.repeat(1_000_000);
    const { path, address } = made(text);
    const { origin } = await started();
    const response = await get(`${origin}${address}`);
    appendFileSync(path, 'more\n'.repeat(1_000_000));
    expect(response.headers.get('content-length')).toBe(String(text.length));
    expect((await response.text()) === text).toBe(true);
    // The server still answers.
    expect((await get(`${origin}/api/runs`)).status).toBe(200);
  });

  test('aborts the response if the file shrinks', async () => {
    const { path, address } = made('x'.repeat(50_000_000));
    const { origin } = await started();
    const response = await get(`${origin}${address}`);
    truncateSync(path, 10);
    await expect(response.text()).rejects.toThrow();
    expect((await get(`${origin}/api/runs`)).status).toBe(200);
  });
});

test('listens only on 127.0.0.1', async () => {
  const { port } = await started();
  const addresses = Object.values(networkInterfaces())
    .flatMap((all) => all ?? [])
    .filter(({ family, address }) => family === 'IPv4' && address !== '127.0.0.1')
    .map(({ address }) => address)
    // On Linux all addresses of 127.0.0.0/8 belong to this machine.
    .concat(process.platform === 'linux' ? ['127.0.0.2'] : []);
  for (const host of addresses) {
    const attempt = new Promise((resolve) => {
      connect(port, host)
        .once('connect', () => resolve('connected'))
        .once('error', () => resolve('refused'));
    });
    expect([host, await attempt]).toEqual([host, 'refused']);
  }
});

test('every server has a new token', async () => {
  const first = (await started()).token;
  await running?.close();
  const second = (await started()).token;
  expect(first).toMatch(/^[\w-]{24}$/);
  expect(second).not.toBe(first);
});

describe('refuses the raw request', () => {
  test.each([
    'GET /../secret.txt',
    'GET /runs/../../secret.txt',
    'GET /runs/raft-register/../../../secret.txt',
    'GET /runs/raft-register/2026-11-21T22-00-00.000Z-1/../../../secret.txt',
    'GET /assets/../../../../package.json',
    'GET /assets/..%2fpage-files.js',
    'GET /assets/index.html',
    'GET //etc/passwd',
    'GET /runs//etc/passwd',
    'GET /runs/\\..\\..\\secret.txt',
    'GET file:///etc/passwd',
    'GET http://harness.example/api/runs',
    'GET /runs/%00/%00/%00',
    'OPTIONS /api/jobs',
    'TRACE /',
    'CONNECT 127.0.0.1:22',
  ])('%s', async (line) => {
    const { port, token } = await started();
    const headers = `Host: 127.0.0.1:${port}\r\nAuthorization: Bearer ${token}\r\nConnection: close`;
    const answer = await sent(port, `${line} HTTP/1.1\r\n${headers}\r\n\r\n`);
    expect(answer).toMatch(/^(?:HTTP\/1\.1 4\d\d |$)/);
    expect(answer).not.toMatch(new RegExp(`${SECRET}|root:|"dependencies"|access-control-allow`, 'i'));
  });

  test.each([
    ['without a host', ''],
    ['with a foreign host', 'Host: harness.example\r\n'],
    ['with two hosts', 'Host: 127.0.0.1\r\nHost: harness.example\r\n'],
  ])('%s', async (_what, host) => {
    const { port, token } = await started();
    const answer = await sent(port, `GET /${token}/api/runs HTTP/1.1\r\n${host}Connection: close\r\n\r\n`);
    expect(answer).toMatch(/^HTTP\/1\.1 4\d\d /);
    expect(answer).not.toContain('raft-register');
  });
});

describe('refuses to start with', () => {
  test.each<[what: string, options: () => { readonly store?: string }, sentence: RegExp]>([
    ['a missing store', () => ({ store: join(store.outside, 'none') }), /none: no such directory; choose the/],
    ['a file as the store', () => ({ store: join(store.outside, 'secret.txt') }), /secret\.txt: this is a file, not/],
    ['a null character in the name', () => ({ store: 'a\0b' }), /no such directory/],
  ])('%s', async (_what, options, sentence) => {
    await expect(started(options())).rejects.toThrow(sentence);
  });

  test('a port that is in use', async () => {
    const { port } = await started();
    const second = serve({ store: store.path, port, starter: () => new FakeStarter() });
    await expect(second).rejects.toThrow(`--port ${port} is in use on 127.0.0.1: choose another port, or 0 for any`);
  });
});

test('resolves a link to the store once, at the start', async () => {
  const link = join(store.outside, 'link');
  symlinkSync(store.path, link);
  const { origin, store: served } = await started({ store: link });
  expect(served).toBe(store.path);
  expect(await (await get(`${origin}/api/runs`)).json()).toMatchObject({ total: 2 });
});

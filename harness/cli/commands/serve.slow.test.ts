/** `harness serve`: its output, its errors, the runs that it starts, and that none of them is left when it ends. */
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { findTarget } from '../../definitions/loading/loaded.ts';
import type { Job } from '../../serve/api.ts';
import { startOptions } from '../../serve/start-options.ts';
import { build, root } from '../../testing/built.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';
import { TestStore } from '../../testing/serve/serve.ts';
import { createStarter } from '../starting.ts';

const sandbox = new Sandbox();

describe('refuses in one sentence', () => {
  test.each<[typed: string, sentence: string]>([
    [
      'serve --store nowhere',
      'nowhere: no such directory; choose the directory of a store with --store, or run a test first',
    ],
    ['serve --store file', 'file: this is a file, not the directory of a store; choose a directory with --store'],
    ['serve --port 70000', '--port must be a whole number from 0 to 65535, got 70000'],
    ['serve --port 8.5', '--port must be a whole number from 0 to 65535, got 8.5'],
    ['serve --port http', '--port must be a number, got http'],
    ['serve --port', '--port needs a value'],
    ['serve somewhere', 'somewhere is not a campaign: name a folder in store/campaigns, or a store with --store'],
  ])('%s', async (typed, sentence) => {
    sandbox.write('file', '');
    const words = typed.split(' ').map((word) => (word === 'nowhere' || word === 'file' ? sandbox.path(word) : word));
    expectRefusal(await sandbox.run(words), sentence);
  });

  test('a port that is taken', async () => {
    mkdirSync(sandbox.path('store'));
    const taken = createServer();
    const port = await new Promise((resolve) => {
      taken.listen(0, '127.0.0.1', () => {
        const address = taken.address();
        resolve(typeof address === 'object' ? address?.port : undefined);
      });
    });
    try {
      const result = await sandbox.run(['serve', '--store', sandbox.path('store'), '--port', String(port)]);
      expectRefusal(result, `--port ${port} is in use on 127.0.0.1: choose another port, or 0 for any free port`);
    } finally {
      taken.close();
    }
  });
});

test('prints its address, and exits with the code of the signal', async () => {
  mkdirSync(sandbox.path('store'));
  const ended = new AbortController();
  const result = sandbox.run(['serve', '--store', sandbox.path('store'), '--port', '0'], { interrupted: ended.signal });
  ended.abort('SIGTERM');
  const { code, out, err } = await result;
  expect({ code, err }).toEqual({ code: 143, err: '' });
  expect(out).toMatch(/^Store {9}\S+store\n\n {2}http:\/\/127\.0\.0\.1:\d+\/[\w-]{24}\/\n\n/);
  expect(out.replaceAll('\n', ' ')).toContain('Press Ctrl-C to stop.');
});

const MINE = `name: mine
ports: 80
local: { command: node }
operations: { read: { request: GET / }, write: { request: PUT / } }
`;

describe('what a page may start', () => {
  const store = new TestStore();
  const { prepare } = createStarter(store.path, ['harness']);

  test.each<[options: { readonly [flag: string]: string | true }, command: string]>([
    [{ seed: '7' }, 'npx --no-install harness test --seed 7'],
    [
      { target: 'quorum', consistency: 'eventual', nemesis: 'partition, kill', seed: '7', 'fail-fast': true },
      'npx --no-install harness test --seed 7 --target quorum --consistency eventual --nemesis partition,kill --fail-fast',
    ],
    [
      { env: 'sim', nodes: '7', concurrency: '3n', seed: '0' },
      'npx --no-install harness test --seed 0 --nodes 7 --concurrency 21',
    ],
  ])('%j', async (options, command) => {
    expect((await prepare({ kind: 'test', options })).command).toBe(command);
  });

  test('a new seed is part of the command', async () => {
    expect((await prepare({ kind: 'test', options: {} })).command).toMatch(
      /^npx --no-install harness test --seed \d+$/,
    );
  });

  test.each<[options: { readonly [flag: string]: string | true }, sentence: RegExp]>([
    [{ nodes: '0' }, /^--nodes must be a whole number from \d+ to 64, got 0$/],
    [{ nodes: 'x' }, /^--nodes must be a number, got x$/],
    [{ nodes: true }, /^--nodes needs a value$/],
    [{ 'fail-fast': 'yes' }, /^--fail-fast must be true or false, got "yes"$/],
    [{ nemesis: 'partitoin' }, /did you mean partition/],
    [{ target: 'rfat' }, /^target rfat is not a built-in target/],
    // A target file is code, which only a terminal may start.
    [{ target: './mine.ts' }, /^target \.\/mine\.ts is not a built-in target: start it in a terminal$/],
    [{ target: '__proto__' }, /is not a built-in target/],
    // Flags that do not belong to a plan.
    [{ store: '/elsewhere' }, /^unknown option store/],
    [{ config: 'harness.config.ts' }, /^unknown option config/],
    [{ 'test-count': '1000000' }, /^unknown option test-count/],
    [{ '': 'x' }, /^unknown option$/],
    [{ nemesiss: 'kill' }, /^unknown option nemesiss \(did you mean nemesis\?\)$/],
  ])('refuses %j like a terminal', async (options, sentence) => {
    await expect(prepare({ kind: 'test', options })).rejects.toThrow(sentence);
  });

  test("a user's target, if its file was named at the terminal", async () => {
    const file = sandbox.write('mine.yaml', MINE);
    await findTarget(file, sandbox.path());
    const mine = createStarter(store.path, ['harness'], file);
    const { command } = await mine.prepare({ kind: 'test', options: { target: file, env: 'local', seed: '1' } });
    expect(command).toBe(`npx --no-install harness test --seed 1 --target ${file} --workload rw-register --env local`);
    await expect(mine.prepare({ kind: 'test', options: { target: './other.yaml' } })).rejects.toThrow(
      /not a built-in target/,
    );
    expect(startOptions(file).targets[0]).toMatchObject({ name: file, workloads: ['rw-register'], env: 'local' });
  });

  test('a replay of a stored run with a built-in target', async () => {
    const ref = await store.run({ timeLimitSeconds: 1 });
    const name = `${ref.test}/${ref.name}`;
    expect((await prepare({ kind: 'replay', run: ref })).command).toBe(`npx --no-install harness replay ${name}`);
    const plan = JSON.parse(readFileSync(join(store.path, name, 'plan.json'), 'utf8'));
    const changed = async (changes: object): Promise<unknown> => {
      const other = { ...ref, name: '2026-01-01T00-00-00.000Z-1' };
      store.make(other, { 'plan.json': { ...plan, ...changes } });
      return prepare({ kind: 'replay', run: other });
    };
    await expect(changed({ target: './mine.ts' })).rejects.toThrow(/start it in a terminal$/);
    await expect(changed({ targetFile: { path: './mine.ts' } })).rejects.toThrow(/start it in a terminal$/);
    await expect(changed({ nodes: 'x' })).rejects.toThrow(/expected nodes to be a number/);
    await expect(prepare({ kind: 'replay', run: { ...ref, name: 'none' } })).rejects.toThrow(/no such run/);
  });
});

describe('as a process', () => {
  beforeAll(build, 300_000);

  const running = new Set<ReturnType<typeof started>>();
  const started = (store: string) =>
    execa('node', [join(root, 'bin/harness.js'), 'serve', '--store', store, '--port', '0', '--json', '--no-config'], {
      reject: false,
    });
  afterEach(() => {
    for (const server of running) server.kill('SIGKILL');
    running.clear();
  });

  test.each<[what: string, signal: 'SIGINT' | 'SIGKILL', exitCode: number | undefined]>([
    ['Ctrl-C stops the started run cleanly, and then the server', 'SIGINT', 130],
    // The run notices that the server is gone, and stops.
    ['after SIGKILL the started run stops, too', 'SIGKILL', undefined],
  ])('%s', async (_what, signal, exitCode) => {
    const store = sandbox.path('store');
    mkdirSync(store);
    const server = started(store);
    running.add(server);
    const [line] = await once(server.stdout, 'data');
    const { origin, token } = JSON.parse(String(line));
    const options = { 'time-limit': '100000', seed: '7' };
    const response = await fetch(`${origin}/api/jobs`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Authorization: `Bearer ${token}`, Origin: origin },
      body: JSON.stringify({ kind: 'test', options }),
    });
    expect(response.status).toBe(202);
    const within = { timeout: 30_000, interval: 50 };
    await vi.waitFor(async () => {
      const [job] = (await (await fetch(`${origin}/${token}/api/jobs`)).json()) as readonly Job[];
      expect(job?.progress?.operations).toBeGreaterThan(100);
    }, within);
    server.kill(signal);
    expect((await server).exitCode).toBe(exitCode);
    const folder = join(store, 'raft-register');
    const [run = ''] = readdirSync(folder).filter((name) => name.endsWith('-7'));
    await vi.waitFor(() => {
      const results = JSON.parse(readFileSync(join(folder, run, 'results.json'), 'utf8'));
      expect(results).toMatchObject({ interrupted: true, seed: 7 });
      // The report is the last file of a run. After it, nothing writes to the folder that the sandbox removes.
      expect(existsSync(join(folder, run, 'report.html'))).toBe(true);
    }, within);
  });
});

/** Tests that leftovers of killed runs are removed, and nothing else. Owners and processes are real. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { UserError } from '../../core/errors.ts';
import { identityOf, isAlive } from './identity.ts';
import { type RegistryEntry, RunEntry, registryFolder, removeLeftovers } from './leftovers.ts';

const program = fileURLToPath(new URL('../../testing/environments/owner.ts', import.meta.url));

let registry: string;
let children: ChildProcess[];
beforeEach(() => {
  registry = mkdtempSync(join(tmpdir(), 'harness-sweep-'));
  children = [];
});
afterEach(async () => {
  vi.unstubAllEnvs();
  // Kill the owners first: leftovers are removed only if their owner is gone.
  await Promise.all(children.filter(({ exitCode, signalCode }) => (exitCode ?? signalCode) === null).map(end));
  await removeLeftovers(registry);
  rmSync(registry, { recursive: true, force: true });
});

/** Starts a run. Returns its owner and the id of its process. */
async function startRun(run: string): Promise<{ owner: ChildProcess; pid: number }> {
  const owner = spawn(process.execPath, [program, registry, run], { stdio: ['ignore', 'pipe', 'inherit'] });
  children.push(owner);
  const [output] = await once(owner.stdout, 'data');
  return { owner, pid: Number(output) };
}

/** The empty registry folder may have been removed. */
const left = (): readonly string[] => (existsSync(registry) ? readdirSync(registry) : []);

function unrelatedProcess(): number {
  const child = spawn('/bin/sleep', ['600'], { stdio: 'ignore' });
  children.push(child);
  return child.pid ?? 0;
}

async function end(child: ChildProcess): Promise<void> {
  child.kill('SIGKILL');
  await once(child, 'exit');
}

const self = identityOf(process.pid) ?? expect.fail('cannot identify this process');
/** An identity with an earlier start time in the same boot: this process has ended. */
const gone = { ...self, started: self.started.replace(/@.*/, '@1') };

function write(run: string, entry: Partial<RegistryEntry>): void {
  writeFileSync(join(registry, `${run}.json`), JSON.stringify({ run, owner: gone, processes: [], ...entry }));
}

test('removes a run whose owner was killed, and keeps other runs', async () => {
  const killed = await startRun('killed');
  const other = await startRun('other');
  process.kill(killed.pid, 'SIGSTOP');
  expect(await removeLeftovers(registry)).toEqual([]);
  await end(killed.owner);
  expect(await removeLeftovers(registry)).toEqual([
    { run: 'killed', kind: 'process', what: `n1 (process ${killed.pid})` },
    { run: 'killed', kind: 'folder', what: join(registry, 'killed') },
  ]);
  expect(identityOf(killed.pid)).toBeUndefined();
  expect(identityOf(other.pid)).toBeDefined();
  expect(readdirSync(registry).sort()).toEqual(['other', 'other.json']);
  expect(await removeLeftovers(registry)).toEqual([]);
});

test.each([
  ['again', true, JSON.stringify({ run: 'killed', owner: gone, processes: [] })],
  ['again, and incompletely', true, '{"run":"kil'],
  ['for the first time', false, JSON.stringify({ run: 'killed', owner: gone, processes: [] })],
])('removes a run that was killed while it wrote its entry %s', async (_, wasWritten, text) => {
  if (wasWritten) write('killed', {});
  writeFileSync(join(registry, 'killed.json.new'), text);
  await removeLeftovers(registry);
  expect(left()).toEqual([]);
});

test.each(['lstatSync', 'chmodSync', 'readdirSync', 'writeFileSync'])(
  'a run goes on if another removes the empty registry before %s',
  async (call) => {
    const script = `import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    const { RunEntry, registryFolder, removeLeftovers } = await import(process.argv[1]);
    const [folder, name] = [registryFolder(), process.argv[2]];
    const original = fs[name];
    fs[name] = (path, ...rest) => {
      if (path.startsWith(folder)) {
        fs[name] = original;
        syncBuiltinESMExports();
        fs.rmdirSync(folder);
        console.log('removed');
      }
      return original(path, ...rest);
    };
    syncBuiltinESMExports();
    await removeLeftovers();
    const entry = new RunEntry('run');
    console.log(fs.readdirSync(folder).join());
    entry.close();`;
    const module = fileURLToPath(new URL('leftovers.ts', import.meta.url));
    const words = ['--input-type=module', '-e', script, module, call];
    const { stdout } = await execa(process.execPath, words, { env: { TMPDIR: registry } });
    expect([stdout, readdirSync(registry)]).toEqual(['removed\nrun,run.json', []]);
  },
);

test('removes the TMPDIRs of a killed run', async () => {
  const temporary = new RunEntry('killed', registry).createTemporaryFolder();
  writeFileSync(join(temporary, 'file'), '');
  write('killed', {});
  await removeLeftovers(registry);
  expect(existsSync(join(temporary, '..'))).toBe(false);
});

test('keeps an entry that is being written', async () => {
  write('again', { owner: self });
  for (const run of ['again', 'first'])
    writeFileSync(join(registry, `${run}.json.new`), JSON.stringify({ run, owner: self, processes: [] }));
  await removeLeftovers(registry);
  expect([...left()].sort()).toEqual(['again.json', 'again.json.new', 'first.json.new']);
});

test('removes an empty registry, and accepts a missing one', async () => {
  const folder = join(registry, 'user');
  mkdirSync(folder);
  for (let i = 0; i < 2; i++) expect(await removeLeftovers(folder)).toEqual([]);
  expect(existsSync(folder)).toBe(false);
});

test('can run twice at the same time', async () => {
  const { owner, pid } = await startRun('killed');
  await end(owner);
  const removed = await Promise.all([removeLeftovers(registry), removeLeftovers(registry)]);
  expect(removed.flat()).toContainEqual({ run: 'killed', kind: 'process', what: `n1 (process ${pid})` });
  expect(left()).toEqual([]);
});

test('a run that ends normally leaves nothing', () => {
  const folder = join(registry, 'user');
  const other = new RunEntry('other', folder);
  const entry = new RunEntry('run', folder);
  entry.addProcesses([{ name: 'n1', pid: unrelatedProcess() }]);
  writeFileSync(join(entry.folder, 'data'), 'x');
  entry.close();
  expect(readdirSync(folder).sort()).toEqual(['other', 'other.json']);
  other.close();
  expect(existsSync(folder)).toBe(false);
  // Another run may remove the folder while this one begins.
  new RunEntry('late', folder).close();
  entry.close();
});

describe('keeps', () => {
  test('a process that reuses the id of an ended one', async () => {
    const pid = unrelatedProcess();
    write('run', { processes: [{ ...gone, name: 'n1', pid }] });
    expect(await removeLeftovers(registry)).toEqual([]);
    expect(identityOf(pid)).toBeDefined();
    expect(left()).toEqual([]);
  });

  test('processes of another PID namespace', async () => {
    const pid = unrelatedProcess();
    const elsewhere = { space: 'pid:[1]' };
    write('owner', { owner: { ...gone, ...elsewhere } });
    write('process', { processes: [{ ...(identityOf(pid) ?? gone), ...elsewhere, name: 'n1' }] });
    expect(await removeLeftovers(registry)).toEqual([]);
    expect(identityOf(pid)).toBeDefined();
    expect(readdirSync(registry)).toEqual(['owner.json']);
  });

  test('an unreadable entry until it is old', async () => {
    for (const [run, text] of [
      ['torn', '{"run":"torn"'],
      ['all', JSON.stringify({ run: 'all', owner: gone, processes: [{ ...self, pid: -1 }] })],
      ['first', JSON.stringify({ run: 'first', owner: gone, processes: [{ ...self, pid: 1 }] })],
    ] as const) {
      writeFileSync(join(registry, `${run}.json`), text);
    }
    await removeLeftovers(registry);
    expect(readdirSync(registry)).toHaveLength(3);
    for (const file of readdirSync(registry)) utimesSync(join(registry, file), 0, 0);
    await removeLeftovers(registry);
    expect(left()).toEqual([]);
  });

  test('files outside of the registry, whatever the name of an entry', async () => {
    const outside = mkdtempSync(join(tmpdir(), 'harness-outside-'));
    try {
      writeFileSync(join(outside, 'data'), 'x');
      const inner = join(outside, 'registry');
      mkdirSync(inner);
      for (const name of ['.', '..', '', '.hidden']) writeFileSync(join(inner, `${name}.json`), '{}');
      symlinkSync(outside, join(inner, 'link'));
      writeFileSync(join(inner, 'link.json'), JSON.stringify({ run: '../..', owner: gone, processes: [] }));
      for (const file of readdirSync(inner)) if (file !== 'link') utimesSync(join(inner, file), 0, 0);
      expect(await removeLeftovers(inner)).toEqual([]);
      expect(readFileSync(join(outside, 'data'), 'utf8')).toBe('x');
      expect(existsSync(join(inner, 'link'))).toBe(false);
    } finally {
      rmSync(outside, { recursive: true, force: true });
    }
  });
});

test('a zombie does not count as a process', async () => {
  // The shell becomes `sleep`, which does not wait for its child. So the child stays a zombie.
  const parent = spawn('sh', ['-c', '/bin/sleep 0.1 & echo $!; exec /bin/sleep 600'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  children.push(parent);
  const [pid] = await once(parent.stdout, 'data');
  await vi.waitFor(() => expect(identityOf(Number(pid))).toBeUndefined(), 10_000);
});

test('processes of an earlier boot do not run', () => {
  expect(isAlive(self)).toBe(true);
  expect(isAlive({ ...self, started: self.started.replace(/.*@/, 'earlier@'), space: 'pid:[1]' })).toBe(
    process.platform === 'linux' ? false : undefined,
  );
});

describe('the registry folder', () => {
  beforeEach(() => vi.stubEnv('TMPDIR', registry));
  const name = () => join(registry, `harness-${process.getuid?.()}`);

  test('is created', () => {
    expect(registryFolder()).toBe(name());
    expect(registryFolder()).toBe(name());
  });

  test('is refused if it is a link', () => {
    mkdirSync(join(registry, 'other'));
    symlinkSync(join(registry, 'other'), name());
    expect(registryFolder).toThrow(UserError);
  });

  test.skipIf(process.getuid?.() !== 0)('is refused if it belongs to another user', () => {
    mkdirSync(name());
    chownSync(name(), 65_534, 65_534);
    expect(registryFolder).toThrow(/is not a folder that belongs to you: remove it, or set TMPDIR/);
  });

  test.each(['../x', '.x', '', 'a/b'])('refuses the run name %j', (run) => {
    expect(() => new RunEntry(run, registry)).toThrow('invalid run name');
  });
});

import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { UserError } from '../harness/core/errors.ts';
import type { Op } from './op.ts';
import { writeFileAtomically } from './runs/json-file.ts';
import { pointLatest } from './runs/latest.ts';
import { AppendFile, createRun, HistoryWriter, listRuns, openRun, RUN_VERSION, type RunName } from './store.ts';

let root = '';
let store = '';
beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'histories-')));
  store = join(root, 'store');
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const name: RunName = { target: 'raft', workload: 'register', startedAt: new Date(0), seed: 42 };
const at = (ms: number): RunName => ({ ...name, startedAt: new Date(ms) });
const events = (count: number): Op[] =>
  Array.from({ length: count }, (_, index) => ({
    index,
    time: index,
    process: 0,
    type: index % 2 === 0 ? 'invoke' : 'ok',
    f: 'write',
    value: { value: 'ä'.repeat(20) },
  }));

/** Expects that `work` throws a UserError with this message on a single line. */
function expectUserError(work: () => unknown, message: string): void {
  let thrown: unknown;
  try {
    work();
  } catch (error) {
    thrown = error;
  }
  expect(thrown).toBeInstanceOf(UserError);
  expect(String(thrown)).toContain(message);
  expect(String(thrown)).not.toContain('\n');
}

describe('createRun', () => {
  it('creates a separate directory for each run, even in the same millisecond', () => {
    const paths = [createRun(store, name), createRun(store, name), createRun(store, name)].map(({ path }) => path);
    const first = join(store, 'raft-register', '1970-01-01T00-00-00.000Z-42');
    expect(paths).toEqual([first, `${first}-2`, `${first}-3`]);
  });

  it('keeps the directory inside the store for any name', () => {
    const { path } = createRun(store, { ...name, target: '../../x', seed: '/etc' });
    expect(path).toBe(join(store, '.._.._x-register', '1970-01-01T00-00-00.000Z-_etc'));
  });

  it('creates a run that can be opened and checked again', () => {
    const run = createRun(store, name);
    run.writeJson('plan.json', { version: RUN_VERSION, target: 'raft' });
    const writer = run.history();
    for (const op of events(10)) writer.append(op);
    writer.close();
    writer.close();
    const opened = openRun(run.path);
    expect(opened).toMatchObject({ path: run.path, name: run.name, test: 'raft-register', results: undefined });
    expect(opened.plan).toEqual({ version: RUN_VERSION, target: 'raft' });
    expect(opened.history()).toEqual({ history: events(10), warnings: [], lineOf: expect.any(Function) });
    run.writeJson('results.json', { valid: true });
    expect(openRun(run.path).results).toEqual({ valid: true });
  });

  it('writes complete lines on each flush', () => {
    const writer = createRun(store, name).history();
    const lines = (): number => readFileSync(writer.path, 'utf8').split('\n').length - 1;
    const [first, ...rest] = events(10_000);
    if (first) writer.append(first);
    expect(lines()).toBe(0);
    writer.flush();
    expect(lines()).toBe(1);
    // This is about 1 MB. At most the last 256 KiB may still be in memory, and no line may be incomplete.
    for (const op of rest) writer.append(op);
    const text = readFileSync(writer.path, 'utf8');
    expect(text.endsWith('\n')).toBe(true);
    expect(lines()).toBeGreaterThan(6_000);
    writer.flush();
    expect(lines()).toBe(10_000);
    writer.close();
  });

  it('writes one log per node and appends to it after a restart', () => {
    const run = createRun(store, name);
    for (const line of ['started', 'started again']) {
      const log = run.nodeLog('n1:80/../x');
      log.write(line);
      log.close();
    }
    expect(readFileSync(join(run.path, 'nodes', 'n1_80_.._x.log'), 'utf8')).toBe('started\nstarted again\n');
  });

  it('replaces a JSON file atomically and leaves no temporary file', () => {
    const run = createRun(store, name);
    run.writeJson('plan.json', { version: 1 });
    run.writeJson('plan.json', { version: 2 });
    expect(readFileSync(join(run.path, 'plan.json'), 'utf8')).toBe('{\n  "version": 2\n}\n');
    expect(readdirSync(run.path)).toEqual(['plan.json']);
  });
});

describe('latest', () => {
  function createLatestRun(options: RunName = name) {
    const run = createRun(store, options);
    run.writeJson('plan.json', { version: RUN_VERSION });
    run.linkLatest();
    return run;
  }

  it('is a relative link to the newest run, in the store and in the folder of the test', () => {
    createLatestRun();
    const run = createLatestRun();
    expect(readlinkSync(join(store, 'latest'))).toBe(`raft-register/${run.name}`);
    expect(readlinkSync(join(store, 'raft-register', 'latest'))).toBe(run.name);
    for (const reference of [
      'latest',
      join(store, 'latest'),
      'raft-register',
      join(store, 'raft-register'),
      run.path,
      `raft-register/${run.name}`,
    ]) {
      expect(openRun(reference, store).path, reference).toBe(run.path);
    }
  });

  it.each(['EPERM', 'ENOSYS'])('is a text file if the system has no symbolic links (%s)', (code) => {
    const run = createLatestRun();
    const other = createLatestRun();
    pointLatest(store, run.path, () => {
      throw Object.assign(new Error('no links here'), { code });
    });
    expect(lstatSync(join(store, 'latest')).isFile()).toBe(true);
    expect(openRun('latest', store).path).toBe(run.path);
    // It becomes a link again when links are available.
    pointLatest(store, other.path);
    expect(openRun('latest', store).path).toBe(other.path);
  });

  it('reports a missing run', () => {
    expectUserError(() => openRun('latest', store), `${store}/latest: there is no latest run; run a test first`);
    const run = createLatestRun();
    rmSync(run.path, { recursive: true });
    expectUserError(() => openRun('latest', store), 'there is no latest run');
    expectUserError(
      () => openRun('nowhere', store),
      `nowhere: no such directory, and no such run in the store "${store}"`,
    );
  });

  it('refuses to replace a directory of that name', () => {
    mkdirSync(join(store, 'latest', 'mine'), { recursive: true });
    expectUserError(() => createLatestRun(), `cannot link ${store}/latest: a directory with this name exists`);
    expect(existsSync(join(store, 'latest', 'mine'))).toBe(true);
  });
});

describe('openRun', () => {
  it.each([
    [
      '{"version":2}',
      'expected version 1, got 2; open this run with the version of the harness that made it, or run the test again',
    ],
    ['{"target":"raft"}', 'expected version 1, got none'],
    ['[]', 'expected a JSON object with a field version, got []'],
    ['{"version":', 'expected JSON, got '],
  ])('refuses a plan like %s', (plan, message) => {
    const run = createRun(store, name);
    writeFileSync(join(run.path, 'plan.json'), plan);
    expectUserError(() => openRun(run.path), `${run.path}/plan.json: ${message}`);
  });

  it('refuses a run without a plan, and opens one without a history', () => {
    const run = createRun(store, name);
    expectUserError(() => openRun(run.path), `${run.path}: not a run directory: it has no plan.json`);
    run.history().close();
    expectUserError(() => openRun(run.path), `${run.path}/plan.json: no such file; the run was interrupted`);
    rmSync(join(run.path, 'history.jsonl'));
    run.writeJson('plan.json', { version: RUN_VERSION });
    expectUserError(
      () => openRun(run.path).history(),
      `${run.path}/history.jsonl: no such file; the run recorded no history`,
    );
  });

  it('refuses results that are not JSON', () => {
    const run = createRun(store, name);
    run.writeJson('plan.json', { version: RUN_VERSION });
    writeFileSync(join(run.path, 'results.json'), 'oops');
    expectUserError(() => openRun(run.path), `${run.path}/results.json: expected JSON`);
  });
});

describe('listRuns', () => {
  it('sorts the runs of all tests by time, and ignores links and other files', () => {
    const second = createRun(store, { ...at(2000), target: 'a' });
    const first = createRun(store, at(1000));
    createRun(store, at(3000));
    for (const run of [second, first]) run.writeJson('plan.json', { version: RUN_VERSION });
    first.writeJson('results.json', {});
    first.linkLatest();
    writeFileSync(join(store, 'notes.txt'), '');
    expect(listRuns(store)).toEqual([
      { path: first.path, test: 'raft-register', name: first.name, judged: true },
      { path: second.path, test: 'a-register', name: second.name, judged: false },
    ]);
  });

  it('is empty without a store', () => {
    expect(listRuns(store)).toEqual([]);
  });
});

describe('reports that the store cannot be written', () => {
  it('if a file has its name', () => {
    writeFileSync(store, '');
    expectUserError(
      () => createRun(store, name),
      `cannot create ${store}/raft-register: a part of this path is a file, not a directory`,
    );
    expectUserError(() => createRun(join(store, 'deep', 'er'), name), 'a part of this path is a file');
    expectUserError(() => listRuns(store), `cannot read ${store}: a part of this path is a file`);
  });

  it('if a file has the name of the test', () => {
    mkdirSync(store);
    writeFileSync(join(store, 'raft-register'), '');
    expectUserError(() => createRun(store, name), `cannot create ${store}/raft-register: a file with this name exists`);
  });

  // Skipped for root, who can write everywhere.
  it.skipIf(process.getuid?.() === 0)('if the user has no permission', () => {
    mkdirSync(store);
    chmodSync(store, 0o500);
    expectUserError(() => createRun(store, name), `cannot create ${store}/raft-register: permission denied`);
  });

  it('if a directory has the name of a file', () => {
    const run = createRun(store, name);
    mkdirSync(join(run.path, 'results.json', 'x'), { recursive: true });
    mkdirSync(join(run.path, 'history.jsonl'));
    expectUserError(
      () => run.writeJson('results.json', {}),
      `cannot write ${run.path}/results.json: a directory with this name exists`,
    );
    expectUserError(() => run.history(), `cannot write ${run.path}/history.jsonl: a directory with this name exists`);
  });

  // Only Linux has /dev/full, a device that is always full.
  describe.skipIf(!existsSync('/dev/full'))('if the disk is full', () => {
    const full = 'the disk is full; free some space or choose another store with --store';

    it('at the first event and at every later one', () => {
      const writer = new HistoryWriter('/dev/full');
      for (const op of events(2)) writer.append(op);
      expectUserError(() => writer.flush(), `cannot write /dev/full: ${full}; the first 0 lines are saved`);
      const [op] = events(1);
      expectUserError(() => op && writer.append(op), full);
      expect(() => writer.close()).not.toThrow();
    });

    it('when the file is closed, if the error occurs only then', () => {
      const file = new AppendFile('/dev/full');
      file.write('a line');
      expectUserError(() => file.close(), full);
      expect(() => file.close()).not.toThrow();
    });

    it('for a JSON file, and keeps its old version', () => {
      const run = createRun(store, name);
      run.writeJson('results.json', { valid: true });
      const [file, temporary] = ['results.json', 'full'].map((one) => join(run.path, one)) as [string, string];
      symlinkSync('/dev/full', temporary);
      expectUserError(() => writeFileAtomically(file, '{}', temporary), `cannot write ${file}: ${full}`);
      expect(readdirSync(run.path)).toEqual(['results.json']);
      expect(readFileSync(join(run.path, 'results.json'), 'utf8')).toContain('true');
    });
  });
});

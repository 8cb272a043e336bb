/**
 * bin/harness.js as a real process: signals, pipes, full disks, and exit codes as a shell sees them. Other tests run
 * commands without a process.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { build, root } from '../testing/built.ts';

const bin = join(root, 'bin', 'harness.js');

let folder = '';
beforeEach(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), 'harness-process-')));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

beforeAll(build);

function harness(typed: string, options: { env?: Record<string, string>; inputFile?: string } = {}) {
  const words = typed.split(' ');
  // A clean stop can take long. By default, execa kills the process after five seconds.
  const execaOptions = { reject: false, stripFinalNewline: false, forceKillAfterDelay: false } as const;
  return execa('node', [bin, ...words], { cwd: folder, ...execaOptions, ...options });
}

/** Runs a script in a shell in which `harness` is the command. */
function shell(script: string) {
  const defined = `set -o pipefail; harness() { ${process.execPath} ${bin} "$@"; }; ${script}`;
  return execa('bash', ['-c', defined], { cwd: folder, reject: false });
}

const LONG = 'test --nemesis partition --nemesis-interval 1 --seed 7 --time-limit 100000';

/**
 * Waits until a part of the history is on the disk, and returns the folder of the run. Fails if the command ends
 * before.
 */
function underWay(child: ReturnType<typeof harness>): Promise<string> {
  const latest = join(folder, 'store', 'latest');
  const early = child.then(({ exitCode, stderr }) => expect.fail(`ended with ${exitCode}: ${stderr}`));
  const begun = vi.waitFor(
    () => {
      expect(readFileSync(join(latest, 'history.jsonl')).length).toBeGreaterThan(100_000);
      return realpathSync(latest);
    },
    { timeout: 300_000, interval: 20 },
  );
  return Promise.race([early, begun]);
}

describe('exit codes', () => {
  test.each([
    ['test --time-limit 1', 0],
    ['bugs raft --bug log-not-synced', 0],
    ['test --bug log-not-synced --seed 1 --nemesis disk:lose-unsynced --nemesis-interval 1 --time-limit 30', 1],
    ['test --nemesis kill:none --time-limit 1', 2],
    ['test --nodes 0', 254],
    ['tset', 254],
  ])('%s: %i', async (typed, expected) => {
    const { exitCode, stdout, stderr } = await harness(typed);
    expect(exitCode).toBe(expected);
    // Without a terminal there is no progress on stderr, and never a stack trace.
    if (expected === 254)
      expect({ stdout, stderr }).toEqual({ stdout: '', stderr: expect.stringMatching(/^[^\n]+\n$/) });
    // On a busy machine, shrinking takes long enough to be announced.
    else expect(stderr).toMatch(/^(?:.*--no-shrink skips this\n)?$/);
    expect(stdout).not.toContain('\x1b');
  });
});

test('--json prints exactly one object', async () => {
  const { stdout, stderr } = await harness('test --time-limit 1 --json');
  expect(stderr).toBe('');
  expect(stdout).toMatch(/^\{.*\}\n$/);
  const { run } = JSON.parse(stdout);
  expect(run).toBe(realpathSync(join(folder, 'store', 'latest')));
  const { stdout: judged } = await harness('check - --json', { inputFile: join(run, 'history.jsonl') });
  expect(JSON.parse(judged)).toMatchObject({ valid: true, source: 'stdin' });
});

test('COLUMNS and FORCE_COLOR have an effect, and NO_COLOR overrides FORCE_COLOR', async () => {
  const env = { COLUMNS: '60', FORCE_COLOR: '1', NO_COLOR: '' };
  const { stdout } = await harness('test --time-limit 1', { env });
  expect(stdout).toContain('\x1b[32mVALID');
  const { stdout: plain } = await harness('test --time-limit 1', { env: { ...env, NO_COLOR: '1' } });
  expect(plain).not.toContain('\x1b');
  // A path stays in one piece, and its length depends on the seed.
  expect(plain.split('\n').filter((line) => line.length > 60 && line.trim().includes(' '))).toEqual([]);
});

describe.each([
  ['SIGINT', 130],
  ['SIGTERM', 143],
  ['SIGHUP', 129],
] as const)('%s', (signal, expected) => {
  test('heals faults, stores the run and prints its results', async () => {
    const child = harness(LONG);
    const run = await underWay(child);
    child.kill(signal);
    // GNU timeout signals twice: first the command, then its process group.
    setTimeout(() => child.kill(signal), 2);
    const { exitCode: code, signal: endedBy, stdout, stderr } = await child;
    // The exit code that a shell reports.
    const exitCode = code ?? (endedBy === undefined ? undefined : 128 + constants.signals[endedBy]);
    expect({ exitCode, stderr }).toEqual({
      exitCode: expected,
      stderr: 'interrupted: stopping cleanly and keeping the results; press Ctrl-C again to quit immediately\n',
    });
    // No operation ran after the heal, so liveness is unknown. The other verdicts are known.
    expect(stdout).toMatch(/^UNKNOWN {2}\d+ of \d+ checkers passed, interrupted after [^\n]+ of\s/);
    expect(stdout).toMatch(
      /\nReport\s+\S+report\.html(?:\n.+)*\nReplay {8}npx --no-install harness test --seed 7 [\s\S]+\nExplain\s/,
    );
    const { results, history } = openRun(run);
    expect(results).toMatchObject({ interrupted: true, valid: 'unknown' });
    const { history: events, warnings } = history();
    expect(warnings).toEqual([]);
    expect(events.at(-1)).toMatchObject({ process: 'nemesis', f: 'heal-all', value: { phase: 'done' } });
  });
});

test('harness bugs finds the same with several threads as with one', async () => {
  const hunt = async (jobs: number) => {
    const typed = `bugs raft --bug votes-twice --bug retry-applied-twice --bug log-not-synced --jobs ${jobs} --json`;
    const { exitCode, stdout, stderr } = await harness(typed);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    return JSON.parse(stdout).bugs.map(({ wallMs: _, ...bug }: { wallMs: number }) => bug);
  };
  expect(await hunt(3)).toEqual(await hunt(1));
});

test('SIGINT ends harness bugs and a series, which print their results so far', async () => {
  for (const [typed, text] of [
    [
      'bugs --bug leader-not-counted --bug stale-leader-serves-reads --max-runs 1000000 --seed 1000',
      /planted bugs? found/,
    ],
    ['test --time-limit 10 --test-count 1000000', /runs?: .*\s.*interrupted\s+after/],
  ] as const) {
    const child = harness(typed, { env: { NODE_OPTIONS: `--import ${interruptedOnceRunning}` } });
    const { exitCode, stdout } = await child;
    expect(exitCode).toBe(130);
    expect(stdout).toMatch(text);
  }
});

/** A module that sends SIGINT to its own process as soon as the process handles it. */
const interruptedOnceRunning = `data:text/javascript,${encodeURIComponent(`
  const timer = setInterval(() => {
    if (process.listenerCount('SIGINT') === 0) return;
    clearInterval(timer);
    process.kill(process.pid, 'SIGINT');
  }, 10);
`)}`;

test('after SIGKILL the history is complete up to the last event', async () => {
  const child = harness(LONG);
  const run = await underWay(child);
  child.kill('SIGKILL');
  await child;
  const { history, warnings } = openRun(run).history();
  expect(history.length).toBeGreaterThan(500);
  expect(warnings.length).toBeLessThanOrEqual(1);
  expect(existsSync(join(run, 'results.json'))).toBe(false);
  const { exitCode, stdout, stderr } = await harness('check latest --json');
  expect(stderr.split('\n').filter((line) => line !== '')).toEqual(warnings);
  // The run ended before the heal, so it is linearizable, but its liveness is unknown.
  expect({ exitCode, valid: JSON.parse(stdout).valid }).toEqual({ exitCode: 2, valid: 'unknown' });
  const linearizable = await harness('check latest --model cas-register --json');
  expect(JSON.parse(linearizable.stdout)).toMatchObject({ valid: true });
});

test('ignores a closed output pipe', async () => {
  const child = harness('list');
  // Closed before the command writes, so that its first write already fails.
  child.stdout.destroy();
  expect(await child).toMatchObject({ exitCode: 0, stderr: '' });
  expect(await shell('harness list | head -1')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/^\d+ targets$/),
    stderr: '',
  });
});

describe.runIf(process.platform === 'linux')('a full disk', () => {
  test('on standard output is an error', async () => {
    const { exitCode, stderr } = await shell('harness list > /dev/full');
    expect(exitCode).toBe(254);
    expect(stderr).toMatch(/^cannot write to the standard output: ENOSPC[^\n]*$/);
  });

  test('on standard output does not hide a violation', async () => {
    const typed =
      'test --bug log-not-synced --seed 1 --nemesis disk:lose-unsynced --nemesis-interval 1 --time-limit 30';
    expect((await shell(`harness ${typed} > /dev/full`)).exitCode).toBe(1);
  });

  test('in the store does not hide a violation (simulated with a limit on the file size)', async () => {
    const typed =
      'test --bug log-not-synced --seed 1 --nemesis disk:lose-unsynced --nemesis-interval 1 --time-limit 30';
    const { exitCode, stdout, stderr } = await shell(`ulimit -f 64; harness ${typed} --store here --no-shrink`);
    expect(exitCode).toBe(1);
    expect(stdout).toMatch(/^INVALID /);
    expect(stderr).toMatch(/^cannot write \S+: the file is larger than [^\n]+; the run continues and is judged, but /);
    const { history } = openRun(join(folder, 'here', 'latest')).history();
    expect(history.length).toBeGreaterThan(100);
  });
});

test('reports an uncaught exception as a bug of the harness, not as a verdict', async () => {
  // Throws as soon as the run has started.
  const stray = `data:text/javascript,${encodeURIComponent(`
    import { existsSync } from 'node:fs';
    const timer = setInterval(() => {
      if (!existsSync('store/latest')) return;
      clearInterval(timer);
      throw new Error('a stray');
    }, 10);
  `)}`;
  const { exitCode, stdout, stderr } = await harness(LONG, { env: { NODE_OPTIONS: `--import ${stray}` } });
  expect({ exitCode, stdout }).toEqual({ exitCode: 255, stdout: '' });
  expect(stderr).toMatch(
    /^This is a bug in the harness, not in the system under test\. [^\n]+\nError: a stray\n\s+at /,
  );
});

test('explains how to build a harness that is not built', async () => {
  mkdirSync(join(folder, 'bin'));
  cpSync(bin, join(folder, 'bin', 'harness.js'));
  cpSync(join(root, 'package.json'), join(folder, 'package.json'));
  const { exitCode, stderr } = await execa('node', ['bin/harness.js'], { cwd: folder, reject: false });
  expect({ exitCode, stderr }).toEqual({
    exitCode: 254,
    stderr: 'harness is not built yet. Run `npm ci` or `npm run build` first.',
  });
  expect(readdirSync(folder).sort()).toEqual(['bin', 'package.json']);
});

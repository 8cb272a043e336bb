/**
 * Runs the command with real processes, and checks that no process and no file is left, however it ends. Processes are
 * found by their command line, in every namespace.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { listRuns, openRun, reportFile } from '../../histories/index.ts';
import { fabrics } from '../environments/local/fabrics.ts';
import { build, root } from '../testing/built.ts';
import { reasonToSkip } from '../testing/optional.ts';

beforeAll(build, 300_000);

/**
 * A working directory with its own temporary folder. Processes and files that belong to the test contain the path of
 * that folder.
 */
class Place {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), 'harness-real-')));
  readonly #temporary = join(this.folder, 'tmp');

  constructor() {
    mkdirSync(this.#temporary);
  }

  harness(typed: string, env: Record<string, string> = {}) {
    const words = [join(root, 'bin', 'harness.js'), ...typed.split(' ')];
    // A clean stop can take as long as the timeout of an operation.
    const options = { cwd: this.folder, reject: false, forceKillAfterDelay: false } as const;
    return execa('node', words, { ...options, env: { TMPDIR: this.#temporary, ...env } });
  }

  get run(): string {
    return realpathSync(join(this.folder, 'store', 'latest'));
  }

  /** Waits until a nemesis has paused a node. */
  async underWay(): Promise<void> {
    await soon(() => expect(readFileSync(join(this.run, 'history.jsonl'), 'utf8')).toContain('"paused":["n'));
  }

  /** Command lines of all processes, in every namespace, that contain the path of the temporary folder. */
  get processes(): readonly string[] {
    const numbers = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
    return numbers.map(commandLine).filter((line) => line.includes(this.#temporary));
  }

  /** Files in the temporary folder. The empty registry folder may stay. */
  get files(): readonly string[] {
    return readdirSync(this.#temporary).flatMap((name) => readdirSync(join(this.#temporary, name)));
  }

  expectNothingLeft(): void {
    expect({ processes: this.processes, files: this.files }).toEqual({ processes: [], files: [] });
  }
}

function commandLine(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'latin1').replaceAll('\0', ' ');
  } catch {
    return '';
  }
}

const soon = <T>(check: () => T): Promise<T> => vi.waitFor(check, { timeout: 30_000, interval: 50 });

/** Runs a test in a new working directory. */
function inPlace(body: (place: Place) => Promise<void>): () => Promise<void> {
  return async () => {
    const place = new Place();
    try {
      await body(place);
    } finally {
      rmSync(place.folder, { recursive: true, force: true });
    }
  };
}

/** Exit codes of a short run without a violation: on a busy machine, one second can be too short for a verdict. */
const VALID_OR_UNKNOWN = [0, 2];
const LONG =
  'test --env local --nodes 3 --nemesis pause,kill,partition --nemesis-interval 0.3 --seed 7 --time-limit 1000 --op-timeout 1';

for (const { name, probe } of Object.values(fabrics)) {
  const probed = await probe();
  const reason = reasonToSkip('local', probed.ok ? undefined : `${name}: ${probed.reason}`);
  const skipped = reason !== undefined || process.platform !== 'linux';
  describe.skipIf(skipped)(
    `${name}${reason === undefined ? '' : ` (skipped: ${reason})`}`,
    { concurrent: true },
    () => {
      test(
        'stores the fabric of the run, and the logs of its nodes',
        inPlace(async (place) => {
          const typed = 'test --env local --nodes 3 --nemesis kill --nemesis-interval 0.3 --time-limit 1';
          const { stdout, exitCode, stderr } = await place.harness(`${typed} --fabric ${name}`);
          expect(stderr).toBe('');
          expect(VALID_OR_UNKNOWN).toContain(exitCode);
          expect(stdout.replaceAll(/\s+/g, ' ')).toContain(`environment local (fabric ${name})`);
          expect(openRun(place.run).plan).toMatchObject({ env: 'local', fabric: name });
          const logs = ['n1', 'n2', 'n3'].map((node) => readFileSync(join(place.run, 'nodes', `${node}.log`), 'utf8'));
          for (const log of logs)
            expect(log).toMatch(/^\d+\.\d{6} started .*process ended: signal SIGKILL, as requested/s);
          place.expectNothingLeft();
        }),
      );

      // Both kinds of namespaces pass signals on in the same way, so one signal is enough for the second.
      test.each(
        name === 'rootless'
          ? ([['SIGINT', 130]] as const)
          : ([
              ['SIGINT', 130],
              ['SIGTERM', 143],
            ] as const),
      )('%s heals faults, stores the run and leaves nothing behind', (signal, expected) =>
        inPlace(async (place) => {
          const child = place.harness(`${LONG} --fabric ${name}`);
          await place.underWay();
          // A nemesis may have killed all nodes just now.
          await soon(() => expect(place.processes).not.toEqual([]));
          child.kill(signal);
          const { exitCode, stdout } = await child;
          expect(exitCode).toBe(expected);
          expect(stdout).toMatch(/^UNKNOWN {2}.* interrupted\s+after/s);
          const { history } = openRun(place.run).history();
          expect(history.at(-1)).toMatchObject({ f: 'heal-all', value: { phase: 'done' } });
          place.expectNothingLeft();
        })(),
      );

      test(
        'a crash of the harness leaves nothing behind',
        inPlace(async (place) => {
          // Crashes the process that runs the nodes, not the outer process that waits for it.
          const runsNodes = name === 'proxy' ? 'true' : "'HARNESS_INSIDE' in process.env";
          const stray = `data:text/javascript,${encodeURIComponent(`
          import { existsSync } from 'node:fs';
          const timer = setInterval(() => {
            if (!existsSync(process.env.CRASH_WHEN) || !(${runsNodes})) return;
            clearInterval(timer);
            throw new Error('a stray');
          }, 10);
          timer.unref();
        `)}`;
          const when = join(place.folder, 'now');
          const env = { NODE_OPTIONS: `--import ${stray}`, CRASH_WHEN: when };
          const child = place.harness(`${LONG} --fabric ${name}`, env);
          await place.underWay();
          mkdirSync(when);
          const { exitCode, stderr } = await child;
          expect(exitCode).toBe(255);
          expect(stderr).toContain('a stray');
          await soon(() => place.expectNothingLeft());
        }),
      );

      test(
        'after SIGKILL no process is left, and harness clean removes the files',
        inPlace(async (place) => {
          const child = place.harness(`${LONG} --fabric ${name}`);
          await place.underWay();
          child.kill('SIGKILL');
          await child;
          await soon(() => expect(place.processes).toEqual([]));
          // Usually the folder is left, but the inner process may have removed it already.
          const { exitCode } = await place.harness('clean');
          expect(exitCode).toBe(0);
          place.expectNothingLeft();
        }),
      );
    },
  );
}

test(
  'a replay repeats the plan, and explains why the history differs',
  inPlace(async (place) => {
    await place.harness('test --env local --fabric proxy --nodes 3 --time-limit 1');
    const { exitCode, stdout } = await place.harness('replay latest');
    expect(VALID_OR_UNKNOWN).toContain(exitCode);
    expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(/ the same plan; outside the simulation the timing,/);
  }),
);

test.each([
  [
    '--nemesis packet:reorder',
    /^nemesis packet:reorder needs links that support reorder, but this network supports only cut, one-way/,
  ],
  ['--fabric token-ring', /^unknown fabric token-ring; available: auto, netns, rootless, proxy$/],
])('refuses %s in one sentence', (typed, sentence) =>
  inPlace(async (place) => {
    const fabric = typed.includes('--fabric') ? '' : ' --fabric proxy';
    const { exitCode, stdout, stderr } = await place.harness(`test --env local --nodes 3 ${typed}${fabric}`);
    expect({ exitCode, stdout }).toEqual({ exitCode: 254, stdout: '' });
    expect(stderr).toMatch(sentence);
    expect(stderr).not.toContain('\n');
    // A refused run must not appear in the store.
    expect(existsSync(join(place.folder, 'store', 'raft-register'))).toBe(false);
    place.expectNothingLeft();
  })(),
);

test(
  'stores the run and warns if the link to the latest run cannot be created',
  inPlace(async (place) => {
    mkdirSync(join(place.folder, 'store', 'latest'), { recursive: true });
    const { exitCode, stderr } = await place.harness('test --env local --fabric proxy --nodes 3 --time-limit 1');
    expect(VALID_OR_UNKNOWN).toContain(exitCode);
    expect(stderr).toMatch(/^cannot link \S+latest: [^\n]+; the run continues and is judged, but [^\n]+$/);
    expect(listRuns(join(place.folder, 'store')).map(({ judged }) => judged)).toEqual([true]);
    place.expectNothingLeft();
  }),
);

test(
  'a series stores its failing runs with their reports',
  inPlace(async (place) => {
    const typed = 'test --env local --fabric proxy --nodes 3 --nemesis kill:none --time-limit 1 --test-count 2';
    expect((await place.harness(typed)).exitCode).toBe(2);
    const kept = listRuns(join(place.folder, 'store'));
    expect(kept.map(({ path }) => existsSync(join(path, reportFile)))).toEqual([true, true]);
  }),
);

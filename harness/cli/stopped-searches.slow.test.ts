/** Stops searches at seeded moments, by a signal or by their own limit. Each command must end and leave no process. */
import { chmodSync, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { INTERRUPTIONS } from '../core/interruptions.ts';
import { randomOf } from '../core/random.ts';
import { build, root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { writeProject } from '../testing/sim/process/projects.ts';
import { processesIn, reasonWithout } from '../testing/sim/server/servers.ts';
import { EXIT, INTERRUPTED } from './io.ts';

const ROUNDS = 3;
/** Only a command that hangs needs so long. */
const PATIENCE = { timeout: 240_000 };
const HARNESS = `${root}bin/harness.js`;
const PAYMENTS = `${root}examples/payments/target.yaml`;
const sandbox = new Sandbox();

beforeAll(build);

/** The command and all that it starts work below the sandbox. */
function start(...words: readonly string[]) {
  // PostgreSQL does not run as root.
  chmodSync(sandbox.path(), 0o755);
  const env = { TMPDIR: sandbox.path() };
  const options = { cwd: sandbox.path(), env, reject: false, all: true, forceKillAfterDelay: false } as const;
  const command = execa(process.execPath, words, options);
  onTestFinished(() => void command.kill('SIGKILL'));
  return command;
}

async function expectEnd(command: ReturnType<typeof start>, codes: readonly number[]): Promise<void> {
  const { exitCode, signal, all } = await command;
  // After SIGHUP the command kills itself with that signal.
  expect(signal === 'SIGHUP' ? INTERRUPTED.SIGHUP : exitCode, all).toBeOneOf([...codes]);
  await expect.poll(() => processesIn(sandbox.path()), PATIENCE).toEqual([]);
}

const noPostgres = reasonWithout('postgres');
const random = randomOf(Number(process.env.HARNESS_SEED ?? 1));
const rounds = Array.from({ length: ROUNDS }, () => ({
  ms: random.between(100, 3_000),
  signal: random.pick(INTERRUPTIONS),
  jobs: String(random.between(1, 2)),
}));

describe.skipIf(noPostgres).each(rounds)(noPostgres ?? 'after $ms ms', ({ ms, signal, jobs }) => {
  const campaign = ['campaign', '--target', PAYMENTS, '--name', 'night', '--jobs', jobs];

  test.each([
    ['the search for a cause', ['test', '--target', PAYMENTS, '--time-limit', '1'], 'store/latest/results.json'],
    ['a campaign', [...campaign, '--minutes', '60'], 'store/campaigns/night/journal.jsonl'],
  ])(`${signal} ends %s`, { ...PATIENCE }, async (_name, words, firstFile) => {
    const command = start(HARNESS, ...words, '--seed', '1');
    await expect
      .poll(() => existsSync(sandbox.path(firstFile)) || command.nodeChildProcess.exitCode !== null, PATIENCE)
      .toBe(true);
    await sleep(ms);
    command.kill(signal);
    await expectEnd(command, [EXIT.valid, EXIT.invalid, EXIT.unknown, INTERRUPTED[signal]]);
  });

  test('a campaign ends at its limit', { ...PATIENCE }, async () => {
    const command = start(HARNESS, ...campaign, '--minutes', (ms / 60_000).toFixed(4), '--most-kept', '0');
    await expectEnd(command, [EXIT.valid, EXIT.invalid, EXIT.unknown]);
  });

  test('the search for a cause ends at its limit, and then the program ends by itself', {
    ...PATIENCE,
  }, async () => {
    const program = `import { expectValid, NotValid, run } from '${pathToFileURL(`${root}dist/harness/index.js`)}';
      await expectValid(run(process.argv[2], { timeLimitSeconds: 1 }), { shrinkSeconds: ${ms / 1000} })
      .catch((error) => (process.exitCode = error instanceof NotValid ? ${EXIT.invalid} : ${EXIT.crash}));`;
    await expectEnd(start(sandbox.write('program.mjs', program), PAYMENTS), [EXIT.invalid]);
  });
});

describe('a service that is stopped while it imports CommonJS', () => {
  /** The importing module goes on after the termination, and its first exception makes Node.js forget it. */
  const CAUGHT = 'try { throw new Error(); } catch {}';

  async function loading(later: string) {
    const files = {
      'slow.cjs': 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);',
      'main.mjs': `import './slow.cjs'; ${later}`,
    };
    const target = writeProject(sandbox.path(), { local: { command: 'node {{folder}}/main.mjs' }, files });
    const command = start(HARNESS, 'test', '--target', target, '--no-shrink');
    let printed = '';
    command.stderr.on('data', (text) => {
      printed += text;
    });
    await expect.poll(() => printed, PATIENCE).toContain('the cluster is still starting');
    return { command };
  }

  test.each(['throw new Error();', `${CAUGHT} process.exit();`])(
    'lets the process exit at a second signal, although it goes on with `%s`',
    { ...PATIENCE },
    async (later) => {
      const { command } = await loading(later);
      const signals = setInterval(() => command.kill('SIGTERM'), 600);
      onTestFinished(() => clearInterval(signals));
      await expectEnd(command, [INTERRUPTED.SIGTERM]);
    },
  );

  test('ends after the limit of its turn, although it goes on with an endless loop', {
    ...PATIENCE,
  }, async () => {
    const { command } = await loading(`${CAUGHT} for (;;);`);
    await expectEnd(command, [EXIT.badArguments]);
  });
});

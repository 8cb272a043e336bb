/**
 * Settings and target files on the command line: settings must fit as flags, and the examples in examples/http-kv must
 * work.
 */

import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { targetNamed, targets } from '../definitions/names.ts';
import { changedSettings, settingsOf } from '../definitions/settings.ts';
import { DEFAULTS, defaultEnvironment } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { root } from '../testing/built.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import { commands } from './main.ts';

// The commands that judge files take no settings, and give a checker's option the name of the setting that means the same.
const flagsOfOthers = commands
  .filter(({ name }) => !['check', 'inspect', 'report', 'export'].includes(name))
  .flatMap(({ flags }) => Object.entries(flags))
  .filter(([, { group }]) => group !== 'Target settings:');
const taken = new Set(['help', 'version', ...flagsOfOthers.map(([flag]) => flag)]);

describe.each(Object.keys(targets))('the settings of %s', (name) => {
  const target = targetNamed(name);
  const settings = Object.entries(target.settings ?? {});

  test('have names and values that need no quotes on a command line', () => {
    for (const [flag, setting] of settings) {
      expect(flag).toMatch(/^[a-z]+(-[a-z]+)*$/);
      expect(taken).not.toContain(flag);
      expect(setting.describe).toMatch(/[^.:]$/);
      if (setting.kind === 'choice') for (const value of setting.values) expect(value).toMatch(/^[A-Za-z0-9][\w-]*$/);
    }
  });

  test('have valid defaults', () => {
    const fallbacks = Object.fromEntries(settings.map(([flag, { fallback }]) => [flag, fallback]));
    expect(settingsOf(target, fallbacks)).toEqual(settingsOf(target, {}));
    expect(changedSettings(target, fallbacks)).toEqual([]);
    expect(planOf({ ...DEFAULTS, env: defaultEnvironment(target), target: name, seed: 1 }).settings).toEqual(fallbacks);
  });
});

const sandbox = new Sandbox();
const LOCAL = '--env local --fabric proxy --nodes 3 --seed 1';

/** Uses a temporary folder in the sandbox, to check that runs leave nothing behind. */
beforeEach(() => {
  mkdirSync(sandbox.path('tmp'));
  vi.stubEnv('TMPDIR', sandbox.path('tmp'));
  cpSync(join(root, 'examples', 'http-kv'), sandbox.path('kv'), { recursive: true });
});
afterEach(() => vi.unstubAllEnvs());

function expectNothingLeft(): void {
  const left = readdirSync(sandbox.path('tmp')).flatMap((name) => readdirSync(sandbox.path('tmp', name)));
  const running = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .filter((pid) => commandLine(pid).includes(sandbox.path('kv')));
  expect({ left, running }).toEqual({ left: [], running: [] });
}

function commandLine(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'latin1');
  } catch {
    return '';
  }
}

describe('the example', () => {
  test('is not linearizable, and its run can be checked and repeated', async () => {
    const { code, result } = await sandbox.json(
      `test --target ./kv/target.yaml ${LOCAL} --time-limit 30 --fail-fast --rate 400`,
    );
    expect(result.checkers).toMatchObject({ linearizable: { valid: false }, stats: { valid: true } });
    expect(code).toBe(1);
    expect(result.replay).toBe(
      'npx --no-install harness test --seed 1 --target ./kv/target.yaml --workload register --env local --fabric proxy --nodes 3 --rate 400 --time-limit 30 --fail-fast',
    );
    const { plan } = openRun(result.run);
    const { sha256 } = plan.targetFile as { sha256: string };
    expect(plan).toMatchObject({ target: 'http-kv', targetFile: { path: './kv/target.yaml' } });
    expect(result.run).toMatch(/\/store\/http-kv-register\//);
    expectNothingLeft();

    sandbox.write('kv/target.yaml', `${readFileSync(sandbox.path('kv/target.yaml'), 'utf8')}# changed\n`);
    const again = await sandbox.run('replay latest --json');
    expect(JSON.parse(again.out)).toMatchObject({ valid: false, original: result.run });
    expect(again.err).toBe('./kv/target.yaml has changed since that run; this run uses the new version\n');
    const repeated = openRun(JSON.parse(again.out).run).plan.targetFile;
    expect(repeated).toMatchObject({ path: './kv/target.yaml', sha256: expect.not.stringContaining(sha256) });

    // Without the file, the run can be checked but not repeated.
    rmSync(sandbox.path('kv'), { recursive: true });
    expect((await sandbox.json(`check ${result.run}`)).code).toBe(1);
    expectRefusal(
      await sandbox.run('replay latest'),
      /plan\.json: cannot load the target file of this run: \.\/kv\/target\.yaml: no such target file/,
    );
  });

  test('loses acknowledged writes when its leader is killed', async () => {
    const typed = `test --target ./kv/target.yaml ${LOCAL} --nemesis kill:primaries --nemesis-interval 0.4 --time-limit 1.5`;
    const { result } = await sandbox.json(typed);
    expect(result.checkers).toMatchObject({ linearizable: { valid: false }, nemesis: { valid: true } });
    expectNothingLeft();
  });

  test('is linearizable with a client that uses only the first node', async () => {
    const typed = `test --target ./kv/primary.ts ${LOCAL} --time-limit 0.7 --test-count 2`;
    const { code, result } = await sandbox.json(typed);
    expect({ code, counts: result.counts }).toEqual({
      code: 0,
      counts: { valid: 2, invalid: 0, unknown: 0, crashed: 0 },
    });
    expectNothingLeft();
  });

  test('can be named in a configuration file, relative to that file', async () => {
    sandbox.write('kv/harness.config.json', '{ "target": "./primary.ts", "time-limit": 1 }');
    const { result } = await sandbox.json(`test --config ${sandbox.path('kv/harness.config.json')} ${LOCAL}`);
    expect(result).toMatchObject({ valid: true, plan: { targetFile: { path: 'kv/primary.ts' } } });
  });
});

/** Writes the example with one changed line. */
function changed(line: RegExp, by: string): void {
  const text = readFileSync(sandbox.path('kv/target.yaml'), 'utf8');
  expect(text).toMatch(line);
  sandbox.write('kv/target.yaml', text.replace(line, by));
}

describe('refuses', () => {
  test.each<[string, RegExp, string, RegExp]>([
    [
      'a missing program',
      /command: node/,
      'command: no-such-node',
      /^\.\/kv\/target\.yaml:9: local\.command: no-such-node is not on the PATH/,
    ],
    [
      'a process that ends at once',
      /server\.mjs/,
      'server.mjs --oops',
      /^node n[123] crashed during its start: http-kv ended unexpectedly \(exit code 3\): .*the moon is full/s,
    ],
    [
      'a service that does not listen',
      /LISTEN: .*\n/,
      'LISTEN: "{{host}}:1"\n  IDLE: "yes"\n',
      /^the cluster was not ready within 1 s of its start: n1 does not answer GET http:\/\/[\d.:]+\/status: .*$/m,
    ],
    [
      'a readiness check with another status',
      /http: \/status/,
      'http: /nowhere',
      /^the cluster was not ready within 1 s .*: n1 answers GET http:.*\/nowhere with 404$/m,
    ],
    ['an unknown field', /^ports:/m, 'prots:', /^\.\/kv\/target\.yaml:5: unknown field prots \(did you mean ports\?\)/],
  ])('%s', async (_, line, by, sentence) => {
    changed(/ready:\n/, 'ready:\n  within: 1\n');
    changed(line, by);
    sandbox.write(
      'kv/server.mjs',
      `if (process.argv[2] === '--oops') { console.error('the moon is full'); process.exit(3); }
       if (process.env.IDLE) setInterval(() => {}, 1000);
       else { ${readFileSync(sandbox.path('kv/server.mjs'), 'utf8').replace(/^import .*$/m, "const { createServer } = await import('node:http');")} }`,
    );
    const { code, out, err } = await sandbox.run(`test --target ./kv/target.yaml ${LOCAL} --time-limit 1`);
    expect({ code, out }).toEqual({ code: 254, out: '' });
    expect(err).toMatch(sentence);
    expectNothingLeft();
  });

  test.each<[string, string, RegExp]>([
    [
      'a planted bug of another target',
      `${LOCAL} --bug votes-twice`,
      /^bug votes-twice is planted in target raft, not in \.\/kv\/target\.yaml: choose --target raft/,
    ],
    [
      'an unsupported workload',
      `${LOCAL} --workload lock`,
      /^target http-kv cannot run the workload lock: it runs register, rw-register/,
    ],
    [
      'a setting of another target',
      `${LOCAL} --ttl-ms 5`,
      /^--ttl-ms is a setting of locks, .*, not of target http-kv/,
    ],
    ['too few nodes', '--env local --nodes 1', /^--nodes must be a whole number from 2 to 64, got 1/],
  ])('%s', async (_, flags, sentence) => {
    expectRefusal(await sandbox.run(`test --target ./kv/target.yaml ${flags}`), sentence);
    expect(existsSync(sandbox.path('store'))).toBe(false);
  });
});

describe('a client in TypeScript', () => {
  const withClient = (client: string) =>
    sandbox.write(
      'kv/mine.ts',
      readFileSync(sandbox.path('kv/primary.ts'), 'utf8').replace(
        / {2}open: .*\n {2}\}\),\n/s,
        `  open: () => (${client}),\n`,
      ),
    );

  test.each<[string, string, RegExp]>([
    [
      'without the method invoke',
      '{ ask: async () => 1 } as never',
      /open has to return an object with the method invoke$/,
    ],
    [
      'that returns nothing',
      '{ invoke: async () => undefined as never }',
      /^\.\/kv\/mine\.ts: its client answered (?:read|write|cas) of \{.*\} with nothing, which is no answer to it: it has to be \{ key/,
    ],
  ])('%s', async (_, client, sentence) => {
    withClient(client);
    expectRefusal(await sandbox.run(`test --target ./kv/mine.ts ${LOCAL} --time-limit 2`), new RegExp(sentence, 'm'));
    expectNothingLeft();
  });

  test.each<[string, RegExp, string]>([
    ['that throws when it is opened', /open: \(.*=> \(/, "(() => { throw new Error('no luck'); })() ??"],
    ['that rejects a promise in the background', /async invoke\(.*\{/, "void Promise.reject(new Error('no luck'));"],
    ['that throws in a timer', /async invoke\(.*\{/, "setTimeout(() => { throw new Error('no luck'); }, 1);"],
    [
      'whose emitter has no listener',
      /async invoke\(.*\{/,
      "setImmediate(() => new EventEmitter().emit('error', new Error('no luck')));",
    ],
    ['that ends the process', /async invoke\(.*\{/, 'process.exit(0);'],
  ])('%s gives an unknown verdict that names the line', async (_, place, line) => {
    const text = readFileSync(sandbox.path('kv/primary.ts'), 'utf8').replace(place, `$& ${line}`);
    expect(text).toContain(line);
    sandbox.write('kv/mine.ts', `import { EventEmitter } from 'node:events';${text}`);
    const { code, result } = await sandbox.json(
      `test --target ./kv/mine.ts ${LOCAL} --time-limit 1 --recovery 1 --op-timeout 1`,
    );
    expect({ code, valid: result.valid }).toEqual({ code: 2, valid: 'unknown' });
    const because = expect.stringMatching(/kv\/mine\.ts:\d+: .*(?:no luck|process\.exit\(0\))/);
    expect(result.checkers.exceptions).toMatchObject({ because });
    expect((await sandbox.json(`check ${result.run}`)).result.valid).toBe('unknown');
    expectNothingLeft();
  });
});

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { compileInto } from '../../../testing/binaries/alone.ts';
import { Sandbox } from '../../../testing/cli.ts';
import { reasonToSkip } from '../../../testing/optional.ts';
import { canExecute } from '../../executables.ts';
import { binariesObstacle } from '../../launch/server-command.ts';

const sandbox = new Sandbox();
const TESTING = join(import.meta.dirname, '../../../testing');
const without = (program: string) =>
  reasonToSkip('servers', binariesObstacle() ?? (canExecute(program) ? undefined : `${program} is not on the PATH`));

describe.skipIf(without('python3'))('a gap of the simulation', () => {
  test.each([
    ['$LIMITS io_uring; $SERVE', true, /io_uring_setup is not simulated/],
    ['$LIMITS io_uring; FLAW=forgets $SERVE', false, /ran without io_uring_setup/],
    [
      '$LIMITS io_uring; FLAW=dies $SERVE',
      'unknown',
      /during the start: n1 used io_uring_setup.*worksWithout: \[io_uring_setup]/,
    ],
    ['ulimit -f 99999; FLAW=forgets $SERVE', 'unknown', /during the start: n1 used setrlimit.*--env local\."/],
    ['cat $(seq -f /proc/no%g 11); ulimit -f 99999; FLAW=forgets $SERVE', 'unknown', /n1 used setrlimit/],
    ['$SERVE & sleep 1; exec $LIMITS io_uring', 'unknown', /at 1\.\d+ s: n1 used io_uring_setup.*--env local/],
    ['(sleep 1.5; $LIMITS io_uring) & FLAW=forgets $SERVE', false, /linearizable/],
    ['exec $LIMITS io_uring', 'unknown', /io_uring_setup.*then node n1 crashed during its start/],
    ['$SERVE & sleep 1; $LIMITS stop', 'unknown', /limits was to be stopped/],
    ['$SERVE & sleep 1; exit 3', false, /exit code 3/],
  ])('"%s" gives the verdict %s', async (script, valid, text) => {
    const LIMITS = compileInto(join(sandbox.write('keep', ''), '..'), join(TESTING, 'binaries/limits.c'), '-mrdrnd');
    sandbox.write('registers.py', readFileSync(join(TESTING, 'unchanged/registers.py'), 'utf8'));
    const target = {
      name: 'gaps',
      nodes: 1,
      ports: 8080,
      local: { command: ['sh', '-c', script] },
      environment: { LIMITS, SERVE: 'python3 -IS {{folder}}/registers.py', HOST: '{{host}}', PORT: '{{port}}' },
      operations: {
        read: { request: 'GET /{{key}}', absent: 404, value: 'body.value' },
        write: { request: 'PUT /{{key}}', body: { value: '{{value}}' } },
      },
    };
    sandbox.write('target.json', JSON.stringify(target));
    const { result } = await sandbox.json('test --target target.json --env sim --time-limit 2 --seed 1 --no-shrink');
    expect([result.valid, JSON.stringify([result.checkers, result.tested])]).toEqual([
      valid,
      expect.stringMatching(text),
    ]);
  });
});

describe.skipIf(without('nginx'))('real nginx with two workers, which never syncs', () => {
  test.each([
    ['kill:one', true],
    ['disk:lose-unsynced', false],
  ])('with %s gets the verdict %s', async (nemesis, valid) => {
    sandbox.write('nginx.yaml', readFileSync(join(TESTING, 'binaries/nginx.yaml'), 'utf8'));
    const { result } = await sandbox.json(
      `test --target nginx.yaml --env sim --nemesis ${nemesis} --nemesis-interval 1 --time-limit 6 --rate 20 --seed 1 --no-shrink`,
    );
    expect(result).toMatchObject({ valid, checkers: { linearizable: { valid } } });
    expect(JSON.stringify(result.tested)).not.toContain('not simulated');
  });
});

describe.skipIf(without('etcd'))('real etcd in the simulation', () => {
  const run = async (flags: string) =>
    (
      await sandbox.json(
        `test --target etcd --env sim --nodes 3 --seed 1 --rate 40 --time-limit 6 --nemesis-interval 2 --no-shrink ${flags}`,
      )
    ).result;

  test('survives power failures, twice with the same calls', async () => {
    const [first, again] = [await run('--nemesis disk:lose-unsynced'), await run('--nemesis disk:lose-unsynced')];
    expect([first.valid, again.calls?.hash]).toEqual([true, first.calls?.hash ?? 'missing']);
    expect(JSON.stringify(first.tested)).not.toContain('not simulated');
    expect(Object.keys(first.madeWith?.machine ?? {})).toEqual(
      expect.arrayContaining(['the processor', expect.stringMatching(/\/etcd$/)]),
    );
  });

  test.each(['watch', 'lock'])('passes the workload %s, twice with the same calls', async (name) => {
    const flags = `--workload ${name} --nemesis operator:transfer`;
    const [first, again] = [await run(flags), await run(flags)];
    expect([first.valid, again.calls?.hash]).toEqual([true, first.calls?.hash ?? 'missing']);
  });

  test('shows the published stale read with the command of the README', async ({ skip }) => {
    skip(!String(execFileSync('etcd', ['--version'])).includes(' 3.4.23'), 'the seed is that of etcd 3.4.23');
    const readme = readFileSync(join(TESTING, '../../README.md'), 'utf8');
    const { result } = await sandbox.json(`${/test --target etcd .*/.exec(readme)} --no-shrink`);
    expect(result).toMatchObject({
      checkers: { linearizable: { valid: false, because: expect.stringContaining('Stale read') } },
      calls: { isExact: true },
    });
  });

  test('shows the stale reads of its weak setting', async () => {
    const { checkers } = await run('--nemesis partition --reads serializable --key-count 1 --failover 1 --fail-fast');
    expect(checkers.linearizable?.valid).toBe(false);
  });
});

test.skipIf(without('python3'))('the list of a node has the writes and syncs of its files in their order', async () => {
  sandbox.write('registers.py', readFileSync(join(TESTING, 'unchanged/registers.py'), 'utf8'));
  const target = {
    name: 'registers',
    nodes: 1,
    ports: 8080,
    local: { command: 'python3 -IS {{folder}}/registers.py' },
    environment: { HOST: '{{host}}', PORT: '{{port}}' },
    operations: {
      read: { request: 'GET /{{key}}', absent: 404, value: 'body.value' },
      write: { request: 'PUT /{{key}}', body: { value: '{{value}}' } },
    },
  };
  sandbox.write('target.json', JSON.stringify(target));
  const { result } = await sandbox.json('test --target target.json --env sim --time-limit 0.5 --seed 1');
  const { out } = await sandbox.run(`inspect ${result.run} --node n1 --from 0 --verbose`);
  expect(out).toMatch(/write +(\S+) \d+ bytes at byte \d+\n.*sync +\1\n/);
  expect(out).not.toMatch(/await|Status/);
});

import { chmodSync } from 'node:fs';
import { beforeEach, expect, test, vi } from 'vitest';
import { targetNamed } from '../../definitions/names.ts';
import { targetOf } from '../../definitions/target.ts';
import { defaultEnvironment } from '../../plan/plan.ts';
import { Sandbox } from '../../testing/cli.ts';
import { withPrimaryGroup } from './as-user.ts';
import { nodeStepsOf } from './node-steps.ts';

const sandbox = new Sandbox();

const runOn = (platform: NodeJS.Platform) => vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);

// Pretends to be a machine with a compiler and all servers.
beforeEach(() => {
  for (const program of ['cc', 'redis-server', 'valkey-server', 'initdb']) chmodSync(sandbox.write(program, ''), 0o755);
  vi.stubEnv('PATH', `${sandbox.path()}:${process.env.PATH}`);
  runOn('linux');
  return () => vi.restoreAllMocks();
});

const ORIGIN = { folder: '/', source: { file: 'a.yaml' } } as Parameters<typeof targetOf>[1];

const stepsOf = (line: string) => nodeStepsOf({ command: line.split(' ') as [string], environment: {} });

test('postgres with its whole path is one step', () => {
  const program = sandbox.write('postgres', '');
  chmodSync(program, 0o755);
  expect(nodeStepsOf({ command: [program, '-D', 'data'], environment: {} })).toMatchObject({
    steps: [{ server: 'postgres', program, parameters: ['-D', 'data'] }],
  });
});

test.each([
  ['valkey-server --cluster-enabled no', { server: 'redis', program: 'valkey-server' }],
  ['unshare --user --map-user=a --map-group=a -- initdb data', { server: 'initdb', parameters: ['data'] }],
  ['unshare --user --map-user=a --map-group=a -- node /a.js', { program: '/a.js' }],
])('%s is one step', (line, step) => {
  expect(stepsOf(line)).toMatchObject({ steps: [step] });
});

test.each(['--replicaof', '--sentinel', '--cluster-enabled'])('redis-server %s needs real processes', (option) => {
  expect(stepsOf(`redis-server ${option} yes`)).toEqual({
    obstacle: `which connects to other servers (${option})`,
    isBinary: true,
  });
});

test.each([
  ['node /a.js', 'linux', 'sim', undefined],
  ['redis-server', 'linux', 'local', undefined],
  [
    'node /a.js',
    'darwin',
    'local',
    expect.stringMatching(/^cache runs "redis-server .*", which needs Linux in the simulation$/),
  ],
] as const)('beside redis-server, %s on %s runs in %s by default', (command, platform, env, said) => {
  runOn(platform);
  const target = targetOf({ name: 'a', services: { cache: 'redis', own: { command, port: 1 } } }, ORIGIN);
  expect([defaultEnvironment(target), target.simulationObstacle]).toEqual([env, said]);
});

test.each([
  ['redis-server', 'local'],
  ['node /b.js', 'sim'],
])('without services, a Node.js program beside %s runs in %s by default, as in the releases', (n1, env) => {
  const target = targetOf({ name: 'a', ports: 1, local: { command: 'node /a.js', nodes: { n1 } } }, ORIGIN);
  expect([defaultEnvironment(target), target.isNodeService]).toEqual([env, true]);
});

test.each(['redis', 'postgres'])('the built-in target %s does not run in the simulation', (name) => {
  expect(targetNamed(name).isNodeService).toBe(false);
});

test('a command that chooses its own group stays as it is', () => {
  const words = 'unshare --user --map-user=0 --map-group=nogroup -- postgres -D data'.split(' ');
  expect(withPrimaryGroup(words)).toEqual(words);
});

/** Follows the guides where a reader builds or edits a program, so that their output cannot be a generated transcript. */
import { describe, expect, test } from 'vitest';
import { binariesObstacle } from '../../environments/launch/server-command.ts';
import { Sandbox } from '../cli.ts';
import { programFor, reasonToSkip } from '../optional.ts';
import { makeProject, Reader } from './reader.ts';

const sandbox = new Sandbox();
const SOLO = 'examples/solo/target.ts';
const EARLY_ANSWER = /network\.send\(client, answer\);\s+disk\.sync.+/;
const readerOf = (page: string) => new Reader(sandbox, `docs/${page}.md`);

test('the path leads from a failure to its fix, and to a green campaign', async () => {
  makeProject(sandbox, 'http-kv');
  const failure = readerOf('1-start/2-read-a-failure');
  await failure.types('--time-limit 1 --seed 1', 1);
  await failure.types('mkdir', 0);
  await failure.types('regressions/stale-read.json', 0);
  await failure.types('replay regressions', 1);
  const read = "if (method === 'GET') return";
  failure.edit('examples/http-kv/server.mjs', read, `${failure.block('!isPrimary')}${read}`);
  expect(await failure.types('replay regressions', 0)).toMatch(/has passed \d+ tries/);
  await failure.types('--nemesis partition,pause', 0);

  const night = readerOf('1-start/3-run-every-night');
  night.edit('examples/http-kv/target.yaml', 'ready:', `${night.block('survivesRestart')}ready:`);
  await night.types('http-kv/target.yaml --minutes', 0, '--runs 8');
});

test('a committed bug makes the night red until it is fixed', async () => {
  makeProject(sandbox, 'solo');
  const night = readerOf('1-start/3-run-every-night');
  await night.types('--name monday', 1);
  await night.types('mkdir', 0);
  await night.types('cp store/campaigns/monday', 0);
  await night.types('replay regressions', 1);
  night.edit(SOLO, EARLY_ANSWER, readerOf('3-systems/protocol').block('error === undefined'));
  await night.types('--name tuesday', 0);
});

test('the lease of a paused node gives a stale read', async () => {
  makeProject(sandbox, 'solo');
  const reader = readerOf('3-systems/protocol');
  sandbox.write('examples/solo/lease.ts', reader.block('LEASE_MS'));
  expect(await reader.types('lease.ts', 1)).toMatch(/n2 handles the messages of client \d+ before its overdue timers/);
});

test('Raft with a planted bug elects a leader without a committed entry', async () => {
  expect(await readerOf('3-systems/built-in-targets').types('ungranted-vote-counted', 1)).toMatch(
    /A leader lacks a committed entry/,
  );
});

test.skipIf(!programFor('servers', ['python3']))('the library in Python loses a committed entry', async () => {
  makeProject(sandbox);
  const reader = readerOf('3-systems/library');
  await reader.types('cp -r', 0);
  expect(await reader.types('--bug no-sync', 1)).toContain('Broken invariant "same entries"');
});

const withoutCompiler = reasonToSkip('servers', binariesObstacle());
describe.skipIf(withoutCompiler)(withoutCompiler ?? 'with a C compiler', () => {
  test('the race in README.md has the function and the verdict that it quotes', async () => {
    makeProject(sandbox, 'threaded-server');
    await new Reader(sandbox, 'README.md').types('split-cas', 1);
  });

  const hasGo = ['go', 'protoc'].every((name) => programFor('servers', [name]));
  test.skipIf(!hasGo)('the store with gRPC gives the stale read that its guide quotes', async () => {
    makeProject(sandbox, 'grpc-store');
    await readerOf('2-basics/clients').types('local-fallback', 1);
  });
});

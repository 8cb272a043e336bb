/** The Go store with its own driver as the client: the faulty version fails under partitions, and the correct one passes. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { binariesObstacle } from '../../environments/launch/server-command.ts';
import { root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { programFor, reasonToSkip } from '../optional.ts';

const hasTools = ['go', 'protoc'].every((name) => programFor('servers', [name]) !== undefined);
const sandbox = new Sandbox();
let folder = '';

describe.skipIf(!hasTools || reasonToSkip('servers', binariesObstacle()))('examples/grpc-store', () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'harness-grpc-'));
    const filter = (path: string): boolean => !/\/(?:bin|pb)$/.test(path);
    cpSync(join(root, 'examples/grpc-store'), folder, { recursive: true, filter });
    await execa('sh', ['build.sh'], { cwd: folder });
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test.for(['sim', 'local --fabric proxy'])('with --env %s', async (env) => {
    const load = '--nodes 3 --key-count 1 --rate 50 --nemesis partition:one --nemesis-interval 2 --time-limit 6';
    const line = `test --target ${folder}/target.yaml --env ${env} ${load} --seed 1 --mistake`;
    const faulty = await sandbox.json(`${line} local-fallback --fail-fast`);
    expect([faulty.code, faulty.result.checkers.linearizable?.valid]).toEqual([1, false]);
    expect((await sandbox.json(`${line} none`)).result.valid).toBe(true);
  });
});

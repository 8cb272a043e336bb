/**
 * Tests the examples in containers. The image is built from the Dockerfile that a user would write, based on the
 * harness's own base image, so that nothing is downloaded. The test removes its containers and the image.
 */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Engine, requireEngine } from '../environments/docker/engine.ts';
import { baseImage, waitForProgress } from '../environments/docker/images.ts';
import { build, root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { whyNoContainers } from '../testing/environments/docker.ts';

const IMAGE = 'harness/example-http-kv:test';
const EXAMPLE = join(root, 'examples', 'http-kv');
const reason = await whyNoContainers();

const VERSIONS = `
import { defineTarget } from 'consistency-harness';

const docker = (version: number) => ({
  image: '${IMAGE}',
  entrypoint: ['sh', '-c', 'mkdir -p notes; echo version ' + version + ' >> notes/log.txt; exec node /app/server.mjs'].map(
    (word) => word.replaceAll('notes', '{{directory}}/notes'),
  ),
});

export default defineTarget({
  name: 'versions',
  nodes: [1, 1],
  ports: 8080,
  docker: docker(1),
  upgrade: { docker: docker(2) },
  environment: { LISTEN: '{{address}}' },
  ready: { http: '/status' },
  logs: ['notes'],
  nemeses: { peek: { invoke: ({ run }) => run('cat /data/notes/log.txt') } },
  operations: {
    read: { request: 'GET /kv/{{key}}', absent: 404 },
    write: { request: 'PUT /kv/{{key}}', body: '{{value}}' },
  },
});
`;

describe.skipIf(reason !== undefined)(`in containers${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
  const sandbox = new Sandbox();
  let engine: Engine;

  beforeAll(async () => {
    await build();
    engine = await requireEngine();
    const { docker } = engine;
    const context = { context: EXAMPLE, src: ['Dockerfile', 'server.mjs'] };
    const options = { t: IMAGE, buildargs: { BASE_IMAGE: await baseImage(docker) } };
    await waitForProgress(docker, await docker.buildImage(context, options));
  }, 300_000);
  afterAll(async () => {
    if (reason === undefined) await engine.docker.getImage(IMAGE).remove({ force: true });
  });

  const LOAD = `--env docker --image ${IMAGE} --nodes 3 --seed 1 --time-limit 2`;

  test('finds that the example is not linearizable, and removes its containers', async () => {
    cpSync(EXAMPLE, sandbox.path('kv'), { recursive: true });
    const typed = `test --target ./kv/target.yaml ${LOAD} --rate 300 --nemesis kill:primaries,partition --nemesis-interval 0.5`;
    const { result } = await sandbox.json(typed);
    expect(result.checkers).toMatchObject({ linearizable: { valid: false }, stats: { valid: true } });
    expect(result.plan).toMatchObject({ env: 'docker', image: IMAGE, targetFile: { path: './kv/target.yaml' } });
    expect(await engine.docker.listContainers({ all: true, filters: { ancestor: [IMAGE] } })).toEqual([]);
  });

  test('finds the example with a TypeScript client linearizable', async () => {
    cpSync(EXAMPLE, sandbox.path('kv'), { recursive: true });
    const { code } = await sandbox.run(`test --target ./kv/primary.ts ${LOAD}`);
    expect(code).toBe(0);
  });

  test('runs commands in a node, stores its logs, and upgrades it', async () => {
    sandbox.write('versions.ts', VERSIONS);
    const { code, result } = await sandbox.json(
      'test --target ./versions.ts --env docker --nemesis upgrade@1,peek@0.3 --seed 1 --time-limit 4',
    );
    // Invalid, because an upgrade restarts the server, which then loses its values.
    expect(code).toBe(1);
    for (const name of ['upgrade', 'peek']) expect(result.nemesis[name]?.bites).toBeGreaterThan(0);
    const notes = readFileSync(join(result.run, 'nodes/n1/notes/log.txt'), 'utf8');
    expect(notes).toMatch(/^version 1\n/);
    expect(notes).toContain('version 2\n');
    expect(readFileSync(join(result.run, 'history.jsonl'), 'utf8')).toContain('"result":"version 1');
  });

  test('reads the file or folder behind an entry of logs that is a link', async () => {
    const script = `cd {{directory}}; mkdir real; echo one is corrupt >real/a; ln real/a real/b; echo two >/tmp/c
      ln -s /dev/stdout real/0; mkfifo real/1; ln real/1 real/2; ln -s /tmp/c real/current; ln -s /tmp/c real/out; ln -s a real/in
      ln -s real folder; ln -s /tmp/c file; ln -s /dev/stdout output; exec node /app/server.mjs`;
    const target = {
      name: 'links',
      nodes: 1,
      ports: 8080,
      docker: { image: IMAGE, entrypoint: ['sh', '-c', script] },
      environment: { LISTEN: '{{address}}' },
      logs: ['folder/current', 'folder', 'file', 'output', 'absent'],
      forbiddenLogs: ['is corrupt'],
      operations: {
        read: { request: 'GET /kv/{{key}}', absent: 404 },
        write: { request: 'PUT /kv/{{key}}', body: '{{value}}' },
      },
    };
    sandbox.write('links.json', JSON.stringify(target));
    const { result } = await sandbox.json(
      'test --target ./links.json --env docker --seed 1 --time-limit 2 --no-shrink',
    );
    expect(result.checkers.logs?.valid).toBe(false);
    const stored = ['folder/a', 'folder/b', 'folder/current', 'file'].map((name) =>
      readFileSync(join(result.run, 'nodes/n1', name), 'utf8'),
    );
    expect(stored).toEqual(['one is corrupt\n', 'one is corrupt\n', 'two\n', 'two\n']);
    expect(Object.keys(result.checkers).filter((name) => name.startsWith('log:'))).toEqual(['log:absent']);
  });

  test("runs a user's program in the image of the harness", async () => {
    cpSync(join(root, 'examples', 'counter'), sandbox.path('counter'), { recursive: true });
    const { code } = await sandbox.run('test --target ./counter/target.ts --env docker --nodes 1 --time-limit 2');
    expect(code).toBe(0);
  });

  test('reports a container that ends at once, with its log', async () => {
    cpSync(EXAMPLE, sandbox.path('kv'), { recursive: true });
    sandbox.write(
      'kv/target.yaml',
      `name: ends\nports: 8080\ndocker: { image: ${IMAGE}, command: "node -e throw(1)" }\noperations: { read: { request: GET / }, write: { request: PUT / } }\n`,
    );
    const { code, err } = await sandbox.run('test --target ./kv/target.yaml --env docker --nodes 1 --time-limit 1');
    expect(code).toBe(254);
    expect(err).toMatch(/^node n1 crashed during its start: ends ended unexpectedly \(exit code 1\): .*throw/s);
  });
});

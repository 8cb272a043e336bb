/** `harness replay --files` and `--stacks`, for each kind of simulated system. */
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, readdirSync, readFileSync, readlinkSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { frameText, ownFrames } from '../../histories/runs/frames.ts';
import { canExecute } from '../environments/executables.ts';
import { binariesObstacle } from '../environments/launch/server-command.ts';
import type { Story } from '../explain/story.ts';
import type { StackGroup } from '../report/stacks.ts';
import { root } from '../testing/built.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import { reasonToSkip } from '../testing/optional.ts';

interface Taken {
  readonly atSeconds: number;
  readonly isSameRun: boolean;
  readonly isShrunkRun: boolean;
  readonly folder: string;
  readonly nodes: readonly { node: string; state: string; folder: string; stacksFile: string; stacks: StackGroup[] }[];
}

const sandbox = new Sandbox();
const canRun = reasonToSkip('servers', binariesObstacle()) === undefined;
let folders = 0;

async function take(words: string, code = 0): Promise<Taken> {
  const done = await sandbox.json<{ snapshot: Taken }>(`replay ${words} --out ${sandbox.path(`out-${++folders}`)}`);
  expect(done).toMatchObject({ code, result: { snapshot: { isSameRun: code === 0 } } });
  return done.result.snapshot;
}

const pathIn = ({ folder }: Taken, ...names: string[]): string => join(folder, ...names);
const textIn = (taken: Taken, path: string): string => readFileSync(pathIn(taken, path), 'utf8');

/** The words after `replay` in the command that `inspect` offers. */
async function offered(run: string, kind: string): Promise<string> {
  const { next } = (await sandbox.json<Story>(`inspect ${run}`)).result;
  return `${run} ${next.find((step) => step.kind === kind)?.command.match(/ (--(?:files|stacks|original).*)/)?.[1]}`;
}

describe('the files of a protocol', () => {
  const FAILING = 'test --nemesis partition --bug stale-leader-serves-reads --seed 1';

  test('come from the run that the steps tell, from the original, or from a reproduction', async () => {
    const { run } = (await sandbox.json(FAILING, { isExplained: true })).result;
    const [shrunk, original] = [await take(`${run} --files`), await take(`${run} --files --original`)];
    const ofFile = await take(`${run}/reproduction.json --files --at ${shrunk.atSeconds}s`);
    expect([shrunk.isShrunkRun, original.isShrunkRun]).toEqual([true, false]);
    const { witness } = (await sandbox.json<Story>(`inspect ${run}`)).result;
    const leadMs = (witness.find(({ isCulprit }) => isCulprit)?.toNs ?? 0) / 1e6 - original.atSeconds * 1000;
    expect(Math.floor(leadMs)).toBe(1);
    const contents = (taken: Taken) =>
      taken.nodes.map(({ folder }) => readdirSync(folder).map((name) => readFileSync(join(folder, name), 'hex')));
    expect(contents(ofFile)).toEqual(contents(shrunk));
    expect(contents(original)).not.toEqual(contents(shrunk));

    const stored = JSON.parse(readFileSync(`${run}/reproduction.json`, 'utf8'));
    const repaired = sandbox.write('repaired.json', JSON.stringify({ ...stored, bug: null }));
    expect(textIn(await take(`${repaired} --files --at 0.1`, 2), 'ANOTHER-RUN.txt')).toContain('no longer fails');
    expectRefusal(await sandbox.run(`replay ${repaired} --files`), 'no longer fails');
    expectRefusal(await sandbox.run(`replay ${run} --files --at 999`), 'the end of the run');
  });

  test('include those of a twin', async () => {
    const { run } = (
      await sandbox.json(
        'test --nemesis traitor:twins --nemesis-interval 0.3 --nodes 3 --time-limit 1 --rate 20 --seed 1',
      )
    ).result;
    const namesAt = async (second: number) => readdirSync((await take(`${run} --files --at ${second}`)).folder);
    expect([await namesAt(0.01), await namesAt(0.9)]).toEqual([
      ['n1', 'n2', 'n3'],
      ['n1', 'n1.twin', 'n2', 'n3'],
    ]);
  });

  test('are not passed off as those of another run, and bad requests are refused', async () => {
    const { run } = (await sandbox.json('test --seed 1 --time-limit 2')).result;
    expect((await take(`${run} --files --at 0.5-1.000 --node n2`)).nodes).toMatchObject([
      { node: 'n2', state: 'running' },
    ]);
    for (const [flags, reason] of [
      ['--files', 'add --at'],
      ['--files --at 999', 'the end of the run'],
      ['--files --at soon', 'must be a number'],
      ['--files --at=-1', 'negative'],
      ['--files --at 1 --node n9', 'this run has n1'],
      ['--files --at 1 --signal QUIT', 'remove --signal'],
      [`--files --at 1 --out ${sandbox.path('store')}`, 'no empty folder'],
      ['--stacks --at 1', 'no unchanged programs'],
      ['--out x', 'add --files'],
    ] as const)
      expectRefusal(await sandbox.run(`replay ${run} ${flags}`), reason);
    const { plan } = openRun(run);
    writeFileSync(`${run}/plan.json`, JSON.stringify({ ...plan, seed: 2 }));
    expect(textIn(await take(`${run} --files --at 1`, 2), 'ANOTHER-RUN.txt')).toContain('differs from the stored run');
    writeFileSync(`${run}/plan.json`, JSON.stringify({ ...plan, env: 'local' }));
    expectRefusal(await sandbox.run(`replay ${run} --files --at 1`), 'real processes');
  });
});

test('a Node.js service has its unsynced writes before a power failure, and has lost them at the offered second', async () => {
  sandbox.write(
    'server.mjs',
    `import { appendFileSync, existsSync, fsyncSync, openSync, readFileSync, writeFileSync } from 'node:fs';
    import { createServer } from 'node:http';
    const lines = () => readFileSync('log', 'utf8').split('\\n');
    if (!existsSync('log')) writeFileSync('log', 'synced\\n', { mode: 0o600 });
    for (const path of ['log', '.']) fsyncSync(openSync(path));
    createServer(({ method, url }, response) => {
      const [, key, value] = url.split('/');
      if (method === 'PUT') appendFileSync('log', key + ' ' + value + '\\n');
      const found = lines().findLast((line) => line.startsWith(key + ' '))?.split(' ')[1];
      response.writeHead(found || key === 'ready' ? 200 : 404).end(found);
    }).listen(8080);`,
  );
  const operations = { read: { request: 'GET /{{key}}', absent: 404 }, write: { request: 'PUT /{{key}}/{{value}}' } };
  const local = { command: 'node {{folder}}/server.mjs' };
  sandbox.write(
    'target.json',
    JSON.stringify({ name: 'log', nodes: [1, 1], ports: 8080, local, ready: { http: '/ready' }, operations }),
  );
  const { run } = (
    await sandbox.json(
      'test --target target.json --nemesis disk:lose-unsynced --nemesis-interval 0.5 --time-limit 3 --rate 30 --seed 1',
    )
  ).result;
  const after = await take(await offered(run, 'files'));
  expect([after.nodes[0]?.state, textIn(after, 'n1/log')]).toEqual(['down', 'synced\n']);
  const before = await take(`${run} --files --at ${(after.atSeconds - 0.001).toFixed(3)}`);
  expect(textIn(before, 'n1/log')).toMatch(/^synced\n(?:\d+ \d+\n)+$/);
  expect(statSync(pathIn(before, 'n1/log')).mode & 0o777).toBe(0o600);
});

describe('a Node.js service', () => {
  /** Each start of a node adds a line to the file `starts`, and then runs `code`. */
  async function runWith(code: string, nemesis = 'none'): Promise<void> {
    sandbox.write(
      'server.mjs',
      `import * as fs from 'node:fs';
      import { createServer } from 'node:http';
      const [{ NODE }, values] = [process.env, new Map()];
      fs.appendFileSync('starts', 'start\\n');
      ${code}
      createServer(({ method, url }, response) => {
        const [, key, value] = url.split('/');
        if (method === 'PUT') values.set(key, value);
        response.writeHead(values.has(key) || key === 'ready' ? 200 : 404).end(values.get(key));
      }).listen(8080);`,
    );
    const target = {
      name: 'starts',
      nodes: [2, 2],
      ports: 8080,
      contacts: ['n1'],
      environment: { NODE: '{{node}}' },
      local: { command: 'node {{folder}}/server.mjs' },
      ready: { http: '/ready' },
      scenarios: { blink: ['kill:n2', 'heal all'] },
      operations: { read: { request: 'GET /{{key}}', absent: 404 }, write: { request: 'PUT /{{key}}/{{value}}' } },
    };
    sandbox.write('target.json', JSON.stringify(target));
    await sandbox.run(
      `test --target target.json --nemesis ${nemesis} --nemesis-interval 0.3 --time-limit 1 --rate 20 --seed 1`,
    );
  }

  test('has its files after a start that has failed', async () => {
    await runWith("if (NODE === 'n2') throw new Error('no');");
    const taken = await take('latest --files');
    expect([taken.nodes[1]?.state, textIn(taken, 'n2/starts')]).toEqual(['down', 'start\n']);
  });

  test('has the files that nodes share, even before they meet there, and the folder tells of changed code', async () => {
    await runWith(`fs.writeFileSync('/tmp/by-' + NODE, NODE);
      setTimeout(() => fs.readFileSync('/tmp/by-n1'), 800);`);
    const taken = await take('latest --files --at 0.5');
    expect([textIn(taken, 'n2.outside/tmp/by-n1'), readdirSync(taken.folder)]).toEqual([
      'n1',
      ['n1', 'n1.outside', 'n2', 'n2.outside'],
    ]);
    appendFileSync(sandbox.path('server.mjs'), "fs.writeFileSync('new', '');");
    expect(textIn(await take('latest --files --at 0.5'), 'CHANGED.txt')).toContain('server.mjs');
  });

  test('that restarts in the millisecond of its crash has the files that the crash has left', async () => {
    await runWith('', 'blink');
    const states = openRun('latest', sandbox.path('store')).states() ?? [];
    const ofNode = states.filter(({ node }) => node === 'n2');
    const [downS, upS] = ofNode
      .slice(ofNode.findIndex(({ up, time }) => !up && time > 0))
      .map(({ time }) => time / 1e9);
    expect(upS?.toFixed(3)).toBe(downS?.toFixed(3));
    const [at, later] = [0, 0.1].map((more) => `latest --files --at ${(Number(downS) + more).toFixed(3)}`);
    expect([textIn(await take(`${at}`), 'n2/starts'), textIn(await take(`${later}`), 'n2/starts')]).toEqual([
      'start\n',
      'start\nstart\n',
    ]);
  });
});

describe.skipIf(!canRun)('an unchanged program', () => {
  const source = (path: string): string => join(root, 'harness/testing', path);

  /** The script runs before the server, in the directory of each node. */
  async function runAfter(
    script: string,
    flags = '--nemesis none --time-limit 1',
    ...definitions: string[]
  ): Promise<string> {
    execFileSync('cc', [...definitions, '-o', sandbox.path('relay'), source('relay/relay.c')]);
    sandbox.write('start.sh', `${script}\nexec "$@"\n`);
    const target = readFileSync(source('relay/target.yaml'), 'utf8');
    sandbox.write('target.yaml', target.replace('command: "', 'command: "sh {{folder}}/start.sh '));
    return (
      await sandbox.json(`test --target target.yaml --env sim --nodes 2 --seed 1 --rate 30 --key-count 1 ${flags}`)
    ).result.run;
  }

  const ownLines = ({ ids, frames }: StackGroup) => [ids.length, ...ownFrames(frames).map(frameText)];

  test('has its holes, links and modes, and the run keeps its hash', async () => {
    const run = await runAfter(
      'echo a > a; chmod 640 a; ln a hard; ln -s /data/a soft; truncate -s 10G holes; echo b >> holes; echo c > $TMPDIR/c',
    );
    const taken = await take(`${run} --files --at 0.5`);
    const [a, holes] = ['n2/hard', 'n2/holes'].map((path) => statSync(pathIn(taken, path)));
    expect([a?.nlink, Number(a?.mode) & 0o777, readlinkSync(pathIn(taken, 'n2/soft'))]).toEqual([2, 0o640, 'a']);
    expect([holes?.size, Number(holes?.blocks) < 1000]).toEqual([10 * 2 ** 30 + 2, true]);
    expect([textIn(taken, 'n1/soft'), textIn(taken, 'n1.outside/tmp/of-node/c')]).toEqual(['a\n', 'c\n']);
    expect(textIn(taken, 'n1.stacks.txt')).toMatch(/in relay .*\n {2}main\n/s);
    const results = JSON.parse(readFileSync(`${run}/results.json`, 'utf8'));
    writeFileSync(`${run}/results.json`, JSON.stringify({ ...results, calls: { count: 1, hash: 'other' } }));
    await take(`${run} --files --at 0.5`, 2);
  });

  test('in a standstill is offered its stacks, also from the file of its bug', async () => {
    const flags = '--nemesis partition,clock --nemesis-interval 0.5 --time-limit 4 --recovery 5 --op-timeout 1';
    const run = await runAfter('', flags, '-DSTUCK');
    expect((await sandbox.run(`replay ${run} --exact`)).out).toMatch(/^Stacks\s.*--stacks/ms);
    const { file } = (await sandbox.json<{ file: string }>(`shrink ${run}`)).result;
    for (const words of [await offered(run, 'debug'), `${file} --stacks`])
      expect(readdirSync((await take(words)).folder)).toEqual(['n1.stacks.txt', 'n2.stacks.txt']);
  });

  test.skipIf(!canExecute('addr2line'))('in C shows its deadlock first, beside other processes', async () => {
    execFileSync('cc', ['-std=gnu23', '-g', '-O1', '-o', sandbox.path('deadlock'), source('deadlocks/deadlock.c')]);
    const run = await runAfter('$(dirname $0)/deadlock &');
    const [{ stacks = [] } = {}] = (await take(`${run} --stacks --at 0.5`)).nodes;
    expect(stacks.slice(0, 3).map(ownLines)).toEqual([
      [1, 'transfer (deadlock.c:10)'],
      [1, 'audit (deadlock.c:17)'],
      [3, 'idle (deadlock.c:22)'],
    ]);
    expect(new Set(stacks.map(({ program }) => program))).toEqual(new Set(['deadlock', 'relay']));
  });

  test.skipIf(!canExecute('go')).each([[[]], [['-ldflags=-s -buildid=', '-buildmode=pie']]])(
    'in Go %j shows its goroutines',
    async (flags) => {
      execFileSync('go', ['build', ...flags, '-o', sandbox.path('deadlock'), source('deadlocks/deadlock.go')]);
      const run = await runAfter('$(dirname $0)/deadlock &');
      const [{ stacks = [] } = {}] = (await take(`${run} --stacks --at 0.9 --node n1`)).nodes;
      const own = stacks.filter(({ kind }) => kind === 'goroutine').slice(0, 4);
      expect(own.map((group) => [group.state, ...ownLines(group).slice(0, 3)])).toEqual([
        ['sync.Mutex.Lock', 1, 'main.take (deadlock.go:13)', 'main.transfer (deadlock.go:18)'],
        ['sync.Mutex.Lock', 1, 'main.take (deadlock.go:13)', 'main.audit (deadlock.go:24)'],
        ['chan receive', 5000, 'main.idle (deadlock.go:27)', expect.any(String)],
        [expect.stringMatching(/^in read/), 1, 'main.main (deadlock.go:38)'],
      ]);
      const { out } = await sandbox.run(`replay ${run} --stacks --at 0.9 --out ${sandbox.path('screen')}`);
      expect(out).toContain('1 goroutine [sync.Mutex.Lock] main.take (deadlock.go:13)');
      expect(out.split('\n').length).toBeLessThan(30);
    },
  );

  test.skipIf(!canExecute('redis-check-aof'))('such as Redis leaves files that its own tool reads', async () => {
    const { run } = (
      await sandbox.json('test --target redis --env sim --nodes 1 --nemesis none --time-limit 1 --rate 30 --seed 1')
    ).result;
    const taken = await take(`${run} --files --at 0.9`);
    const manifest = readdirSync(taken.folder, { recursive: true, encoding: 'utf8' }).find((path) =>
      path.endsWith('.manifest'),
    );
    const { status, stdout } = spawnSync('redis-check-aof', [pathIn(taken, manifest ?? '')]);
    expect([status, String(stdout)]).toEqual([0, expect.stringMatching(/incr\.aof is valid/)]);
  });
});

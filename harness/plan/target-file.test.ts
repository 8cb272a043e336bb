/** A reproduction finds its target file from any folder, also after it was copied or its project has moved. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { loadTargetFile } from '../definitions/loading/loaded.ts';
import { storedTarget } from '../definitions/maelstrom/maelstrom-program.ts';
import { scriptedPlan } from '../testing/reproduction.ts';
import { loadTargetOfPlan, storeReproduction } from './target-file.ts';

let root = '';
const at = (path: string): string => join(root, path);

function write(path: string, text: string): void {
  mkdirSync(dirname(at(path)), { recursive: true });
  writeFileSync(at(path), text);
}

const yaml = (name: string): string =>
  `name: ${name}\nports: 8080\nlocal:\n  command: node {{folder}}/api.mjs\noperations:\n  read:\n    request: GET /{{key}}\n  write:\n    request: PUT /{{key}}\n    body: "{{value}}"\n`;

beforeEach(async () => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'harness-places-')));
  write('a/package.json', '{}');
  write('a/services/seats/api.mjs', '');
  write('a/services/seats/target.yaml', yaml('seats'));
  write('a/target.yaml', yaml('other'));
  const target = await loadTargetFile('./target.yaml', at('a/services/seats'));
  const { name, file } = target;
  mkdirSync(at('outside'));
  for (const path of ['a/services/seats/new.json', 'outside/new.json'])
    storeReproduction(at(path), {
      plan: { ...scriptedPlan(), target: name, ...(file && { targetFile: file }) },
      target,
    });
  write('a/test/copied.json', readFileSync(at('a/services/seats/new.json'), 'utf8'));
  const old = (path: string) => JSON.stringify({ target: name, targetFile: { path, sha256: '' } });
  write('a/test/relative.json', old('services/seats/target.yaml'));
  write('outside/relative.json', old('services/seats/target.yaml'));
  write('a/test/absolute.json', old(at('a/services/seats/target.yaml')));
  cpSync(at('a'), at('b'), { recursive: true });
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const load = (file: string, cwd: string) =>
  loadTargetOfPlan(JSON.parse(readFileSync(at(file), 'utf8')), at(file), at(cwd));

test.each([
  ['a/services/seats/new.json', 'outside', 'a', false],
  ['outside/new.json', 'b', 'a', true],
  ['b/services/seats/new.json', 'a/services/seats', 'b', true],
  ['b/test/copied.json', 'outside', 'b', false],
  ['b/test/relative.json', 'outside', 'b', false],
  ['b/test/relative.json', 'a', 'a', true],
  ['outside/relative.json', 'b/test', 'b', false],
  ['b/test/absolute.json', 'outside', 'b', true],
])('%s from the folder %s uses the project %s', async (file, cwd, project, hasChoice) => {
  const { own, choice } = await load(file, cwd);
  expect(own?.location).toBe(at(`${project}/services/seats/target.yaml`));
  expect(choice !== undefined).toBe(hasChoice);
});

test('names the path if no file fits', async () => {
  await expect(load('outside/relative.json', 'outside')).rejects.toThrow(
    /relative.json: cannot load the target file of this run: .*services\/seats\/target.yaml/,
  );
});

test('a reproduction of a Maelstrom program needs the program, but not the store', async () => {
  for (const file of ['a/sys/kv.mjs', 'a/kv.conf', 'c/sys/kv.mjs', 'c/kv.conf']) write(file, '');
  const request = { bin: 'sys/kv.mjs', parameters: ['local', 'kv.conf'], workload: 'lin-kv', nodeNames: ['x', 'y'] };
  const target = await storedTarget(request, 'runs/first', at('a'));
  const plan = { ...scriptedPlan(), target: target.name, ...(target.file && { targetFile: target.file }) };
  storeReproduction(at('a/runs/first/reproduction.json'), { plan, target });
  const text = readFileSync(at('a/runs/first/reproduction.json'), 'utf8');
  write('c/sent.json', text);
  expect((await load('c/sent.json', 'c')).own?.data).toMatchObject({
    command: ['node', '../sys/kv.mjs', 'local', at('c/kv.conf')],
    workloads: ['lin-kv'],
    nodeNames: ['x', 'y'],
  });
  await expect(load('c/sent.json', 'outside')).rejects.toThrow(/sys\/kv\.mjs does not exist/);
  write('c/sent.json', text.replace('./sys/kv.mjs', '../a/sys/kv.mjs'));
  await expect(load('c/sent.json', 'c')).rejects.toThrow(/is outside the working directory/);
});

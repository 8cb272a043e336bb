/** Target and configuration files as people really save them read like clean ones. */
import { writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { dataFile } from '../definitions/loading/data-file.ts';
import { loadTarget } from '../definitions/loading/load.ts';
import { isTargetFile } from '../definitions/loading/target-files.ts';
import { Sandbox } from '../testing/cli.ts';
import { loadConfig } from './config.ts';

const sandbox = new Sandbox();

const TARGET = `name: kv
summary: Größe
ports: 8080
local:
  command: node server.mjs
operations:
  read:
    request: GET /kv/{{key}}
    absent: 404
  write: &write
    request: PUT /kv/{{key}}
    body: "{{value}}"
  cas:
    <<: *write
    request: POST /kv/{{key}}/cas
    body: { from: "{{from}}", to: "{{to}}" }
    refused: 409
`;

function load(file: string, content: string | Buffer) {
  writeFileSync(sandbox.path(file), content);
  return loadTarget({ file, cwd: sandbox.path(), harness: async () => ({}) });
}

describe('a target file', () => {
  test.each<[string, string, string | Buffer]>([
    ['with a merge key', 'kv.yaml', TARGET],
    ['with its extension in capitals', 'kv.YAML', TARGET],
    ['in UTF-16', 'kv.yaml', Buffer.from(`\uFEFF${TARGET}`, 'utf16le')],
    ['in UTF-16, big-endian, without a mark', 'kv.yaml', Buffer.from(TARGET, 'utf16le').swap16()],
    ['in Latin-1', 'kv.yaml', Buffer.from(TARGET, 'latin1')],
    ['with carriage returns', 'kv.yaml', TARGET.replaceAll('\n', '\r')],
    ['in a fence', 'kv.yaml', `\`\`\`yaml\n${TARGET}\`\`\`\n`],
    ['with no-break spaces', 'kv.yaml', TARGET.replaceAll(/: |^ +/gm, (gap) => gap.replaceAll(' ', '\u00a0'))],
  ])('%s is read', async (_how, file, content) => {
    expect(isTargetFile(file)).toBe(true);
    expect(await load(file, content)).toMatchObject({ name: 'kv', summary: 'Größe' });
  });

  test('with another extension is refused with those that work', async () => {
    await expect(load('kv.yaml.txt', TARGET)).rejects.toThrow(/^kv.yaml.txt: .* must end in one of .yaml, /);
  });
});

test.each([
  '// three nodes\n{\n  "nodes": 3\n}\n',
  '{ /* three\nnodes */ "nodes": 3// "or" five\n}',
  '```json\n{ "nodes": 3 }\n```\n',
  '{\n\u00a0\u00a0"nodes":\u00a03\n}',
])('the configuration %j is read', async (text) => {
  const file = sandbox.write('harness.config.json', text);
  const config = await loadConfig({ cwd: sandbox.path(), file, known: async () => ['nodes'] });
  expect([...(config?.values ?? [])]).toEqual([['nodes', 3]]);
});

test.each([
  ['a.json', '{"a": "http://x/*y*/ \u00a0// z"}', { a: 'http://x/*y*/ \u00a0// z' }],
  ['a.json', '{a: http://x/y}', { a: 'http://x/y' }],
  ['a.yaml', 'a:\u00a0x\u00a0y // z\nb: "x:\u00a0"', { a: 'x\u00a0y // z', b: 'x:\u00a0' }],
  ['a.yaml', 'a: |\n  ```\n  x:\u00a0y\n  ```\n', { a: '```\nx:\u00a0y\n```\n' }],
])('the values in %s, %j, stay as they are', (file, text, value) => {
  expect(dataFile(file, text).value).toEqual(value);
});

test('lines keep their numbers', () => {
  expect(dataFile('a.json', '```\n/* a\nb */ {\n"a": 1 }\n```').lineOf(['a'])).toBe(4);
});

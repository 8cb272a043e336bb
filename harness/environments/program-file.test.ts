import { createHash } from 'node:crypto';
import { chmodSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { codeHash, commandHashes } from '../definitions/loading/code-hash.ts';
import { nodeCommandOf } from './launch/node-command.ts';
import { contentHash, interpreterLine } from './program-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'program-file-'));
afterAll(() => rmSync(folder, { recursive: true }));

function fileWith(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

it.each([
  ['#!/usr/bin/env node\r\nmore', '#!/usr/bin/env node'],
  ['#!/bin/sh', '#!/bin/sh'],
  ['\x7fELF\n#!/bin/sh', undefined],
  ['', undefined],
])('finds the interpreter of %j', (content, line) => {
  expect(interpreterLine(fileWith('script', content))).toBe(line);
});

it('recognizes a script that is too large to be read whole', () => {
  const path = fileWith('huge', '#!/usr/bin/env node\n');
  truncateSync(path, 2 ** 32);
  expect(nodeCommandOf([path])?.program).toBe(path);
});

it('gives the hash of the present content of a large file, as stored runs have it', () => {
  for (const size of [3 * 2 ** 20 + 1, 2 ** 21]) {
    const content = Buffer.alloc(size, String(size));
    const path = fileWith('server', content);
    const hash = createHash('sha256').update(content);
    expect(codeHash(path)).toBe(hash.copy().update('\0').digest('hex').slice(0, 16));
    expect(contentHash(path).digest('hex')).toBe(hash.digest('hex'));
  }
});

it.runIf(process.platform === 'linux')('reads a large file once', () => {
  const bytesRead = () => Number(/rchar: (\d+)/.exec(readFileSync('/proc/thread-self/io', 'latin1'))?.[1]);
  const path = fileWith('large', Buffer.alloc(2 ** 22));
  const [first, before] = [codeHash(path), bytesRead()];
  expect(codeHash(path)).toBe(first);
  expect(bytesRead() - before).toBeLessThan(2 ** 20);
});

it.each([
  "sh -c 'exec {{folder}}/built -id $(({{index}} - 1)) >{{folder}}/out.js'",
  'bash -c "cd {{ folder }} && ./built"',
  'env A=1 {{folder}}/built',
  './start.sh',
  'sh {{folder}}/start.sh',
])('notices a new build behind %s', (command) => {
  fileWith('start.sh', '#!/bin/sh\nexec "$(dirname "$0")/built" "$@"\n');
  const hashesWith = (name: string, content: string) => {
    chmodSync(fileWith(name, content), 0o755);
    return commandHashes({ name: 'it', ports: 80, local: { command } }, folder, {});
  };
  const before = hashesWith('built', 'old');
  expect(hashesWith('out.js', command)).toEqual(before);
  expect(hashesWith('built', 'new one').built).not.toBe(before.built);
});

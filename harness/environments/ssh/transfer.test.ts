import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { canExecute } from '../executables.ts';
import type { Channel } from './channel.ts';
import { download } from './transfer.ts';

const hasTools = process.platform === 'linux' && ['sh', 'find', 'base64', 'dd'].every((name) => canExecute(name));

test.skipIf(!hasTools)('a warning of find is reported, and the files are copied all the same', async () => {
  const from = mkdtempSync(join(tmpdir(), 'transfer-'));
  onTestFinished(() => rmSync(from, { recursive: true }));
  mkdirSync(join(from, 'logs'));
  writeFileSync(join(from, 'logs/a'), 'one\n');
  const warningFind = 'find() { echo "find: a, b: Permission denied" >&2; command find "$@"; return 1; }';
  const run = async (script: string) =>
    execFileSync('sh', ['-c', `exec 2>&1; ${warningFind}; ${script}`], { encoding: 'utf8' });
  const places = { from, to: join(from, 'copy'), onLink: () => undefined };
  await expect(download({ run } as unknown as Channel, 'logs', places)).rejects.toThrow('a, b: Permission denied');
  expect(readFileSync(join(from, 'copy/logs/a'), 'utf8')).toBe('one\n');
});

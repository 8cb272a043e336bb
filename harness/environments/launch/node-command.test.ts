import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeCommandOf } from './node-command.ts';

const plain = { parameters: [], preloads: [], environmentFiles: [], flags: [] };
const typescript = { name: 'tsx' };

test.each([
  ['node server.js', { ...plain, program: 'server.js' }],
  [
    '/usr/bin/node --enable-source-maps server.js --port 1',
    { ...plain, program: 'server.js', parameters: ['--port', '1'], flags: ['--enable-source-maps'] },
  ],
  ['tsx server.ts', { ...plain, program: 'server.ts', typescript }],
  ['ts-node -P a.json a.ts', { ...plain, program: 'a.ts', typescript: { name: 'ts-node', tsconfig: 'a.json' } }],
  ['node --loader ts-node/esm a.ts', { ...plain, program: 'a.ts', typescript: { name: 'ts-node' } }],
  ['node --loader ./own.mjs a.js', undefined],
  [
    'node --import tsx -r ./a.cjs --env-file=.env server.ts',
    {
      ...plain,
      typescript,
      program: 'server.ts',
      preloads: ['./a.cjs'],
      environmentFiles: [{ path: '.env', isOptional: false }],
    },
  ],
  ['node --max_old_space_size=512 --trace-warnings a.js', { ...plain, program: 'a.js' }],
  ['node --unhandled-rejections warn a.js', { ...plain, program: 'a.js', flags: ['--unhandled-rejections=warn'] }],
  ['node --unhandled-rejections=never a.js', { ...plain, program: 'a.js', refusedOption: '--unhandled-rejections' }],
  ['node --of-a-later-release a.js', { ...plain, program: 'a.js', refusedOption: '--of-a-later-release' }],
  ['node --inspect=9229 --report-on-fatalerror --cpu-prof --trace-gc a.js', { ...plain, program: 'a.js' }],
  ['tsx --no-cache a.ts', { ...plain, program: 'a.ts', typescript }],
  ['tsx --permission a.ts', { ...plain, program: 'a.ts', typescript, refusedOption: '--permission' }],
  ['node -e 1', undefined],
  ['node', undefined],
  ['python3 server.py', undefined],
])('%s', (command, expected) => {
  expect(nodeCommandOf(command.split(' '))).toEqual(expected);
});

test.each([
  ...['--abort-on-uncaught-exception', '--report-on-signal', '--report-signal=SIGHUP', '--heapsnapshot-signal=SIGUSR2'],
  ...['--inspect-brk', '--inspect-wait', '--stack-size=100', '--zero-fill-buffers', '--trace-of-a-later-release'],
])('%s needs a real process', (option) => {
  expect(nodeCommandOf(['node', option, 'a.js'])?.refusedOption).toBe(option.replace(/=.*/, ''));
});

test('recognizes a script that the shell starts with node', () => {
  const folder = mkdtempSync(join(tmpdir(), 'harness-command-'));
  try {
    const [script, other] = [join(folder, 'serve'), join(folder, 'other')];
    writeFileSync(script, '#!/usr/bin/env node\n');
    writeFileSync(other, '#!/bin/sh\n');
    expect(nodeCommandOf([script, 'x'])).toEqual({ ...plain, program: script, parameters: ['x'] });
    expect(nodeCommandOf([other])).toBeUndefined();
  } finally {
    rmSync(folder, { recursive: true });
  }
});

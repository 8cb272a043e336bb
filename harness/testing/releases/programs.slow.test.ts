/** Compiles and runs programs, target files and configurations that worked with a release, with today's built package. */
import { mkdirSync, symlinkSync } from 'node:fs';
import { execa } from 'execa';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { buildWithDeclarations, root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { inGate } from '../rows.ts';
import { copyProject, printedBy, releasesWith } from './releases.ts';

const sandbox = new Sandbox();
const node = (...words: string[]) => execa(process.execPath, words, { cwd: sandbox.path(), reject: false, all: true });
const harness = (line: string) => printedBy(line, sandbox.path());

beforeAll(buildWithDeclarations);

describe.each(releasesWith('project'))('written for %s', (release) => {
  beforeEach(() => copyProject(release, sandbox.path()));

  test('a program compiles, and its assertions hold', inGate(/85fa564|8b5718e9/), async () => {
    sandbox.write('package.json', '{"type":"module"}');
    mkdirSync(sandbox.path('node_modules'));
    for (const name of ['harness', 'consistency-harness']) symlinkSync(root, sandbox.path('node_modules', name));
    symlinkSync(`${root}node_modules/@types`, sandbox.path('node_modules/@types'));
    const options = '--strict --skipLibCheck --types node --module nodenext --target es2023 --outDir built'.split(' ');
    const compiled = await node(`${root}node_modules/typescript/bin/tsc`, ...options, 'program.ts', 'target.ts');
    expect([compiled.exitCode, compiled.all]).toEqual([0, '']);
    const { exitCode, all } = await node('built/program.js');
    expect(exitCode, all).toBe(0);
  });

  test('a target file gets its verdicts in a project without the package', inGate(1), async () => {
    const line = 'test --target ./target.ts --seed 1 --time-limit 1 --no-shrink';
    expect(await harness(`${line} --nodes 1`)).toMatchObject({ valid: true });
    expect(await harness(`${line} --nodes 2`)).toMatchObject({ checkers: { linearizable: { valid: false } } });
  });

  test('a configuration gives the same plan', inGate(1), async () => {
    const plan = { nodes: 3, rate: 20, timeLimitSeconds: 1, seed: 4 };
    expect(await harness('test --config options.yaml')).toMatchObject({ plan });
  });
});

/** Each exercise with real processes and its published flags, and the nodes in Python and Go. This takes ten minutes. */
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { Sandbox } from '../cli.ts';
import { programFor } from '../optional.ts';
import { exercises, IDS, pathOf } from './exercises.ts';

const sandbox = new Sandbox();

/** The kinds of the violations, and the reasons of unknown verdicts. Empty if the run is valid. */
async function problemsOf(bin: string, words: string): Promise<readonly string[]> {
  const { result } = await sandbox.json(
    `maelstrom test --env local --no-shrink --store ${sandbox.path('store')} --bin ${bin} ${words}`,
  );
  return Object.values(result.checkers).flatMap((verdict) =>
    verdict.valid === true ? [] : (verdict.valid === false && verdict.finding?.kind) || verdict.because,
  );
}

test.each(exercises)('exercise $name is valid', async ({ bin, flags, seconds, rate }) => {
  // The goals for latencies would measure this machine.
  const words = `${flags.replace(/ --at-most \S+/, '')} --time-limit ${seconds} --rate ${rate}`;
  expect(await problemsOf(bin, words)).toEqual([]);
});

describe('other languages', () => {
  test.skipIf(programFor('local', ['python3']) === undefined)('exercise 1 in Python', async () => {
    const words = '-w echo --node-count 1 --time-limit 2 --rate 20';
    expect(await problemsOf(pathOf('echo.py'), words)).toEqual([]);
    expect(await problemsOf(pathOf('echo.py'), `${words} previous`)).toEqual(['wrong-echo']);
  });

  test('exercise 2 in Go, with ids that differ only in their last digits', async ({ skip }) => {
    const bin = sandbox.path('unique-ids');
    skip((await execa('go', ['version'], { reject: false })).failed, 'go is not on the PATH');
    await execa('go', ['build', '-o', bin, pathOf('unique-ids.go')]);
    const words = `${IDS} --time-limit 2 --rate 1000`;
    expect(await problemsOf(bin, words)).toEqual([]);
    expect(await problemsOf(bin, `${words} no-position`)).toEqual(['duplicate-id']);
  });
});

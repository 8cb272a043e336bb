/** Finds what the releases have left in the folder fixtures: the files that they stored, and the surface of the last one. */

import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { root } from '../built.ts';
import { freePort } from '../cli.ts';

const FIXTURES = fileURLToPath(new URL('fixtures', import.meta.url));

export const fixtureOf = (release: string, ...names: readonly string[]): string => join(FIXTURES, release, ...names);

export const releasesWith = (name: string): readonly string[] =>
  readdirSync(FIXTURES).filter((release) => existsSync(fixtureOf(release, name)));

/** Copies the project of a release into an empty folder. */
export function copyProject(release: string, folder: string): void {
  cpSync(fixtureOf(release, 'project'), folder, { recursive: true, verbatimSymlinks: true });
}

/** Commands that run until they are ended. */
const WAITING = /^(?:serve|debug) /;

/** Runs the built command with --json. The word PORT stands for a free port. */
export async function printedBy(line: string, cwd: string): Promise<object> {
  const words = [`${root}bin/harness.js`, ...line.replace('PORT', String(await freePort())).split(' '), '--json'];
  const command = execa(process.execPath, words, { cwd, reject: false });
  if (WAITING.test(line)) createInterface(command.stdout).once('line', () => command.kill('SIGKILL'));
  const { stdout, stderr } = await command;
  return stdout === '' ? { error: stderr } : JSON.parse(stdout);
}

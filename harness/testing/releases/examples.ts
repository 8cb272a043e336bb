/** Reads the examples of a release from the fixtures, makes a project of them, and runs a command line in it. */

import { cpSync, existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { execa } from 'execa';
import type { Validity } from '../../../checkers/checker.ts';
import type { TestResult } from '../../runner/result.ts';
import { root } from '../built.ts';
import { withErrata } from './errata.ts';
import { fileIn, wordsOf } from './example-lines.ts';
import { fixtureOf } from './releases.ts';

export interface Judged {
  readonly valid: Validity;
  /** The checkers that found a violation. */
  readonly failing: readonly string[];
}

/** The file examples.json of a release. */
export interface Examples {
  /** For each path, the release whose folder holds the file. Equal files are stored once. */
  readonly files: { readonly [path: string]: string };
  /** What the release has said, by command line. */
  readonly verdicts: { readonly [line: string]: Judged };
}

export const examplesOf = (release: string): Examples =>
  JSON.parse(readFileSync(fixtureOf(release, 'examples.json'), 'utf8'));

/** Fills an empty folder. The manuals name programs that the reader has to write, which are in manual-programs. */
export function makeProject({ files }: Pick<Examples, 'files'>, folder: string): void {
  cpSync(new URL('manual-programs', import.meta.url), join(folder, 'examples'), { recursive: true });
  for (const [path, holder] of Object.entries(files)) {
    const file = join(folder, path);
    cpSync(fixtureOf(holder, path), file);
    const corrected = withErrata(readFileSync(file, 'utf8'));
    if (corrected !== undefined) writeFileSync(file, corrected);
  }
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  symlinkSync(`${root}node_modules`, join(folder, 'node_modules'));
}

interface Run {
  /** The folder of a built harness. */
  readonly harness: string;
  readonly project: string;
  readonly flags: readonly string[];
}

/** `because` has the sentences of the checkers. Throws if the command gives no verdict. */
export async function judge(line: string, { harness, project, flags }: Run): Promise<Judged & { because: string }> {
  const options = { cwd: project, env: { PATH: [join(project, 'examples'), process.env.PATH].join(delimiter) } };
  const file = join(project, fileIn(line));
  if (!existsSync(file)) await execa('go', ['build', '-o', file, `${file}.go`], options);
  const words = wordsOf(line);
  const all = words.toSpliced(words.indexOf('test') + 1, 0, '--json', ...flags);
  const { stdout, stderr } = await execa('node', [join(harness, 'bin/harness.js'), ...all], {
    ...options,
    reject: false,
  });
  const { valid, checkers = {} }: Partial<TestResult> = JSON.parse(stdout || '{}');
  if (valid === undefined) throw new Error(stderr || stdout);
  const failing = Object.keys(checkers).filter((name) => checkers[name]?.valid === false);
  const because = Object.values(checkers).flatMap((verdict) => (verdict.valid === true ? [] : verdict.because));
  return { valid, failing: failing.sort(), because: because.join('\n') };
}

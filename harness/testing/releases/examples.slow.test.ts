/** Runs the examples of each release, and the targets in its manual, with today's code. Their verdicts must not change. */

import { dirname } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { build, root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { inGate } from '../rows.ts';
import { fileIn, missingFor } from './example-lines.ts';
import { type Examples, examplesOf, judge, makeProject } from './examples.ts';
import { releasesWith } from './releases.ts';

const sandbox = new Sandbox();

/** The gate runs some of what was new in each release. */
const IN_GATE = new RegExp(
  [
    '85fa564.*primary\\.ts',
    '094d887.*my-service.*--nodes 2',
    'b3cee7bd.*(echo\\.mjs|payments/target)',
    '9e83dc99.*two-generals',
  ].join('|'),
);

const known = new Map<string, ReturnType<typeof judge>>();

/** Runs a line once for all releases that have the same files in its folder. */
function judgedToday(line: string, files: Examples['files']): ReturnType<typeof judge> {
  const key = JSON.stringify([line, Object.entries(files).filter(([path]) => dirname(path) === dirname(fileIn(line)))]);
  const project = sandbox.path();
  if (!known.has(key)) makeProject({ files }, project);
  const judged = known.get(key) ?? judge(line, { harness: root, project, flags: ['--seed', '1', '--no-shrink'] });
  known.set(key, judged);
  return judged;
}

beforeAll(build);

describe.each(releasesWith('examples.json'))('examples of %s', (release) => {
  const { files, verdicts } = examplesOf(release);
  const lines = Object.keys(verdicts);

  test('each target has a verdict', () => {
    const targets = Object.keys(files).filter((path) => /\.(?:ts|yaml)$/.test(path));
    expect(targets.filter((path) => !lines.map(fileIn).includes(path))).toEqual([]);
  });

  for (const line of lines) {
    test.skipIf(missingFor(line, root))(line, inGate(IN_GATE), async () => {
      const { because, ...judged } = await judgedToday(line, files);
      // More checkers may fail: later versions add some, and examples/payments has a second, rarer bug.
      const { valid, failing = [] } = verdicts[line] ?? {};
      expect(judged, because).toEqual({ valid, failing: expect.arrayContaining([...failing]) });
    });
  }
});

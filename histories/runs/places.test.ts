import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { filesNamed, placesOf } from './places.ts';

const CHECKOUTS = ['repo', 'repo/worktrees/fix', 'old'];
const PACKAGES = ['repo/packages/a', 'repo/packages/b'];
const RUN = 'store/kv/1';

// Each checkout and each package has a target.ts. The folders of a row are relative to its working directory.
test.each([
  // what, working directory, typed path, where it was written, where it is now, the folder of the right target
  ['a copy in a worktree', 'repo/worktrees/fix', './target.ts', RUN, 'regressions', '.'],
  ['a copy with an absolute path', 'repo/worktrees/fix', 'CWD/target.ts', RUN, 'regressions', '.'],
  ['a copy that a worktree has checked out', 'repo', './target.ts', RUN, 'worktrees/fix/regressions', 'worktrees/fix'],
  ['the same with an absolute path', 'repo', 'CWD/target.ts', RUN, 'worktrees/fix/regressions', 'worktrees/fix'],
  [
    'the same with a path that goes up',
    'repo/packages/a',
    '../../target.ts',
    `../../${RUN}`,
    '../../worktrees/fix/regressions',
    '../../worktrees/fix',
  ],
  ['a copy in a package', 'repo/packages/a', './target.ts', RUN, 'regressions', '.'],
  ['a copy in a package, with an absolute path', 'repo/packages/a', 'CWD/target.ts', RUN, 'regressions', '.'],
  ['a copy in another package', 'repo/packages/a', './target.ts', RUN, '../b/regressions', '../b'],
  ['a copy from a package to the root', 'repo/packages/a', './target.ts', RUN, '../../regressions', '.'],
  ['a copied package', 'repo', 'packages/a/target.ts', 'packages/a/bugs', 'packages/b/bugs', 'packages/b'],
  ['a run', 'repo/worktrees/fix', './target.ts', RUN, RUN, '.'],
  ['a run of the outer checkout', 'repo/worktrees/fix', '../../target.ts', RUN, RUN, '../..'],
  ['the same with an absolute path', 'repo/worktrees/fix', 'CWD/../../target.ts', RUN, RUN, '../..'],
  ['a run of the outer package', 'repo/packages/a', '../../target.ts', RUN, RUN, '../..'],
  ['a run of another checkout', 'repo', '../old/target.ts', RUN, RUN, '../old'],
  ['a run in the store of another checkout', 'old', './target.ts', `../repo/${RUN}`, `../repo/${RUN}`, '.'],
  ['a run in the store of a package', 'repo', './target.ts', `packages/a/${RUN}`, `packages/a/${RUN}`, '.'],
])('%s finds its target from any folder', (_, start, typed, written, now, expected) => {
  const top = mkdtempSync(join(tmpdir(), 'places-'));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const targets = [...CHECKOUTS, ...PACKAGES].map((folder) => join(top, folder, 'target.ts'));
  const plans = now.endsWith(RUN) ? [join(top, start, now, 'plan.json')] : [];
  for (const file of [...targets, ...plans, ...CHECKOUTS.map((folder) => join(top, folder, '.git'))]) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '');
  }
  const first = join(top, start);
  const path = typed.replace('CWD', first);
  const named = { path, ...placesOf(resolve(first, path), join(first, written, 'bug.json')) };
  for (const cwd of targets.map(dirname)) {
    const [found] = filesNamed(named, { holder: join(first, now, 'bug.json'), cwd });
    expect(found).toBe(join(first, expected, 'target.ts'));
  }
});

test.each([
  ['a worktree', 'worktrees', 'inner', 'regressions', false],
  ['a user in the main checkout', 'worktrees', '.', 'regressions', true],
  ['a stored run', 'worktrees', 'inner', RUN, true],
  ['a submodule', 'modules', 'inner', 'regressions', true],
])('without a target of its own, %s (%s, from %s, in %s) gets the outer one: %s', (_, kind, cwd, folder, isFound) => {
  const top = mkdtempSync(join(tmpdir(), 'places-'));
  onTestFinished(() => rmSync(top, { recursive: true }));
  for (const one of ['.git', 'inner/regressions', `inner/${RUN}`]) mkdirSync(join(top, one), { recursive: true });
  for (const file of ['target.ts', `inner/${RUN}/plan.json`]) writeFileSync(join(top, file), '');
  writeFileSync(join(top, 'inner/.git'), `gitdir: ${top}/.git/${kind}/inner\n`);
  const [target, from] = [
    join(top, 'target.ts'),
    { holder: join(top, 'inner', folder, 'bug.json'), cwd: join(top, cwd) },
  ];
  for (const path of ['./target.ts', target]) {
    const named = { path, ...placesOf(target, join(top, RUN, 'bug.json')) };
    expect(filesNamed(named, from)).toEqual(isFound ? [target] : []);
  }
});

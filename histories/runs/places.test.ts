import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { filesNamed, placesOf } from './places.ts';

test.each([
  ['a copy in a worktree finds the target of that worktree', './target.ts', 'regressions/bug.json'],
  ['so does a copy that names it by an absolute path', 'ROOT/target.ts', 'regressions/bug.json'],
  ['a file in its run finds the target beside the store', './target.ts', 'store/kv/1/reproduction.json'],
  ['a target that was named outside the project stays that one', '../../target.ts', 'store/kv/1/reproduction.json'],
])('%s', (_, typed, holder) => {
  const outer = mkdtempSync(join(tmpdir(), 'places-'));
  onTestFinished(() => rmSync(outer, { recursive: true }));
  const cwd = join(outer, 'worktrees/fix');
  const path = typed.replace('ROOT', cwd);
  for (const file of [outer, cwd].flatMap((root) => [join(root, '.git'), join(root, 'target.ts')])) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '');
  }
  const places = placesOf(resolve(cwd, path), join(cwd, 'store/kv/1/reproduction.json'));
  expect(filesNamed({ path, ...places }, { holder: join(cwd, holder), cwd })[0]).toBe(resolve(cwd, path));
});

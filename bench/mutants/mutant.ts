/** A mutant is one change of the source of a protocol. That of a built-in one is compiled into a copy of the built harness. */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { transformSync } from 'rolldown/utils';
import { BUILT } from '../../harness/campaign/blind/results.ts';
import { UserError } from '../../harness/core/errors.ts';
import { copyBuild } from '../../harness/testing/copy-build.ts';

export const SUBJECTS = ['liveness', 'snapshots', 'members', 'other'] as const;

export interface Mutant {
  readonly id: string;
  /** The target whose campaign searches for it: a built-in name, or the target file of an example in lockstep. */
  readonly target: string;
  /** From the root of the repository, or a file of etcd's raft after the name of its module. */
  readonly file: string;
  readonly line: number;
  /** The position of `original` in the file. */
  readonly start: number;
  readonly original: string;
  readonly replacement: string;
  readonly subject?: (typeof SUBJECTS)[number] | undefined;
}

export const ROOT = join(BUILT, '..');

export const sourceOf = (file: string, root = ROOT): string => readFileSync(join(root, file), 'utf8');

export function mutated(
  { start, original, replacement }: Pick<Mutant, 'start' | 'original' | 'replacement'>,
  source: string,
): string {
  return source.slice(0, start) + replacement + source.slice(start + original.length);
}

/** Compiles as the build does. Throws UserError for a syntax error. */
export function compiled(file: string, source: string): string {
  const { code, errors } = transformSync(file, source, {
    tsconfig: false,
    target: 'es2023',
    typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: 'rewrite' },
  });
  if (errors[0] === undefined) return code;
  throw new UserError(`${file} does not compile with this change: ${errors[0].message}`);
}

const moduleOf = (file: string): string => file.replace(/\.ts$/, '.js');

/** Only the changed file is compiled, so a mutant in an old build would differ from it in more than its change. */
export function refuseOldBuild(files: readonly string[], root = ROOT): void {
  for (const file of new Set(files)) {
    if (readFileSync(join(root, 'dist', moduleOf(file)), 'utf8').startsWith(compiled(file, sourceOf(file, root))))
      continue;
    throw new UserError(`${join(root, file)} has changed since the last build: run npm run build`);
  }
}

const NOT_COPIED = /^(?:bundles|bench)\b|\.map$/;
const STOPWATCH = 'harness/campaign/blind/search-main.js';

/** Copies of the built harness of a checkout, one for each search that runs at the same time. */
export class MutantBuilds {
  readonly #root: string;
  readonly #folder = mkdtempSync(join(tmpdir(), 'harness-mutants-'));
  /** The module that each copy has changed. */
  readonly #changed = new Map<number, string>();

  constructor(root: string) {
    this.#root = root;
    for (const name of ['node_modules', 'package.json']) symlinkSync(join(root, name), join(this.#folder, name));
  }

  /** Returns the copy of this slot, with no other change than this one. */
  build(slot: number, change?: { readonly file: string; readonly text: string }): string {
    const [built, copy] = [join(this.#root, 'dist'), join(this.#folder, `dist-${slot}`)];
    if (!existsSync(copy)) {
      copyBuild(built, copy, (path) => !NOT_COPIED.test(relative(built, path)));
      cpSync(join(BUILT, STOPWATCH), join(copy, STOPWATCH));
    }
    const earlier = this.#changed.get(slot);
    if (earlier !== undefined) cpSync(join(built, earlier), join(copy, earlier));
    if (change === undefined) return copy;
    this.#changed.set(slot, moduleOf(change.file));
    writeFileSync(join(copy, moduleOf(change.file)), compiled(change.file, change.text));
    return copy;
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

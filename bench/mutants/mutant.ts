/** A mutant is one change of the source of a protocol. It is compiled into a copy of the built harness. */
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { transformSync } from 'rolldown/utils';
import { BUILT } from '../../harness/campaign/blind/results.ts';
import { UserError } from '../../harness/core/errors.ts';

export interface Mutant {
  readonly id: string;
  /** The target whose campaign searches for it. */
  readonly target: string;
  /** From the root of the repository. */
  readonly file: string;
  readonly line: number;
  /** The position of `original` in the file. */
  readonly start: number;
  readonly original: string;
  readonly replacement: string;
}

export const ROOT = join(BUILT, '..');

export const sourceOf = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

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
export function refuseOldBuild(files: readonly string[]): void {
  for (const file of new Set(files)) {
    if (readFileSync(join(BUILT, moduleOf(file)), 'utf8').startsWith(compiled(file, sourceOf(file)))) continue;
    throw new UserError(`${file} has changed since the last build: run npm run build`);
  }
}

const NOT_COPIED = /^(?:bundles|bench)\b|\.(?:map|d\.ts)$/;

/** Copies of the built harness, one for each search that runs at the same time. */
export class MutantBuilds {
  readonly #folder = mkdtempSync(join(tmpdir(), 'harness-mutants-'));
  /** The module that each copy has changed. */
  readonly #changed = new Map<number, string>();

  constructor() {
    for (const name of ['node_modules', 'package.json']) symlinkSync(join(ROOT, name), join(this.#folder, name));
  }

  /** Returns the copy of this slot, with this mutant and no other. */
  build(mutant: Mutant, source: string, slot: number): string {
    const copy = join(this.#folder, `dist-${slot}`);
    const earlier = this.#changed.get(slot);
    if (earlier !== undefined) cpSync(join(BUILT, earlier), join(copy, earlier));
    else cpSync(BUILT, copy, { recursive: true, filter: (path) => !NOT_COPIED.test(relative(BUILT, path)) });
    this.#changed.set(slot, moduleOf(mutant.file));
    writeFileSync(join(copy, moduleOf(mutant.file)), compiled(mutant.file, mutated(mutant, source)));
    return copy;
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

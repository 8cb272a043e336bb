/**
 * Builds the examples in lockstep, with or without a mistake, in scratch copies. A copy is named after a hash of its
 * sources, and is kept for later measurements.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { hashOf } from '../../harness/campaign/blind/figures.ts';
import { UserError } from '../../harness/core/errors.ts';
import { type Mutant, mutated, ROOT, sourceOf } from './mutant.ts';

export const GO_EXAMPLE = 'examples/lockstep/go';
const RAFT_MODULE = 'go.etcd.io/raft/v3';
const CACHE = join(ROOT, 'node_modules/.cache/mutants');
const SOURCES = /^(?!target\/).*\.(?:go|mod|sum|rs|toml|py|yaml)$/;

export const buildGo = (folder: string): void => void run(folder, 'go', 'build', '-buildvcs=false', '-o', 'node', '.');

/** All copies share the compiled dependencies. Each gets its own program, also if two are built at once. */
function buildRust(folder: string): void {
  const [shared, program] = [process.env.CARGO_TARGET_DIR ?? join(CACHE, 'cargo'), join(folder, 'target/release/node')];
  mkdirSync(dirname(program), { recursive: true });
  run(folder, 'cargo', 'rustc', '--quiet', '--release', '--target-dir', shared, '--', `--emit=link=${program}`);
}

const BUILDERS = new Map<string, (folder: string) => void>([
  [`${GO_EXAMPLE}/target.yaml`, buildGo],
  ['examples/lockstep/rust/target.yaml', buildRust],
  ['examples/lockstep/python/target.yaml', (folder) => run(folder, 'python3', '-m', 'compileall', '-q', '.')],
]);

export const WRAPPERS: readonly string[] = [...BUILDERS.keys()];
export const isWrapper = (target: string): boolean => BUILDERS.has(target);
export const isOfLibrary = (file: string): boolean => file.startsWith(`${RAFT_MODULE}/`);

/** The texts of the files that a mistake of this target can change, by their names in mistakes. */
export function wrapperSources(target: string, file = '', checkout = ROOT): Map<string, string> {
  const example = dirname(target);
  const own = sourcesIn(join(checkout, example), example);
  if (example !== GO_EXAMPLE || !isOfLibrary(file)) return new Map(own);
  const module: { Dir: string } = JSON.parse(run(join(ROOT, example), 'go', 'mod', 'download', '-json', RAFT_MODULE));
  return new Map([...own, ...sourcesIn(module.Dir, RAFT_MODULE)]);
}

function sourcesIn(folder: string, prefix: string): readonly (readonly [file: string, text: string])[] {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => SOURCES.test(file));
  return files.sort().map((file) => [`${prefix}/${file}`, sourceOf(file, folder)]);
}

/** Returns the path of the target file in the built copy. Throws UserError if it does not build. */
export function builtWrapper(target: string, mutant?: Mutant, checkout = ROOT): string {
  const sources = wrapperSources(target, mutant?.file, checkout);
  if (mutant !== undefined) sources.set(mutant.file, mutated(mutant, sources.get(mutant.file) ?? ''));
  const copy = join(CACHE, hashOf(JSON.stringify([...sources])).slice(0, 12));
  if (existsSync(copy)) return join(copy, basename(target));
  mkdirSync(CACHE, { recursive: true });
  const scratch = mkdtempSync(join(CACHE, `${mutant?.id ?? 'correct'}-`));
  try {
    for (const [file, text] of sources) {
      const path = join(scratch, isOfLibrary(file) ? file : relative(dirname(target), file));
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
    if (isOfLibrary(mutant?.file ?? '')) run(scratch, 'go', 'mod', 'edit', `-replace=${RAFT_MODULE}=./${RAFT_MODULE}`);
    BUILDERS.get(target)?.(scratch);
    if (!existsSync(copy)) renameSync(scratch, copy);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
  return join(copy, basename(target));
}

function run(cwd: string, command: string, ...words: readonly string[]): string {
  const { status, error, stdout, stderr } = spawnSync(command, words, { cwd, encoding: 'utf8' });
  if (status === 0) return stdout;
  throw new UserError(`${command} failed in ${cwd}: ${error?.message ?? `\n${stdout}${stderr}`.trimEnd()}`);
}

/** Runs rows with one build of the harness, and saves each result under a hash of the build and of the row's inputs. */
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { writeFileAtomically } from '../../../../histories/runs/json-file.ts';
import type { Json } from '../../../core/json.ts';

/** A command, and the project in which it runs. */
export interface Row {
  readonly name: string;
  readonly words: readonly string[];
  /** The checkout that has the row, and the paths that the project copies from it. */
  readonly tree: string;
  readonly copies?: readonly string[];
  readonly files?: { readonly [name: string]: string };
  /** A command that builds the program of the project. */
  readonly build?: readonly [string, ...string[]];
  /** Commands that the same build runs first, with `EARLIER=1`. A target can read that to play an edit. */
  readonly earlier?: readonly (readonly string[])[];
  /** What is its own, if it shares files with other rows. */
  readonly definition?: string;
  /** Why this machine cannot run it. */
  readonly obstacle?: string | undefined;
  /** Set if exit code 254 or 2 is a result, and no sign of a program that cannot start. */
  readonly mayBeRefused?: boolean;
  readonly mayBeUnknown?: boolean;
  /** Set if the other version does not have it. */
  readonly isNew?: boolean;
}

export interface Result {
  /** Null if the command was killed. */
  readonly code: number | null;
  readonly json: Json;
  readonly error: string;
}

export const REFUSED = 254;
/** Ends a command that hangs. */
const TIMEOUT_MS = 600_000;

/** Node.js also exits with 1 after an uncaught error, but prints no JSON then. */
export const hasAnswer = ({ code, json }: Result, row: Row): boolean =>
  code === REFUSED ? row.mayBeRefused === true : code !== null && code <= 2 && json !== null;

export const isUnjudged = ({ code }: Result, row: Row): boolean => code === 2 && !row.mayBeUnknown;

export class Side {
  readonly #harness: string;
  readonly #folder: string;
  readonly #again: boolean;

  constructor(harness: string, { saved, again = false }: { readonly saved: string; readonly again?: boolean }) {
    // The bundles are made of the same sources, and their folder also has chunks of earlier builds.
    const isProduct = (file: string) =>
      /\.(?:js|wasm)$/.test(file) && !/^dist\/(?:bundles|bench|\w+\/testing)\//.test(file);
    const files = [
      ...filesIn(harness, 'dist').filter(isProduct),
      ...filesIn(harness, 'package-lock.json'),
      ...filesIn(harness, 'harness/environments/sim/server/native'),
    ];
    this.#harness = harness;
    this.#folder = join(saved, hashOf(harness, files, process.version));
    this.#again = again;
  }

  saved(row: Row): Result | undefined {
    const file = this.#fileOf(row);
    return existsSync(file) && !this.#again ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
  }

  async run(row: Row): Promise<Result> {
    const parent = realpathSync(mkdtempSync(join(tmpdir(), 'harness-comparison-')));
    try {
      const cwd = this.#makeProject(row, parent);
      if (row.build) await execa(row.build[0], row.build.slice(1), { cwd });
      const bin = join(this.#harness, 'bin/harness.js');
      const env = { HARNESS_IS_BUILT: '1', HARNESS_SEED: '1', PASSWORD: 'c5e1f0a7d39b48e6' };
      const options = { cwd, env, reject: false, timeout: TIMEOUT_MS };
      for (const words of row.earlier ?? [])
        await execa(process.execPath, [bin, ...words], { ...options, env: { ...env, EARLIER: '1' } });
      const { exitCode, timedOut, stdout, stderr } = await execa(process.execPath, [bin, ...row.words], options);
      const result = { code: timedOut ? null : (exitCode ?? null), json: jsonIn(stdout), error: stderr.slice(0, 300) };
      // Other results may be due to this machine, so the next call tries again.
      if (hasAnswer(result, row) && !isUnjudged(result, row)) {
        mkdirSync(this.#folder, { recursive: true });
        writeFileAtomically(this.#fileOf(row), JSON.stringify({ name: row.name, ...result }));
      }
      return result;
    } finally {
      rmSync(parent, { recursive: true, force: true });
    }
  }

  #fileOf(row: Row): string {
    return join(this.#folder, `${inputsOf(row)}.json`);
  }

  #makeProject({ tree, copies = [], files }: Row, parent: string): string {
    const project = join(parent, 'project');
    mkdirSync(join(project, 'node_modules'), { recursive: true });
    symlinkSync(join(tree, 'node_modules'), join(parent, 'node_modules'));
    symlinkSync(this.#harness, join(project, 'node_modules/consistency-harness'));
    for (const path of copies) cpSync(join(tree, path), join(project, path), { recursive: true });
    for (const [name, text] of Object.entries({ 'package.json': '{"type":"module"}', ...files }))
      writeFileSync(join(project, name), text);
    return project;
  }
}

function jsonIn(text: string): Json {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

/** A hash, which does not depend on the folder of the checkout. */
export const inputsOf = ({ tree, copies = [], words, files, earlier = [] }: Row): string =>
  hashOf(
    tree,
    copies.flatMap((path) => filesIn(tree, path)),
    JSON.stringify([words, files, ...earlier]),
  );

function hashOf(tree: string, files: readonly string[], more: string): string {
  const hash = createHash('sha256').update(more);
  for (const file of files) hash.update(`\0${file}\0`).update(readFileSync(join(tree, file)));
  return hash.digest('hex').slice(0, 16);
}

/** The files at and below a path of a checkout. */
export function filesIn(tree: string, path: string): readonly string[] {
  const found = statSync(join(tree, path), { throwIfNoEntry: false });
  if (!found?.isDirectory()) return found ? [path] : [];
  const names = readdirSync(join(tree, path)).filter((name) => name !== 'node_modules');
  return names.sort().flatMap((name) => filesIn(tree, `${path}/${name}`));
}

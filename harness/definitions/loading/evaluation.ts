/**
 * Evaluates a target file so that it means the same everywhere. It notes the variables that the file reads, hides the
 * command line from it, and refuses a definition that differs from the one in the command.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { UserError } from '../../core/errors.ts';
import {
  ALL_VARIABLES,
  type Evaluation,
  EXPECTED_FIELDS,
  environmentFor,
  evaluations,
  readsVariable,
  restoredVariables,
  type Sources,
  type Variables,
} from '../../core/variables.ts';
import { ANY_IMPORT, importedBy } from '../../environments/launch/imports.ts';
import { watchedVariables } from './watched-variables.ts';

/** `load` gets the number of the evaluation, and must evaluate the file only once for each. */
export async function evaluated<T extends { readonly value: unknown }>(
  { file, path }: { readonly file: string; readonly path: string },
  load: (evaluation: number) => Promise<T>,
): Promise<T> {
  let scanned: Scanned | undefined;
  const sources = (): Scanned => (scanned ??= scan(path));
  files.set(path, sources);
  const [before, readAtLoad] = [environmentFor(sources), new Set<string>()];
  const last = evaluations.get(path);
  const isCurrent = last !== undefined && !hasChanged(last, before);
  const number = last === undefined ? 0 : last.number + Number(!isCurrent);
  if (!isCurrent) assigned.clear();
  const loaded = await watching(readAtLoad, () => load(number));
  const fields = fieldsOf(loaded.value);
  if (!isCurrent) {
    const seen = { before, after: environmentFor(sources), cwd: process.cwd(), sources, readAtLoad };
    evaluations.set(path, { number, ...seen, readLater: () => sources().read, fields });
  }
  const expected: Variables = JSON.parse(process.env[EXPECTED_FIELDS] ?? '{}')[path] ?? {};
  const other = Object.keys(expected).find((name) => expected[name] !== (fields[name] ?? ''));
  if (other === undefined) return loaded;
  throw new UserError(
    `${file}: the field ${other} is different each time the file is loaded, so workers and simulated clients would test ` +
      'another target: do not compute it from the time, random numbers or files that change, and use a setting or an environment variable',
  );
}

const hasChanged = (evaluation: Evaluation, now: NodeJS.ProcessEnv): boolean =>
  Object.keys({ ...evaluation.after, ...now }).some(
    (name) => evaluation.after[name] !== now[name] && readsVariable(evaluation, name),
  );

/** The loads that are in progress. The first one changes `process`, and the last one restores it. */
const loading = new Set<Set<string>>();
let original: Pick<typeof process, 'env' | 'argv'> | undefined;
let watched: NodeJS.ProcessEnv | undefined;
const files = new Map<string, () => Sources>();
const assigned = new Set<string | symbol>();

function onRead(name: string): void {
  for (const names of loading) names.add(name);
}

async function watching<T>(read: Set<string>, load: () => Promise<T>): Promise<T> {
  if (loading.size === 0) {
    const { env, argv } = process;
    if (env !== watched) watched = watchedVariables(env, { onRead, files, assigned });
    process.env = watched;
    // Real clients read restored variables after the load, and maybe through `import { env } from 'node:process'`.
    const isKept = Object.keys(restoredVariables()).length > 0;
    if (isKept) syncBuiltinESMExports();
    original = { env: isKept ? watched : env, argv };
    // Workers and replays have other command lines than the command that made the run.
    process.argv = [process.execPath, 'harness'];
  }
  loading.add(read);
  try {
    return await load();
  } finally {
    loading.delete(read);
    if (loading.size === 0) Object.assign(process, original);
  }
}

/** `env.NAME`, `env['NAME']` and `const { NAME } = process.env`. */
const NAMED = /\benv(?:\??\.(\w+)|(?:\?\.)?\[["'`](\w+))|\{([^{}]*)\}\s*=\s*(?:process\.)?env\b(?![.[?])/g;

/** Any other use, such as `{ ...process.env }`, `parse(process.env)` or `process.env[name]`. */
const AS_A_WHOLE =
  /\bprocess\.env\b(?!\s*(?:\??\.\w|(?:\?\.)?\[["'`]\w+["'`]\]))|\benv\b[^{}]*\}\s*from\s*["'](?:node:)?process["']/;
const WITHOUT_REST = /\{(?:(?!\.\.\.)[^{}])*\}\s*=\s*process\.env\b/g;
const COMMENT_LINE = /^[ \t]*(?:\/\/.*|\/\*[\s\S]*?\*\/)/gm;
const LITERAL = /(?<=(["'`]))[^"'`\n]+(?=\1)/g;

interface Scanned extends Sources {
  /** The variables that the code asks for. */
  readonly read: Set<string>;
}

/** A client may read a variable only in another process, or in an operation that one run does not have. */
function scan(path: string): Scanned {
  const sources = [...importedBy(path, ANY_IMPORT).files].map((file) => readFileSync(file, 'utf8'));
  const text = sources.map((source) => source.replaceAll(COMMENT_LINE, '')).join('\n');
  const names = [...text.matchAll(NAMED)].flatMap(
    ([, name, quoted, list]) => name ?? quoted ?? list?.match(/(?<=(?:^|,)\s*)\w+/g) ?? [],
  );
  const all = AS_A_WHOLE.test(text.replaceAll(WITHOUT_REST, '')) ? [ALL_VARIABLES] : [];
  return {
    read: new Set([...names, ...all]),
    words: new Set(text.match(/\w+/g)),
    literals: new Set(text.match(LITERAL)),
  };
}

/** Their absence is compared, too. */
const MAY_BE_LEFT_OUT = ['nemeses', 'open', 'operations', 'requests', 'wrapper', 'setup', 'status', 'ready'];

function fieldsOf(definition: unknown): Variables {
  const hashes = Object.entries(Object(definition)).map(([name, value]) => [
    name,
    createHash('sha256').update(textOf(value, [])).digest('hex').slice(0, 8),
  ]);
  return { ...Object.fromEntries(MAY_BE_LEFT_OUT.map((name) => [name, ''])), ...Object.fromEntries(hashes) };
}

/** Of functions and objects of classes only the kind counts, because those of the harness differ between its bundles. */
function textOf(value: unknown, above: readonly unknown[]): string {
  if (typeof value === 'function') return 'function';
  if (typeof value !== 'object' || value === null || value instanceof RegExp) return `${typeof value} ${String(value)}`;
  const isPlain = Array.isArray(value) || [Object.prototype, null].includes(Object.getPrototypeOf(value));
  if (!isPlain || above.includes(value)) return 'object';
  const properties = Object.entries(Object.getOwnPropertyDescriptors(value));
  return `{${properties.map(([name, { value: inner }]) => `${name}: ${textOf(inner, [...above, value])}`)}}`;
}

/**
 * Reads Compose files as Compose does: with `.env`, override files, `include`, `extends` and profiles. It gives the
 * fields of each service, and does not know what a target makes of them.
 */
import { readdirSync } from 'node:fs';
import { basename, delimiter, dirname, join, relative, resolve } from 'node:path';
import { readInputText } from '../../../histories/runs/input-file.ts';
import { UserError } from '../../core/errors.ts';
import { didYouMean } from '../../core/input.ts';
import { isFile } from '../../environments/executables.ts';
import {
  type Entries,
  type Entry,
  entriesOf,
  entryOf,
  isEntries,
  isList,
  itemsOf,
  type Note,
  refusal,
} from './entry.ts';
import { type Variable, Variables } from './variables.ts';

/** In the order in which Compose prefers them. */
const NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml'];
const MAX_BYTES = 2 ** 20;
const MAX_FILES = 100;
const MAX_SERVICES = 200;

/** The files in the variable COMPOSE_FILE, or else the Compose file of the folder and its override file. */
export async function composeFilesIn(folder: string, env: ProjectOptions['env']): Promise<readonly string[]> {
  const variables = new Variables(env, () => {});
  const path = join(folder, '.env');
  const text = isFile(path) ? await readInputText({ file: '.env', path, kind: 'env file', maxBytes: MAX_BYTES }) : '';
  // A project without Compose may have an `.env` in another syntax.
  const found = text.includes('COMPOSE_FILE') ? variables.envFile('.env', text) : undefined;
  const setting = (name: string) => env[name] ?? found?.get(name)?.value;
  const named = setting('COMPOSE_FILE');
  if (named) return named.split(setting('COMPOSE_PATH_SEPARATOR') || delimiter);
  const first = (names: readonly string[]) => names.filter((name) => isFile(join(folder, name))).slice(0, 1);
  const main = first(NAMES);
  return main.length === 0 ? [] : [...main, ...first(NAMES.map((name) => name.replace('.', '.override.')))];
}

/** The files that a user is meant to copy to `.env`. */
export const envExamplesIn = (folder: string): readonly string[] =>
  readdirSync(folder)
    .filter((name) =>
      /^\.?(?:env[._-](?:.*[._-])?(?:example|sample|template|dist)|(?:example|sample)\.env$)/.test(name),
    )
    .sort();

/** What all parts of the translation need. */
export interface Reader {
  readonly variables: Variables;
  readonly note: Note;
  /** Returns the path for messages, and the text. */
  read(path: string, kind: string, maxBytes?: number): Promise<readonly [file: string, text: string]>;
}

export interface Project extends Reader {
  readonly name: string;
  readonly root: Entry;
  /** Those of the chosen profiles. */
  readonly services: Entries;
  /** The names of the others. */
  readonly inactive: readonly string[];
  readonly dotEnv: ReadonlyMap<string, Variable>;
}

export interface ProjectOptions {
  readonly cwd: string;
  readonly env: { readonly [name: string]: string | undefined };
  readonly files: readonly string[];
  readonly profiles: readonly string[];
}

export async function readProject({ files, profiles, cwd, env }: ProjectOptions, note: Note): Promise<Project> {
  const paths = files.map((file) => resolve(cwd, file));
  const folder = dirname(paths[0] ?? cwd);
  const variables = new Variables(env, note);
  const read: Reader['read'] = async (path, kind, maxBytes = MAX_BYTES) => {
    const file = relative(cwd, path) || '.';
    return [file, await readInputText({ file, path, kind, maxBytes })];
  };
  const loader = new Loader({ variables, note, read });
  // Compose prefers the file of the working directory if COMPOSE_FILE stands there.
  const here = folder !== cwd && isFile(join(cwd, '.env')) ? (await read(join(cwd, '.env'), 'env file'))[1] : '';
  if (/^\s*(?:export\s+)?COMPOSE_FILE\b/m.test(here)) variables.addDefaults(await loader.envFiles([join(cwd, '.env')]));
  const dotEnv = await loader.envFiles([join(folder, '.env')].filter(isFile));
  variables.addDefaults(dotEnv);
  const root = await loader.merged(paths, folder);
  const fields = entriesOf(root, 'the Compose file');
  const all = entriesOf(fields.get('services'), 'services');
  if (all.size === 0) throw refusal(root, 'there are no services: name a Compose file that has the field services');
  for (const [name, entry] of fields) {
    if (/^(?:services|name|version|include|x-.*)$/.test(name)) continue;
    note(entry, `${name}: a target has no such field`);
  }
  const chosen = profiles.length > 0 ? profiles : (variables.get('COMPOSE_PROFILES', root.place)?.split(',') ?? []);
  const profilesOf = (service: Entry) =>
    itemsOf(entriesOf(service, 'services').get('profiles')).map((one) => variables.text(one, 'profiles'));
  const known = [...new Set([...all.values()].flatMap(profilesOf))];
  for (const unknown of profiles.filter((one) => one !== '*' && !known.includes(one))) {
    throw new UserError(
      `${files[0]} has no profile ${unknown}${didYouMean(unknown, known)}; available: ${known.join(', ') || 'none'}`,
    );
  }
  const services = new Map(all);
  for (const [name, service] of all) {
    const own = profilesOf(service);
    if (own.length === 0 || chosen.some((one) => one.trim() === '*' || own.includes(one.trim()))) continue;
    note(service, `${name}: left out; harness init --profile ${own[0]} takes it`);
    services.delete(name);
  }
  const named = fields.get('name');
  const name =
    variables.get('COMPOSE_PROJECT_NAME', root.place) ||
    (named?.value && variables.text(named, 'name')) ||
    basename(folder);
  const inactive = [...all.keys()].filter((one) => !services.has(one));
  return { variables, note, read, name, root, services, inactive, dotEnv };
}

class Loader {
  readonly #reader: Reader;
  readonly #parsed = new Map<string, Entry>();
  #includes = 0;

  constructor(reader: Reader) {
    this.#reader = reader;
  }

  async envFiles(paths: readonly string[]): Promise<ReadonlyMap<string, Variable>> {
    const { variables, read } = this.#reader;
    const all: (readonly [string, Variable])[] = [];
    for (const path of paths) all.push(...variables.envFile(...(await read(path, 'env file'))));
    return new Map(all);
  }

  /** Relative paths in all of these files begin at `folder`. */
  async merged(paths: readonly string[], folder: string): Promise<Entry> {
    let result: Entry | undefined;
    for (const path of paths) result = merged(result, await this.#whole(path, folder), '');
    if (result === undefined) throw new Error('no Compose file was given');
    return result;
  }

  async #file(path: string, folder: string): Promise<Entry> {
    const entry = this.#parsed.get(path) ?? entryOf(...(await this.#reader.read(path, 'Compose file')), folder);
    this.#parsed.set(path, entry);
    if (entry.value === null || isEntries(entry.value)) return entry;
    throw refusal(entry, 'this is no Compose file: name one that has the field services');
  }

  async #whole(path: string, folder: string): Promise<Entry> {
    const root = await this.#file(path, folder);
    const fields = new Map(entriesOf(root, 'the Compose file'));
    const services = new Map<string, Entry>();
    for (const include of itemsOf(fields.get('include'))) {
      if (++this.#includes > MAX_FILES)
        throw refusal(include, 'include: the files include each other, or are too many: remove one');
      for (const [name, service] of await this.#included(include)) services.set(name, service);
    }
    const own = entriesOf(fields.get('services'), 'services');
    if (own.size > MAX_SERVICES)
      throw refusal(root, `there are more than ${MAX_SERVICES} services: name a smaller file`);
    for (const [name, service] of own) services.set(name, await this.#extended(name, service, root, []));
    fields.set('services', { ...(fields.get('services') ?? root), value: services });
    return { ...root, value: fields };
  }

  async #included(include: Entry): Promise<Entries> {
    const long = isEntries(include.value) ? include.value : new Map([['path', include]]);
    for (const [name, entry] of long)
      if (name !== 'path' && name !== 'env_file') this.#reader.note(entry, `include.${name}: not read`);
    const paths = itemsOf(long.get('path')).map((one) => existingFile(one, 'include', this.#reader));
    if (paths[0] === undefined) throw refusal(include, 'include: add the path of a Compose file');
    const named = itemsOf(long.get('env_file')).map((one) => existingFile(one, 'include.env_file', this.#reader));
    const own = await this.envFiles(named.length > 0 ? named : [join(dirname(paths[0]), '.env')].filter(isFile));
    this.#reader.variables.addIncluded(dirname(paths[0]), own, include.folder);
    return entriesOf(entriesOf(await this.merged(paths, dirname(paths[0])), 'include').get('services'), 'services');
  }

  async #extended(name: string, service: Entry, root: Entry, above: readonly Entry[]): Promise<Entry> {
    if (service.tag === '!reset') return service;
    const fields = new Map([...entriesOf(service, name)].map(([field, entry]) => [field, normalized(field, entry)]));
    const link = fields.get('extends');
    fields.delete('extends');
    if (link === undefined) return { ...service, value: fields };
    if (above.includes(service)) throw refusal(link, `${name}.extends: the services extend each other: remove one`);
    const [file, named = link] = ['file', 'service'].map((field) => entriesOf(link, `${name}.extends`).get(field));
    const path = file && existingFile(file, `${name}.extends`, this.#reader);
    const other = path === undefined ? root : await this.#file(path, dirname(path));
    const baseName = this.#reader.variables.text(named, `${name}.extends.service`);
    const base = entriesOf(entriesOf(other, 'extends').get('services'), 'services').get(baseName);
    if (base === undefined) throw refusal(link, `${name}.extends: there is no service ${baseName}: correct the name`);
    const inherited = await this.#extended(baseName, base, other, [...above, service]);
    return { ...merged(inherited, { ...service, value: fields }, ''), place: service.place };
  }
}

export function existingFile(entry: Entry, what: string, { variables }: Reader): string {
  const written = variables.text(entry, what);
  const path = resolve(entry.folder, written);
  if (isFile(path)) return path;
  throw refusal(entry, `${what}: ${written} is no file: create it, or correct the path`);
}

/** Gives fields with a short and a long form the long one, so that both can be merged. */
function normalized(field: string, entry: Entry): Entry {
  const { value } = entry;
  const withFields = (fields: Iterable<readonly [string, Entry]>): Entry => ({ ...entry, value: new Map(fields) });
  if (entry.tag === '!reset') return entry;
  if (typeof value === 'string' && field === 'env_file') return { ...entry, value: [entry] };
  if (typeof value === 'string' && field === 'build') return withFields([['context', entry]]);
  if (typeof value === 'string' && field === 'extends') return withFields([['service', entry]]);
  if (isEntries(value) && field === 'build')
    return withFields([...value].map(([name, one]) => [name, normalized(name, one)]));
  if (!isList(value) || !['environment', 'args', 'depends_on', 'networks', 'labels'].includes(field)) return entry;
  return withFields(
    value.map((item) => {
      if (typeof item.value !== 'string')
        throw refusal(item, `${field}: expected text in this list: remove the dash, or the colon`);
      const [name = '', text = null] = item.value.split(/=(.*)/s);
      return [name, { ...item, value: text }];
    }),
  );
}

/** Lists that a later file replaces. It appends to all others. */
const REPLACED = ['command', 'entrypoint', 'test'];

function merged(base: Entry | undefined, over: Entry, field: string): Entry {
  const earlier = over.tag === '!override' ? undefined : base;
  if (isList(over.value) && isList(earlier?.value) && !REPLACED.includes(field)) {
    return { ...earlier, value: [...earlier.value, ...over.value] };
  }
  if (over.value === null && earlier !== undefined && isEntries(earlier.value)) return earlier;
  if (!isEntries(over.value) || field.startsWith('x-')) return over;
  const fields = new Map(isEntries(earlier?.value) ? earlier.value : []);
  for (const [name, entry] of over.value) {
    if (entry.tag === '!reset') fields.delete(name);
    else fields.set(name, merged(fields.get(name), entry, name));
  }
  return { ...(earlier ?? over), value: fields };
}

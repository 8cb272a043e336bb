/** One service of a Compose file, with its Dockerfile and env files read, and the forms of each field unified. */
import { posix, resolve } from 'node:path';
import type { RestartRule } from '../../../targets/target.ts';
import { isFile } from '../../environments/executables.ts';
import { type Stage, stageOf, type Words } from './dockerfile.ts';
import { type Entry, entriesOf, Fields, isEntries, isList, itemsOf, refusal } from './entry.ts';
import type { Reader } from './project.ts';
import type { Variable } from './variables.ts';

export interface Port {
  readonly place: string;
  readonly port: number;
  readonly published?: string | undefined;
}

export interface Mount {
  readonly place: string;
  /** A path on this machine. Undefined for a volume. */
  readonly from: string | undefined;
  readonly to: string;
}

export interface Container {
  readonly name: string;
  readonly place: string;
  /** For the fields that only some services need, and for the list of the rest. */
  readonly fields: Fields;
  /** The names by which others reach it. */
  readonly hosts: readonly string[];
  readonly image: string | undefined;
  readonly build: { readonly context: string; readonly stage: Stage | undefined } | undefined;
  readonly entrypoint: Words | undefined;
  readonly command: Words | undefined;
  readonly environment: ReadonlyMap<string, Variable>;
  /** Those of the `.env` in its folder, which its program may read itself. */
  readonly ownVariables: ReadonlyMap<string, Variable>;
  /** Where a proxy sends requests. A container may also tell a proxy its own port. */
  readonly upstreams: readonly (readonly [host: string, port: number])[];
  readonly ports: readonly Port[];
  readonly mounts: readonly Mount[];
  readonly replicas: number;
  readonly restart: RestartRule;
  readonly dependencies: readonly Dependency[];
}

export interface Dependency {
  readonly place: string;
  readonly name: string;
  readonly mustComplete: boolean;
  readonly isRequired: boolean;
}

/** What it has from this machine: copies of its Dockerfile, and then its mounts, which hide them. */
export const filesOf = ({ build, mounts }: Container): readonly Mount[] => [
  ...(build?.stage?.copies ?? []).map((copy) => ({ ...copy, from: resolve(build?.context ?? '', copy.from) })),
  ...mounts,
];

export const imageNameOf = ({ build, image = '' }: Container): string =>
  (build?.stage?.base ?? image).replace(/@.*/, '').replace(/:[^/]*$/, '');

/** For a service that the Compose file lacks. */
export const plainContainer = (name: string, place: string): Container => ({
  name,
  place,
  fields: new Fields(undefined, name),
  hosts: [],
  image: undefined,
  build: undefined,
  entrypoint: undefined,
  command: undefined,
  environment: new Map(),
  ownVariables: new Map(),
  upstreams: [],
  ports: [],
  mounts: [],
  replicas: 1,
  restart: 'no',
  dependencies: [],
});

export async function containerOf(name: string, entry: Entry, reader: Reader): Promise<Container> {
  const fields = new Fields(entry, name);
  const text = (field: string) => textIn(fields, field, reader);
  const [image, build] = [text('image'), await buildOf(fields, reader)];
  if (!image && build === undefined) throw refusal(entry, `${name} has neither image nor build: add one`);
  fields.take('profiles');
  const networks = entriesOf(entriesOf(entry, name).get('networks'), `${name}.networks`);
  const aliases = [...networks.values()].flatMap((one) => itemsOf(entriesOf(one, `${name}.networks`).get('aliases')));
  const hosts = [
    name,
    text('container_name'),
    text('hostname'),
    ...aliases.map((one) => reader.variables.text(one, 'aliases')),
  ];
  const environment = await environmentOf(fields, reader);
  const labels = [...entriesOf(entriesOf(entry, name).get('labels'), `${name}.labels`)];
  const told = labels
    .filter(([label, { value }]) => /^traefik\.(?:.*\.server\.)?port$/i.test(label) && value !== null)
    .map(([, label]) => reader.variables.text(label, `${name}.labels`));
  return {
    name,
    place: entry.place,
    fields,
    hosts: hosts.flatMap((host) => host || []),
    image: image || undefined,
    build,
    entrypoint: wordsIn(fields.take('entrypoint'), `${name}.entrypoint`, reader),
    command: wordsIn(fields.take('command'), `${name}.command`, reader),
    environment,
    ownVariables: new Map(),
    upstreams: [...told, environment.get('VIRTUAL_PORT')?.value].flatMap((port) =>
      port ? [[name, Number(port)] as const] : [],
    ),
    ports: ['ports', 'expose'].flatMap((field) =>
      itemsOf(fields.take(field)).flatMap((one) => portsIn(one, `${name}.${field}`, reader)),
    ),
    mounts: [
      ...new Map(
        itemsOf(fields.take('volumes'))
          .map((one) => mountOf(one, `${name}.volumes`, reader))
          .map((one) => [one.to, one]),
      ).values(),
    ],
    replicas: replicasOf(fields, reader),
    restart: restartOf(fields, reader),
    dependencies: dependenciesOf(fields, reader),
  };
}

export function textIn(fields: Fields, field: string, { variables }: Reader): string | undefined {
  const entry = fields.take(field);
  return entry && variables.text(entry, `${fields.path}.${field}`);
}

/** Compose splits a command at spaces outside of quotes, and gives it to no shell. */
export function wordsIn(entry: Entry | undefined, what: string, { variables }: Reader): Words | undefined {
  if (entry === undefined) return undefined;
  const { place, value } = entry;
  if (isList(value)) return { place, words: value.map((word) => variables.text(word, what)) };
  const words = variables.text(entry, what).match(/(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|\S)+/gs) ?? [];
  const unquoted = (word: string): string =>
    word.replaceAll(
      /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)|['"]/gs,
      (_, single?: string, double?: string, escaped?: string) => {
        const inside = single ?? double?.replaceAll(/\\(["\\$])/g, '$1') ?? escaped;
        if (inside === undefined)
          throw refusal(entry, `${what}: a quote is not closed: close it, or write a list of words`);
        return inside;
      },
    );
  return { place, words: words.map(unquoted) };
}

async function buildOf(service: Fields, reader: Reader): Promise<Container['build']> {
  const entry = service.take('build');
  if (entry === undefined) return undefined;
  const fields = service.inner('build');
  const context = resolve((fields.take('context') ?? entry).folder, textIn(fields, 'context', reader) ?? '.');
  const args = new Map([...variablesIn(fields, 'args', reader)].map(([name, { value }]) => [name, value]));
  const build = { target: textIn(fields, 'target', reader) || undefined, args };
  const inline = textIn(fields, 'dockerfile_inline', reader);
  if (inline !== undefined) return { context, stage: stageOf(`${entry.place}: dockerfile_inline`, inline, build) };
  const path = resolve(context, textIn(fields, 'dockerfile', reader) ?? 'Dockerfile');
  if (isFile(path)) return { context, stage: stageOf(...(await reader.read(path, 'Dockerfile')), build) };
  reader.note(entry, `${fields.path}: its Dockerfile was not found`);
  return { context, stage: undefined };
}

async function environmentOf(fields: Fields, reader: Reader): Promise<Container['environment']> {
  const all: (readonly [string, Variable])[] = [];
  const what = `${fields.path}.env_file`;
  for (const item of itemsOf(fields.take('env_file'))) {
    const long = new Fields(isEntries(item.value) ? item : { ...item, value: new Map([['path', item]]) }, what);
    const written = textIn(long, 'path', reader) ?? '';
    const path = resolve(item.folder, written);
    const isRaw = textIn(long, 'format', reader) === 'raw';
    const kind = textIn(long, 'required', reader) === 'false' ? undefined : 'missing';
    if (isFile(path)) all.push(...reader.variables.envFile(...(await reader.read(path, 'env file')), isRaw));
    else reader.note(item, `${what}: ${written} was not found, so its variables are missing`, kind);
  }
  return new Map([...all, ...variablesIn(fields, 'environment', reader)]);
}

/** A variable without a value has that of the shell. */
function* variablesIn(
  fields: Fields,
  field: string,
  { variables, note }: Reader,
): Generator<readonly [string, Variable]> {
  const what = `${fields.path}.${field}`;
  for (const [name, entry] of entriesOf(fields.take(field), what)) {
    const { place } = entry;
    const value =
      entry.value === null ? variables.get(name, place, entry.folder) : variables.text(entry, `${what}.${name}`);
    if (value === undefined) note(entry, `${what}.${name}: left out, because the variable is not set`);
    else yield [name, { place, value }];
  }
}

function portsIn(entry: Entry, what: string, reader: Reader): readonly Port[] {
  const long = isEntries(entry.value) ? new Fields(entry, what) : undefined;
  const [mapping = '', protocol = 'tcp'] = long
    ? [
        `${textIn(long, 'published', reader) ?? ''}:${textIn(long, 'target', reader) ?? ''}`,
        textIn(long, 'protocol', reader),
      ]
    : reader.variables.text(entry, what).trim().split('/');
  const [target = '', published] = mapping.split(':').reverse();
  const [, first, last] = /^(\d+)(?:-(\d+))?$/.exec(target) ?? [];
  const port = Number(first);
  if (target === '' && long === undefined) reader.note(entry, `${what}: left out, because the port is empty`);
  else if (!(port >= 1 && port <= 65_535))
    throw refusal(entry, `${what}: expected a port from 1 to 65535: write it as "8080:80"`);
  else if (protocol.toLowerCase() !== 'tcp')
    reader.note(entry, `${what}: ${port} is left out, because it is no TCP port`);
  else {
    if (last !== undefined) reader.note(entry, `${what}: only the first port of ${target} is taken`);
    return [{ place: entry.place, port, published: published?.split('-')[0] }];
  }
  return [];
}

function mountOf(entry: Entry, what: string, reader: Reader): Mount {
  const { place, folder } = entry;
  const long = isEntries(entry.value) ? new Fields(entry, what) : undefined;
  const [first = '', second] = long
    ? [textIn(long, 'source', reader), textIn(long, 'target', reader) ?? '']
    : reader.variables.text(entry, what).split(/(?<!^[A-Z]):/);
  const isBound = long ? textIn(long, 'type', reader) === 'bind' : second !== undefined && /^[./]/.test(first);
  return { place, from: isBound ? resolve(folder, first) : undefined, to: posix.resolve('/', second ?? first) };
}

function replicasOf(fields: Fields, reader: Reader): number {
  const [scale, replicas] = [fields.take('scale'), fields.inner('deploy').take('replicas')];
  const entry = replicas ?? scale;
  if (entry === undefined) return 1;
  const what = `${fields.path}.${replicas ? 'deploy.replicas' : 'scale'}`;
  const text = reader.variables.text(entry, what).trim();
  if (/^\d+$/.test(text)) return Number(text);
  throw refusal(entry, `${what}: expected a whole number, such as 2`);
}

const RESTARTS: ReadonlyMap<string, RestartRule> = new Map([
  ...['no', 'none', 'false', ''].map((name) => [name, 'no'] as const),
  ...['always', 'unless-stopped', 'any'].map((name) => [name, 'always'] as const),
  ['on-failure', 'on-failure'],
]);

function restartOf(fields: Fields, reader: Reader): RestartRule {
  const [short, condition] = [fields.take('restart'), fields.inner('deploy').inner('restart_policy').take('condition')];
  const entry = condition ?? short;
  if (entry === undefined) return 'no';
  const what = `${fields.path}.restart`;
  const [name = '', limit] = reader.variables.text(entry, what).split(':');
  if (limit !== undefined) reader.note(entry, `${what}: the number of restarts is not limited`);
  const rule = RESTARTS.get(name);
  if (rule === undefined) throw refusal(entry, `${what}: expected no, always, on-failure or unless-stopped`);
  return rule;
}

function dependenciesOf(service: Fields, reader: Reader): readonly Dependency[] {
  const what = `${service.path}.depends_on`;
  const linked = itemsOf(service.take('links')).map((entry) => {
    const [name = '', alias = name] = reader.variables.text(entry, `${service.path}.links`).split(':');
    if (alias !== name)
      reader.note(entry, `${service.path}.links: the alias ${alias} is unknown; use {{${name}.host}}`);
    return { place: entry.place, name, mustComplete: false, isRequired: true };
  });
  const named = [...entriesOf(service.take('depends_on'), what)].map(([name, entry]) => {
    const fields = service.inner('depends_on').inner(name);
    const condition = textIn(fields, 'condition', reader) ?? 'service_started';
    if (!/^service_(?:started|healthy|completed_successfully)$/.test(condition)) {
      throw refusal(
        entry,
        `${what}.${name}: expected service_started, service_healthy or service_completed_successfully`,
      );
    }
    const isRequired = textIn(fields, 'required', reader) !== 'false';
    return { place: entry.place, name, mustComplete: condition === 'service_completed_successfully', isRequired };
  });
  return [...linked, ...named];
}

/**
 * Turns the services of a Compose project into those of a target: decides which ones belong to the test, names them, and
 * connects them. Everything that it leaves out or changes becomes a note. It writes no file.
 */
import { join, relative } from 'node:path';
import type { AnyDefinition, DatabaseService, OwnService } from '../../../targets/definition.ts';
import { UserError } from '../../core/errors.ts';
import { didYouMean } from '../../core/input.ts';
import { secretsIn } from '../../core/secret-variables.ts';
import { isFile } from '../../environments/executables.ts';
import { contactsIn } from '../../placeholders/named-services.ts';
import { firstProblem } from '../fields/checks.ts';
import { checkShape } from '../fields/schema.ts';
import { namedServiceProblems } from '../fields/service-checks.ts';
import { Addresses, type Peer } from './addresses.ts';
import { builtInOf, catchesMail, databaseIn } from './built-in.ts';
import { sourceOf } from './command.ts';
import { type Container, containerOf, imageNameOf, plainContainer } from './container.ts';
import { type Note, refusal } from './entry.ts';
import { hostedDatabases } from './hosted.ts';
import { addMigration, tablesOf, withoutSqlTools } from './migrations.ts';
import { MIGRATES, type Own, ownServiceOf, type Translated } from './own-service.ts';
import { healthOf, portsOf, WORKER } from './ports.ts';
import { envExamplesIn, type Project, type ProjectOptions, readProject } from './project.ts';
import { isProxy, servesPages, upstreamsOf } from './proxies.ts';

export interface Translation {
  readonly name: string;
  readonly services: { readonly [name: string]: DatabaseService | OwnService };
  readonly outside: AnyDefinition['outside'];
  readonly contacts: readonly string[] | undefined;
  /** The services that clients contact. */
  readonly servers: readonly string[];
  readonly notes: readonly { readonly place: string; readonly text: string; readonly isMissing: boolean }[];
}

/** `folder` is that of the target file. */
export async function translate(options: ProjectOptions, folder: string): Promise<Translation> {
  const notes = new Map<string, Translation['notes'][number]>();
  const note: Note = ({ place }, text, kind) =>
    notes.set(`${place}: ${text}`, { place, text, isMissing: kind === 'missing' });
  const project = await readProject(options, note);
  const written = await containersOf(project);
  const containers = [...hostedDatabases(written, project), ...written];
  const taken = new Set<string>();
  const services = new Map<string, DatabaseService | OwnService>();
  const peers = new Map<Container, Peer>();
  const located = (path: string): string => relative(folder, path) || '.';
  for (const container of containers) {
    const use = databaseIn(container);
    if (catchesMail(container)) peers.set(container, mailPeer(container, nameOf(container, taken, note), note));
    if (use === undefined) continue;
    const name = nameOf(container, taken, note);
    const published = container.ports.flatMap((port) => port.published || []);
    const { service, logins } = await builtInOf(container, use, project);
    const ports = [use === 'postgres' ? 5432 : 6379];
    peers.set(container, { name, hosts: container.hosts, use, ports, published, logins });
    const [schema, ...more] = [service.schema ?? []].flat().map(located);
    services.set(name, { ...service, ...(schema && { schema: more.length > 0 ? [schema, ...more] : schema }) });
    container.fields.noteRest(note);
  }
  const tables = tablesOf([...peers.values()], services, located);
  const others = containers.filter((container) => !peers.has(container));
  const kept = ownServices(tables ? withoutSqlTools(others, tables, note) : others, { project, peers, taken });
  if (tables?.files().length === 0) addMigration(kept, tables, note);
  for (const [name, { workingDirectory, dependsOn = [], ...service }] of connected(kept, taken)) {
    const directory = workingDirectory === undefined ? '.' : located(workingDirectory);
    services.set(name, {
      ...service,
      ...(directory !== '.' && { workingDirectory: directory }),
      ...(dependsOn.length > 0 && { dependsOn }),
    });
  }
  for (const [container, peer] of peers) {
    const service = services.get(peer.name);
    if (service?.use === undefined) continue;
    const { use, ...rest } = service;
    services.set(peer.name, { use, ...peer.logins?.fieldsFor([...services.keys()]), ...rest });
    if ([...kept.keys()].some(({ addresses }) => addresses.reached.has(peer))) continue;
    note(container, `${container.name}: no variable or command names it; give your services {{${peer.name}.url}}`);
  }
  const name = targetName(project.name);
  const sinks = [...peers.values()].flatMap((peer) => (peer.isMail ? [[peer.name, 'mail'] as const] : []));
  const outside = sinks.length === 0 ? undefined : Object.fromEntries(sinks);
  const definition = { name, services: Object.fromEntries(services), outside };
  const servers = serversOf([...kept.keys()], definition);
  const usual = contactsIn(definition);
  const contacts = String(contactsIn({ ...definition, contacts: servers })) === String(usual) ? undefined : servers;
  refuseProblems({ ...definition, contacts }, peers, project);
  noteVariables(definition, project);
  const sorted = [...notes.values()].sort((a, b) => a.place.localeCompare(b.place, 'en', { numeric: true }));
  return { ...definition, contacts, servers, notes: sorted };
}

const SMTP_PORTS = [25, 465, 587, 1025, 2500, 2525, 3025];

function mailPeer(container: Container, name: string, note: Note): Peer {
  note(container, `${container.name}: the sink for mail stands in for it; rules read its mails as {{mail}}`);
  const published = container.ports.flatMap(({ port, published }) => (SMTP_PORTS.includes(port) && published) || []);
  return { name, hosts: container.hosts, use: undefined, ports: [25], published, isMail: true };
}

/** The services by name, each after the steps of its start script, and with its dependencies. */
function* connected(kept: ReadonlyMap<Own, Translated>, taken: Set<string>): Generator<readonly [string, OwnService]> {
  for (const [{ container, peer }, { service, before }] of kept) {
    const names = container.dependencies.flatMap(
      (other) => [...kept.keys()].find((one) => one.container.name === other.name)?.peer.name ?? [],
    );
    let dependsOn = [...new Set(names)];
    for (const step of before) {
      const words = String(step.command);
      const label = /seed/i.test(words) ? 'seed' : MIGRATES.test(words) ? 'migrate' : 'prepare';
      const name = nameOf({ ...container, name: `${peer.name}-${label}` }, taken, () => {});
      yield [name, { ...step, dependsOn }];
      dependsOn = [name];
    }
    yield [peer.name, { ...service, dependsOn }];
  }
}

/** The variables that the user still has to give. */
function noteVariables(definition: AnyDefinition, { variables, root, dotEnv, note }: Project): void {
  for (const secret of new Set(secretsIn(definition))) {
    const place = variables.secrets.get(`{{${secret}}}`) ?? root.place;
    const text = `the value of ${secret.replace('secret.', '')} is not copied: set this variable in the shell that runs the test`;
    note({ place }, text, 'missing');
  }
  const examples = variables.hasUnset && dotEnv.size === 0 ? envExamplesIn(root.folder) : [];
  if (examples.length === 0) return;
  note(
    root,
    `there is no .env: copy ${examples.join(' or ')} to it, remove the target file, and run init again`,
    'missing',
  );
}

/** Adds what only its files say: the upstreams of a proxy, and the variables that a program reads itself. */
async function withFiles(container: Container, project: Project): Promise<Container> {
  if (isProxy(container)) return { ...container, upstreams: await upstreamsOf(container, project) };
  const { folder } = databaseIn(container) ? {} : sourceOf(container, { ...project, note() {} });
  if (folder === undefined || !isFile(join(folder, '.env'))) return container;
  try {
    const ownVariables = project.variables.envFile(...(await project.read(join(folder, '.env'), 'env file')));
    return { ...container, ownVariables };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    project.note(container, `${container.name}: the hosts in its own .env stay as they are (${error.message})`);
    return container;
  }
}

async function containersOf(project: Project): Promise<readonly Container[]> {
  const all: Container[] = [];
  for (const [name, entry] of project.services) all.push(await containerOf(name, entry, project));
  const names = all.map(({ name }) => name);
  for (const { name, dependencies } of all) {
    for (const other of dependencies.filter((one) => !names.includes(one.name))) {
      if (other.isRequired && !project.inactive.includes(other.name)) {
        throw refusal(
          other,
          `${name} depends on ${other.name}, which is no service${didYouMean(other.name, names)}: correct the name`,
        );
      }
      project.note(other, `${name} does not wait for ${other.name}, which is left out`);
    }
  }
  // A worker or a migration often runs the image that another service builds.
  const builderOf = ({ image }: Container) =>
    all.find((other) => other.build !== undefined && (other.image ?? `${project.name}-${other.name}`) === image);
  const running: Container[] = [];
  for (const container of all) {
    const build = container.build ?? builderOf(container)?.build;
    if (container.replicas > 0) running.push(await withFiles({ ...container, build }, project));
    else project.note(container, `${container.name}: left out, because it has no replicas`);
  }
  return running;
}

interface Naming {
  readonly project: Project;
  /** Has the built-in services, and gets the others. */
  readonly peers: Map<Container, Peer>;
  readonly taken: Set<string>;
}

/** A guess for a service whose port is written nowhere. It gets the variable PORT. */
const USUAL_PORT = 3000;

function ownServices(given: readonly Container[], { project, peers, taken }: Naming): Map<Own, Translated> {
  // What is noted about a service counts only if the service stays.
  const pending = new Map<Container, Parameters<Note>[]>();
  const readerOf = (container: Container): Project => {
    const notes = pending.getOrInsert(container, []);
    return { ...project, note: (...note) => notes.push(note) };
  };
  const listenerOf = (container: Container) => ({
    container,
    health: healthOf(container, readerOf(container)),
    source: sourceOf(container, readerOf(container)),
    isOnce: given.some(({ dependencies }) =>
      dependencies.some(({ name, mustComplete }) => mustComplete && name === container.name),
    ),
  });
  const listeners = given.map(listenerOf);
  const ports = new Map(listeners.map((own) => [own, portsOf(own, listeners, readerOf(own.container))]));
  const databases = [...peers.keys()].map(({ name }) => name);
  const isProgram = ({ source, container }: (typeof listeners)[number]) =>
    source.folder !== undefined && !isProxy(container) && !servesPages(container, source.folder, databases);
  const hasCode = listeners.some(isProgram);
  if (!listeners.some((own) => (isProgram(own) || (!hasCode && !isTool(own.container))) && ports.get(own)?.length)) {
    const guessed =
      listeners.find((own) => isProgram(own) && !own.isOnce && !WORKER.test(own.container.name)) ??
      listenerOf(
        projectContainer(
          project,
          [...peers.values()].filter(({ use }) => use),
        ),
      );
    if (!listeners.includes(guessed)) listeners.push(guessed);
    ports.set(guessed, [Number(guessed.container.environment.get('PORT')?.value) || USUAL_PORT]);
    project.note(
      guessed.container,
      `${guessed.container.name}: its port is written nowhere; it has to listen on the variable PORT`,
    );
  }
  const named = listeners.map((own) => {
    const { container } = own;
    const peer = {
      name: nameOf(container, taken, readerOf(container).note),
      hosts: container.hosts,
      use: undefined,
      ports: ports.get(own) ?? [],
      published: [],
    };
    peers.set(container, peer);
    return { ...own, peer };
  });
  const all = named.map((own) => ({
    ...own,
    addresses: new Addresses(own.peer, [...peers.values()], readerOf(own.container)),
  }));
  // Programs come first, because the first database for which a service asks may become that of the URL.
  const inOrder = [...all.filter(isProgram), ...all.filter((own) => !isProgram(own))];
  const translated = new Map(inOrder.map((own) => [own, ownServiceOf(own, readerOf(own.container))]));
  const services = new Map([...translated].sort(([a], [b]) => all.indexOf(a) - all.indexOf(b)));
  const kept = new Set(all.filter(all.some(isProgram) ? isProgram : ({ container }) => !isTool(container)));
  for (const { container, addresses } of kept) {
    const isNeeded = (other: Own) =>
      addresses.reached.has(other.peer) || container.dependencies.some(({ name }) => name === other.container.name);
    for (const other of all.filter(isNeeded)) kept.add(other);
  }
  for (const own of all) {
    const { container } = own;
    if (kept.has(own)) {
      for (const note of pending.get(container) ?? []) project.note(...note);
      container.fields.noteRest(project.note);
    } else {
      project.note(
        container,
        `${container.name}: left out, because clients reach your services directly, and none of them needs it`,
      );
      services.delete(own);
    }
  }
  return services;
}

/** Images that no team tests as its own service. */
const isTool = (container: Container): boolean =>
  isProxy(container) ||
  /adminer|pgadmin|pgweb|redis-?(?:commander|insight)|minio|localstack|mysql|mariadb|mongo|rabbitmq|kafka|zookeeper|elasticsearch|prometheus|grafana|jaeger/.test(
    imageNameOf(container),
  );

/** Many Compose files have only the databases, and the program of the project runs beside them with `.env`. */
function projectContainer({ root, dotEnv, note }: Project, databases: readonly Peer[]): Container {
  const { place, folder } = root;
  if (!isFile(join(folder, 'package.json'))) {
    throw refusal(
      root,
      'no service of your own listens on a port: add one with build and ports, or run harness init --example',
    );
  }
  note(
    root,
    'no service of your own has a port, so app was added, which runs npm start; check its command and variables',
  );
  const urls = databases.map(({ use, hosts }) =>
    use === 'postgres'
      ? (['DATABASE_URL', { place, value: `postgres://${hosts[0]}` }] as const)
      : (['REDIS_URL', { place, value: `redis://${hosts[0]}` }] as const),
  );
  return {
    ...plainContainer('app', place),
    command: { place, words: ['npm', 'start'] },
    environment: new Map([...urls.reverse(), ...dotEnv]),
    mounts: [{ place, from: folder, to: '/' }],
  };
}

/** Of a frontend and its backend, the test is about the one that uses a database. */
function serversOf(own: readonly Own[], definition: Pick<AnyDefinition, 'services'>): readonly string[] {
  const usual = contactsIn(definition) ?? [];
  const listening = own.filter(({ peer }) => peer.ports.length > 0);
  const storing = listening.filter(
    ({ addresses, source }) => source.folder !== undefined && [...addresses.reached].some(({ use }) => use),
  );
  const fronts = listening.filter(({ peer }) =>
    contactsIn({ ...definition, contacts: [peer.name] })?.some((node) => usual.includes(node)),
  );
  const both = fronts.filter((one) => storing.includes(one));
  return ([both, storing, fronts].find((some) => some.length > 0) ?? listening).map(({ peer }) => peer.name);
}

const plainName = (name: string, separators: RegExp): string =>
  name
    .toLowerCase()
    .replaceAll(separators, '-')
    .replace(/^[^a-z]+/, '')
    .slice(0, 30)
    .replace(/[-_]+$/, '');

function targetName(written: string): string {
  const name = plainName(written, /[^a-z0-9]+/g) || 'my-backend';
  return firstProblem({ name })?.path[0] === 'name' ? `my-${name}` : name;
}

/** A target allows fewer names than Compose. */
function nameOf({ name: written, place }: Container, taken: Set<string>, note: Note): string {
  const plain = plainName(written, /[^a-z0-9]{2,}|[^a-z0-9_]/g) || 'service';
  const isFree = (name: string): boolean =>
    ![...taken].some(
      (other) => [other.replace(/-\d+$/, ''), other].includes(name) || other === name.replace(/-\d+$/, ''),
    ) && ![...namedServiceProblems({ name, services: { [name]: 'redis' } })].some(({ path }) => path[1] === name);
  const name = [plain, `my-${plain}`].find(isFree) ?? `my-${plain}_${taken.size}`;
  taken.add(name);
  if (name !== written) note({ place }, `${written} is called ${name}, because a target does not allow its name`);
  return name;
}

/** Such as a cycle of dependencies. No file is written that would not load. */
function refuseProblems(definition: AnyDefinition, peers: ReadonlyMap<Container, Peer>, { root }: Project): void {
  const checked = checkShape(definition);
  const problem = 'problem' in checked ? checked.problem : firstProblem(checked.definition);
  if (problem === undefined) return;
  const [container] = [...peers].find(([, { name }]) => name === problem.path[1]) ?? [];
  throw refusal(container ?? root, `${container ? `${problem.path.slice(1).join('.')}: ` : ''}${problem.text}`);
}

/** Recognizes the images of PostgreSQL, Redis and Valkey, and turns their containers into the built-in services. It also knows the images that catch mail. */
import { readdirSync } from 'node:fs';
import { basename, join, posix } from 'node:path';
import type { DatabaseService } from '../../../targets/definition.ts';
import type { DatabaseName } from '../../../targets/named-service.ts';
import { isFile } from '../../environments/executables.ts';
import { FIXED_OPTIONS } from '../databases/databases.ts';
import { obstacleIn } from '../databases/schema-parts.ts';
import { isPostgresName } from '../fields/service-checks.ts';
import { isFolder } from './command.ts';
import { type Container, filesOf, imageNameOf } from './container.ts';
import { Logins } from './logins.ts';
import type { Reader } from './project.ts';

const IMAGES: readonly (readonly [RegExp, DatabaseName])[] = [
  [/^(?:postgres|postgresql|postgis|pgvector|timescaledb(?:-ha)?)$/, 'postgres'],
  [/^(?:redis|redis-stack(?:-server)?|redismod)$/, 'redis'],
  [/^valkey$/, 'valkey'],
];

const imageOf = ({ image = '', build }: Container): string => (build ? (build.stage?.base ?? '') : image);
const programOf = (image: string): string => basename(image.replace(/@.*/, '')).replace(/:.*/, '');

/** The words that the server gets. Undefined if the container runs something else, such as `psql`. */
function serverWords({ entrypoint, command, build }: Container): readonly string[] | undefined {
  const words = [...(entrypoint?.words ?? []), ...((command ?? build?.stage?.command)?.words ?? [])];
  if (words[0] === undefined || /^-|\.conf$/.test(words[0])) return words;
  const server = /^(?:.*\/)?(?:postgres|(?:redis|valkey)(?:-stack)?-server)$/;
  if (server.test(words[0])) return words.slice(1);
  const inScript = /(?:-c|&&|exec|entrypoint\.sh)\s+(?:postgres|(?:redis|valkey)-server)(\s.*|$)/s.exec(
    words.join(' '),
  );
  return inScript === null ? undefined : (inScript[1]?.replaceAll(/["']/g, '').match(/\S+/g) ?? []);
}

export const databaseIn = (container: Container): DatabaseName | undefined =>
  serverWords(container) && IMAGES.find(([pattern]) => pattern.test(programOf(imageOf(container))))?.[1];

const MAIL_CATCHER = /mail-?(?:hog|dev|pit|catcher|crab|slurper|trap)|smtp4dev|inbucket|greenmail|papercut|fake-?smtp/i;

/** Some projects install it in an image of their own. */
export function catchesMail(container: Container): boolean {
  const { entrypoint, command } = container.build?.stage ?? {};
  const words = [...(entrypoint?.words ?? []), ...((container.command ?? command)?.words ?? [])];
  const [program = ''] = words
    .join(' ')
    .replace(/^(?:\/bin\/sh -c |npx )+/, '')
    .split(' ');
  return MAIL_CATCHER.test(imageNameOf(container)) || MAIL_CATCHER.test(basename(program));
}

/** The built-in service has its own directory and no password. Its user and its database are fields. */
const REPLACED_VARIABLES =
  /^(?:POSTGRES(?:QL)?_(?:USER(?:NAME)?|PASSWORD|DB|DATABASE|HOST_AUTH_METHOD)(?:_FILE)?|PG(?:DATA|USER|PASSWORD|DATABASE)|(?:REDIS|VALKEY)_PASSWORD|ALLOW_EMPTY_PASSWORD)$/;
const DATA = /^\/(?:var\/lib\/postgresql|data|bitnami)(?:\/|$)/;
const SCRIPTS = '/docker-entrypoint-initdb.d';

/** The paths in `schema` are absolute. */
export async function builtInOf(
  container: Container,
  use: DatabaseName,
  reader: Reader,
): Promise<{ readonly service: DatabaseService; readonly logins: Logins | undefined }> {
  const { name, fields, environment, mounts, build, replicas, restart } = container;
  const { note } = reader;
  fields.take('healthcheck');
  const image = imageOf(container);
  if (!/^(?:postgres|postgresql|redis|valkey)$/.test(programOf(image)) || build !== undefined) {
    note(container, `${name}: runs as the installed ${use}, which must have the extensions of this image`);
  }
  const unknown = [...environment].filter(([variable]) => !REPLACED_VARIABLES.test(variable));
  if (unknown[0])
    note(
      unknown[0][1],
      `${name}.environment: the built-in ${use} does not get ${unknown.map(([one]) => one).join(', ')}`,
    );
  for (const mount of mounts.filter(({ to }) => !DATA.test(to) && !(use === 'postgres' && isScript(to)))) {
    note(mount, `${name}.volumes: ${mount.to} is not mounted`);
  }
  for (const other of container.dependencies)
    note(other, `${name} does not wait for ${other.name}, because built-in services start first`);
  if (use === 'postgres' && replicas > 1) note(container, `${name}: the built-in postgres has one replica`);
  const options = optionsOf(container, use, reader);
  if (use !== 'postgres' && options.appendfsync === undefined && options.appendonly !== 'no') {
    const advice =
      options.appendonly === 'yes' ? '' : '; to lose writes in a kill as by default, add options: { appendonly: no }';
    note(container, `${name}: the built-in ${use} syncs every write${advice}`);
  }
  const texts = use === 'postgres' ? await schemaOf(container, reader) : new Map<string, string>();
  const schema = [...texts.keys()];
  const named = (pattern: RegExp): string | undefined => {
    const [variable = '', found] = [...environment].find(([one, { value }]) => pattern.test(one) && value !== '') ?? [];
    if (found === undefined || (isPostgresName(found.value) && !variable.endsWith('_FILE'))) return found?.value;
    note(found, `${name}: ${variable} is left out, because its value is no plain name; add database or user yourself`);
    return undefined;
  };
  const user = named(/^POSTGRES(?:QL)?_USER(?:NAME)?(?:_FILE)?$/);
  const database = named(/^POSTGRES(?:QL)?_(?:DB|DATABASE)(?:_FILE)?$/);
  // Images of other makers have other users and paths.
  const isUsable =
    /^(?:docker\.io\/)?(?:library\/|valkey\/|postgis\/|pgvector\/)?\w+[:@]/.test(image) && !image.endsWith(':latest');
  const service = {
    use,
    ...(isUsable && { image }),
    ...(schema.length > 0 && { schema }),
    ...(Object.keys(options).length > 0 && { options }),
    ...(use !== 'postgres' && replicas > 1 && { replicas }),
    ...(restart !== 'no' && { restart }),
  };
  return {
    service,
    logins: use === 'postgres' ? new Logins({ user, database, schema: [...texts.values()] }) : undefined,
  };
}

const isScript = (path: string): boolean => path === SCRIPTS || posix.dirname(path) === SCRIPTS;

function optionsOf(container: Container, use: DatabaseName, { note }: Reader): { readonly [name: string]: string } {
  const at = container.command ?? container;
  const groups: string[][] = [];
  for (const word of serverWords(container) ?? []) {
    if (/^-[-a-zA-Z]/.test(word) || groups.length === 0) groups.push([word]);
    else groups.at(-1)?.push(word);
  }
  const options = new Map<string, string>();
  for (const [first = '', ...rest] of groups) {
    const setting =
      use === 'postgres'
        ? [first, ...rest].join(' ').replace(/^(?:-c\s*|--)/, '')
        : `${first.replace(/^--/, '')}=${rest.join(' ')}`;
    const [, name, value = ''] = (first.startsWith('-') && /^([A-Za-z][\w.-]*)=(.*)$/s.exec(setting)) || [];
    // Others reach it through placeholders, without a password.
    if (name !== undefined && /^(?:requirepass|port|bind|protected-mode|listen_addresses)$/.test(name)) continue;
    const isForeign =
      /^(?:replicaof|slaveof|master\w+|sentinel|user|cluster-.*|tls-.*|ssl.*)$/.test(name ?? '') ||
      /^\/|\{\{|\$/.test(value);
    if (name === undefined || isForeign || FIXED_OPTIONS[use].includes(name.toLowerCase())) {
      note(at, `${container.name}.command: ${name ?? first} is left out; options has the settings of the server`);
    } else options.set(name, name === 'save' && options.has(name) ? `${options.get(name)} ${value}` : value);
  }
  return Object.fromEntries(options);
}

/** The texts by their paths. The image runs these files in the order of their names. */
async function schemaOf(container: Container, { note, read }: Reader): Promise<ReadonlyMap<string, string>> {
  const { name } = container;
  const scripts = new Map<string, { readonly place: string; readonly path: string }>();
  for (const { place, from, to } of filesOf(container).filter((mount) => isScript(mount.to))) {
    if (from !== undefined && isFile(from)) scripts.set(basename(to === SCRIPTS ? from : to), { place, path: from });
    else if (from !== undefined && isFolder(from)) {
      for (const file of readdirSync(from).filter((one) => /\.(?:sh|sql(?:\.\w+)?)$/.test(one))) {
        scripts.set(file, { place, path: join(from, file) });
      }
    } else note({ place }, `${name}: the source of ${to} was not found, so the schema is missing`, 'missing');
  }
  const files = new Map<string, string>();
  for (const [script, { place, path }] of [...scripts].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (!script.endsWith('.sql')) {
      note(
        { place },
        `${name}: ${script} does not run, because schema takes only plain SQL; add a service with once: true`,
        'missing',
      );
      continue;
    }
    const [file, text] = await read(path, 'schema file', MAX_SCHEMA_BYTES);
    files.set(path, text);
    const obstacle = obstacleIn(text);
    if (obstacle !== undefined) note({ place: `${file}:${obstacle.line}` }, obstacle.text, 'missing');
  }
  return files;
}

const MAX_SCHEMA_BYTES = 256 * 2 ** 20;

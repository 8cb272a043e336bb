/**
 * Finds what creates the tables of a project: a container that applies files of SQL, or a command that the README leaves
 * to the developer. It does so only for a target with one PostgreSQL.
 */
import { join } from 'node:path';
import type { DatabaseService, OwnService } from '../../../targets/definition.ts';
import { isFile } from '../../environments/executables.ts';
import { sqlFilesAt } from '../databases/schema-files.ts';
import type { Peer } from './addresses.ts';
import { isFolder, scriptNameIn, scriptsIn } from './command.ts';
import { type Container, filesOf, imageNameOf } from './container.ts';
import type { Note } from './entry.ts';
import { MIGRATES, type Own, stepBefore, type Translated } from './own-service.ts';

/** The field `schema` of the database. */
interface Tables {
  readonly database: Peer;
  files(): readonly string[];
  add(path: string): void;
}

export function tablesOf(
  peers: readonly Peer[],
  services: Map<string, DatabaseService | OwnService>,
  located: (path: string) => string,
): Tables | undefined {
  const [database, ...more] = peers.filter(({ use }) => use === 'postgres');
  const service = database && services.get(database.name);
  if (database === undefined || service?.use === undefined || more.length > 0) return undefined;
  const files = [service.schema ?? []].flat();
  const add = (path: string): void => {
    files.push(located(path));
    services.set(database.name, { ...service, schema: files.length === 1 ? files[0] : files });
  };
  return { database, files: () => files, add };
}

export const withoutSqlTools = (containers: readonly Container[], tables: Tables, note: Note): readonly Container[] =>
  containers.filter((container) => {
    const folder = appliedFolderOf(container);
    if (folder === undefined) return true;
    tables.add(folder);
    note(container, `${container.name}: its files of SQL are the schema of ${tables.database.name}`);
    return false;
  });

/** Many Compose files leave the migrations to a command in the README. Without them, each request fails. */
export function addMigration(kept: Map<Own, Translated>, { database, add }: Tables, note: Note): void {
  const isPrepared = [...kept].some(
    ([{ container }, { service, before }]) =>
      service.once || before.length > 0 || MIGRATES.test(`${container.name} ${service.command}`),
  );
  for (const [own, { service }] of isPrepared ? [] : kept) {
    const { container, source, addresses } = own;
    if (source.folder === undefined || service.command === undefined || !addresses.reached.has(database)) continue;
    const found = migrationIn(source.folder, [service.command].flat().join(' '));
    if (found === undefined) continue;
    if ('schema' in found) add(found.schema);
    else kept.set(own, { service, before: [stepBefore(service, found.command)] });
    const what = 'schema' in found ? 'its migrations are the schema' : `"${found.command}" runs once before it`;
    note(container, `${container.name}: ${what}, because nothing else creates tables; remove that if its program does`);
    return;
  }
}

const withSql = (folders: readonly string[]): string | undefined =>
  folders.find((folder) => isFolder(folder) && sqlFilesAt(folder).length > 0);

/** The folder of SQL that this container applies, if its image is one of the usual tools. */
function appliedFolderOf(container: Container): string | undefined {
  if (!/(?:^|\/)(?:dbmate|migrate\/migrate|flyway|goose(?:-docker)?)$/.test(imageNameOf(container))) return undefined;
  // dbmate mounts `db`, which also has a dump and seeds.
  const folders = filesOf(container).flatMap(({ from }) => (from ? [withSql([join(from, 'migrations'), from])] : []));
  const [folder, ...others] = new Set(folders.filter((one) => one !== undefined));
  return others.length === 0 ? folder : undefined;
}

/** The simulation cannot run these tools, and their migrations are plain SQL. */
const SQL_FOLDERS: readonly (readonly [tool: RegExp, folder: string])[] = [
  [/\bdrizzle-kit\b/, 'drizzle'],
  [/\bdbmate\b/, 'db/migrations'],
];
const APPLYING_NAME = /^(?:\w+[:-])?(?:migrate|migrations?)(?:[:-](?:run|up|latest|deploy|apply))?$/;
const OTHER_WORK = /\b(?:generate|create|make|new|dev|reset|drop|undo|down|revert|rollback|rm|rimraf|docker)\b|:test\b/;

type Migration = { readonly schema: string } | { readonly command: string };

/** Undefined if the folder has none, or if `start`, the command of the service, seems to run it. */
function migrationIn(folder: string, start: string): Migration | undefined {
  const scripts = scriptsIn(folder);
  const script = scriptNameIn(start);
  if (MIGRATES.test([start, scripts.get(`pre${script}`), scripts.get(script)].join())) return undefined;
  const texts = [...scripts.values()].join('\n');
  const folders = SQL_FOLDERS.flatMap(([tool, one]) => (tool.test(texts) ? [one] : []));
  const schema = withSql(['prisma/migrations', ...folders].map((one) => join(folder, one)));
  if (schema !== undefined) return { schema };
  // `migrate:up` is more surely meant than `migrate`, which may only name the tool.
  const [name] = [...scripts]
    .filter(([one, text]) => APPLYING_NAME.test(one) && !OTHER_WORK.test(`${one} ${text}`) && !one.startsWith('test'))
    .map(([one]) => one)
    .sort((a, b) => Number(/migrat[a-z]+$/.test(a)) - Number(/migrat[a-z]+$/.test(b)));
  if (name !== undefined) return { command: `npm run ${name}` };
  if (isFile(join(folder, 'alembic.ini'))) return { command: 'alembic upgrade head' };
  return isFile(join(folder, 'manage.py')) ? { command: 'python manage.py migrate' } : undefined;
}

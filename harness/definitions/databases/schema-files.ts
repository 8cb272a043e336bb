/** Reads `schema` as the tools for migrations in plain SQL do: the files of a folder in their order, without what undoes them. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { FileTextDecoder } from '../../../histories/runs/text-decoder.ts';
import { isDump } from './schema-parts.ts';

/** `1.undo.sql` of Postgrator, and `U1__a.sql` of Flyway. */
const UNDOING_FILE = /(?:^|\/)(?:\d+\.undo\.|U[\d._]+__)[^/]*$/;
/** `3_thumbs_down.sql` undoes nothing, unless `3_thumbs_up.sql` exists. */
const isUndoing = (name: string, all: readonly string[]): boolean =>
  UNDOING_FILE.test(name) || (name.endsWith('down.sql') && all.includes(name.replace(/down\.sql$/, 'up.sql')));
/** Flyway runs `R__views.sql` after all versions. */
const isRepeatable = (name: string): number => Number(/(?:^|\/)R__/.test(name));

/** A folder stands for its files of SQL, also those below it. Any other path stands for itself. */
export function sqlFilesAt(path: string): readonly string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  return readdirSync(path, { recursive: true, encoding: 'utf8' })
    .filter((name, _index, all) => name.endsWith('.sql') && !isUndoing(name, all))
    .sort((a, b) => isRepeatable(a) - isRepeatable(b) || a.localeCompare(b, 'en', { numeric: true }))
    .map((name) => join(path, name));
}

/** Throws if it is a dump whose letters would be misread. */
export function readSchemaFile(file: string): string {
  const decoder = new FileTextDecoder(file);
  const text = decoder.decode(readFileSync(file)) + decoder.decode();
  if (!isDump(text)) return withoutUndoing(text);
  const [, encoding = 'UTF8'] = /^SET client_encoding = '(\w+)';/m.exec(text) ?? [];
  if (decoder.warning === undefined || ['UTF8', 'LATIN1'].includes(encoding)) return text;
  throw new Error(`${file}: schema cannot read the encoding ${encoding}: run pg_dump with --encoding UTF8`);
}

/** The marks of dbmate, goose, sql-migrate and node-pg-migrate. */
const MARK = /^--[ \t]*(?:(?:migrate:|\+goose[ \t]+|\+migrate[ \t]+)(up|down)\b|(up|down) migration[ \t\r]*$)/i;

/** Empties the lines from a mark such as `-- migrate:down`, if the file also has the mark for `up`. Line numbers stay. */
export function withoutUndoing(text: string): string {
  const lines = text.split('\n');
  const marks = lines.map((line) => MARK.exec(line)?.slice(1).join('').toLowerCase());
  if (!marks.includes('up')) return text;
  let direction = 'up';
  return lines
    .map((line, i) => {
      direction = marks[i] ?? direction;
      return direction === 'up' ? line : '';
    })
    .join('\n');
}

/**
 * Decides which values of a statement tell its rows from those of other statements. In doubt it leaves a value out, or takes
 * two values for equal, because that only adds orders.
 */
import type { BoundValue } from '../environments/wire/postgres-frames.ts';
import type { Equality, Subject } from '../environments/wire/sql-rows.ts';
import type { SqlText } from '../environments/wire/sql-text.ts';
import { outlineOf, type Token } from '../environments/wire/sql-tokens.ts';
import { ALL_ROWS, type Rows } from './footprint.ts';

/** The types whose equality is known here, by their numbers in pg_type. */
const FAMILIES = [
  { name: 'integer', types: [20, 21, 23], cast: /^(?:int[248]?|integer|bigint|smallint)$/ },
  { name: 'text', types: [25, 1043], cast: /^(?:text|varchar)$/ },
  { name: 'uuid', types: [2950], cast: /^uuid$/ },
];
/** More rows of one insert would make each comparison slow. */
const MAX_ROWS = 20;

export interface Layout {
  /** Without generated columns, and those whose collation takes different texts for equal. */
  readonly types: readonly (readonly [column: string, type: number])[];
  /** Its unique indexes and exclusion constraints. */
  readonly keys: readonly Key[];
  /** A trigger may change a row before it is written. */
  readonly rewritesRows: boolean;
}

interface Key {
  /** Two rows that collide are equal in these. */
  readonly columns: readonly string[];
  /** It depends on no other column. */
  readonly isPlain: boolean;
  /** Its columns whose default comes from a sequence. */
  readonly serials: readonly string[];
}

/** Gives the `Layout` of the row `c` of pg_class. */
export const LAYOUT = `json_build_object(
  'types', array(select json_build_array(attname, atttypid::int8) from pg_attribute left join pg_collation o on o.oid = attcollation
    where attrelid = c.oid and attnum > 0 and attgenerated = '' and collisdeterministic is not false),
  'keys', array(select json_build_object(
      'columns', coalesce(array_agg(attname) filter (where attname is not null and not indisexclusion), '{}'),
      'serials', coalesce(array_agg(attname) filter (where not indisexclusion and (attidentity <> '' or exists (
        select from pg_attrdef where adrelid = attrelid and adnum = attnum and oid in (select oid from sequences)))), '{}'),
      'isPlain', bool_and(indexprs is null and indpred is null and not indisexclusion and attgenerated = ''))
    from pg_index left join pg_attribute on attrelid = indrelid and attnum = any (indkey[0:indnkeyatts - 1])
    where indrelid = c.oid and (indisunique or indisexclusion) group by indexrelid),
  'rewritesRows', exists (select from pg_trigger where tgrelid = c.oid and tgtype & 3 = 3))`;

export function rowsIn(
  text: SqlText,
  { rows }: Subject,
  layout: Layout,
  parameters: readonly BoundValue[],
): readonly Rows[] {
  const { assigned, outline, writes } = text;
  if (rows.length > MAX_ROWS || (writes.length > 0 && layout.rewritesRows)) return ALL_ROWS;
  const does = (verb: string): boolean => writes.some((one) => one.verb === verb);
  const types = new Map(layout.types);
  return rows.map((equalities): Rows => {
    // Through these keys it also meets rows that it does not name, as two users with one email address do.
    const met = layout.keys.filter(
      (key) =>
        (does('insert') && !isDrawn(key, equalities)) ||
        (does('update') && (!key.isPlain || key.columns.some((column) => assigned.has(column)))),
    );
    const values = equalities.flatMap(([column, expression]) => {
      const isFixed = !assigned.has(column) && met.every(({ columns }) => columns.includes(column));
      const value = isFixed ? comparable(expression, types.get(column), parameters) : undefined;
      return value === undefined ? [] : [[column, value] as const];
    });
    const isSpared = met.length === 0 && !does('insert') && !does('delete') && !/\bfor update\b/.test(outline);
    return { values: new Map(values), ...(isSpared && { keys: 'spared' }) };
  });
}

/** A sequence gives the new row a key that no other one has. */
const isDrawn = ({ serials }: Key, row: readonly Equality[]): boolean =>
  serials.some((serial) =>
    row.every(([column, expression]) => column !== serial || outlineOf(expression) === 'default'),
  );

/** One text for all spellings of a value. Undefined unless the expression is a literal or a parameter of this type. */
function comparable([token, ...cast]: readonly Token[], type: number | undefined, parameters: readonly BoundValue[]) {
  const family = FAMILIES.find(({ types }) => types.includes(type ?? 0));
  const bound = parameters[token?.parameter ?? -1];
  if (family === undefined || (bound?.type !== undefined && !family.types.includes(bound.type))) return undefined;
  if (cast.length > 0 && !family.cast.test(outlineOf(cast).replace(/^: : /, ''))) return undefined;
  if (bound?.isBinary && bound.bytes?.length && family.name !== 'text') {
    const hex = bound.bytes.toString('hex');
    return family.name === 'uuid' ? hex : String(BigInt.asIntN(4 * hex.length, BigInt(`0x${hex}`)));
  }
  const value = (token?.value ?? bound?.bytes?.toString())?.trim().toLowerCase();
  // Escapes and encodings give other characters several spellings.
  if (value === undefined || /[^ -~]|\\/.test(value)) return undefined;
  if (family.name === 'integer') return /^-?\d+$/.test(value) ? String(BigInt(value)) : undefined;
  // A text column stores the number 007 as '7'.
  if (family.name === 'text') return token?.text === "'" ? value : undefined;
  return value.replaceAll(/[{}-]/g, '');
}

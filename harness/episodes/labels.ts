/** Names a statement without its values, so that it is recognized with other keys, and can be stored without secrets. */
import { createHash } from 'node:crypto';
import type { Command } from '../environments/gate/cutter.ts';
import type { Statement } from '../environments/gate/gate.ts';
import { withoutComments } from '../environments/wire/sql-tokens.ts';

/** The label of an implicit commit that is a step of its own. */
export const IMPLICIT_COMMIT = '(commit)';
const MAX_LENGTH = 160;
/** Some ORMs write values into the text, and name savepoints and cursors with numbers or UUIDs. */
const VALUE = /\$(\w*)\$[\s\S]*?\$\1\$|'(?:[^']|'')*'|\b[\da-f]{8}-[\da-f-]{27}\b|\$?-?\d[\w.]*/gi;
const COMMENT = /\/\*[\s\S]*?\*\/|--[^\n]*/g;

export const labelOf = (statement: Statement): string => labelWith(statement, withoutComments);

export function labelWith({ commands, connection }: Statement, clean: (sql: string) => string): string {
  if (connection.route.protocol === 'outside') return `${connection.route.server}: ${commands.join()}`;
  const label = commands
    .map(connection.route.protocol === 'postgres' ? ([sql = '']) => ofSql(clean(sql)) : ofRedis)
    .join('; ');
  // The columns of an ORM come first, and the table that tells two queries apart comes last.
  const half = MAX_LENGTH / 2;
  return label.length <= MAX_LENGTH ? label : `${label.slice(0, half)} ... ${label.slice(-half)}`;
}

/** Both are undefined for the label of a statement. */
export function callLabelled(label: string): { readonly host: string | undefined; readonly call: string | undefined } {
  const [, host, call] = /^([\w.-]+): (.*)/.exec(label) ?? [];
  return { host, call };
}

const ofSql = (sql: string): string =>
  sql
    .replaceAll(/\$\d+/g, '?')
    .replaceAll(VALUE, '?')
    .replaceAll(COMMENT, ' ')
    .replaceAll(/\?(?:\s*,\s*\?)+/g, '?')
    .replaceAll(/\s+/g, ' ')
    .trim();

/** A driver sends the text of a script once, and later its SHA-1. */
function ofRedis([name = '', script = '']: Command): string {
  const verb = name.toUpperCase();
  if (!verb.startsWith('EVAL')) return verb;
  const sha = verb.startsWith('EVALSHA') ? script : createHash('sha1').update(script).digest('hex');
  return `script ${sha.slice(0, 8).toLowerCase()}`;
}

/** Whether this is the text of a script that the server did not know by its SHA-1 just before. */
export const isSentAgain = (statement: Statement, before: Statement | undefined): boolean =>
  /^eval(?:_ro)?$/i.test(statement.commands[0]?.[0] ?? '') &&
  /^evalsha/i.test(before?.commands[0]?.[0] ?? '') &&
  before !== undefined &&
  labelOf(before) === labelOf(statement);

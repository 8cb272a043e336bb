/** Recognizes the steps of a race in the reproductions of 0.3.0. It decides nothing about new episodes. */
import type { EpisodeStep } from '../../histories/episodes.ts';
import type { Statement } from '../environments/gate/gate.ts';
import { verbOf } from '../environments/wire/postgres-frames.ts';
import { onlyStatementIn } from '../environments/wire/sql-text.ts';
import { labelOf, labelWith } from '../episodes/labels.ts';

/** The label of an implicit commit. Unlike the answer to an explicit one, its answer is empty. */
export const STORED_COMMIT = 'commit';

/** That release chose by these patterns which implicit commits are steps, and its reproductions count them. They must not change. */
export function hadCommitStep({ isLoneSync, commands }: Statement): boolean {
  const texts = commands.map(([sql = '']) => sql);
  return isLoneSync === true && texts.some(fitsPatterns) && !texts.some((sql) => verbOf(sql) === 'BEGIN');
}

function fitsPatterns(sql: string): boolean {
  const verb = verbOf(sql);
  if (verb === 'SELECT') return /^\W*select\s+(?:\*\s+from\s+)?[\w".]+\s*\(\s*\$/i.test(sql);
  if (verb === 'WITH') return /\b(?:insert|update|delete)\b/i.test(sql);
  if (verb === 'UPDATE' || verb === 'INSERT') return /\b(?:select|from)\b/i.test(sql);
  return verb === 'DELETE' ? /\b(?:select|using)\b/i.test(sql) : verb === 'MERGE';
}

/** In the labels that 0.3.0 has stored, an apostrophe in a comment begins a value. */
export const hasLabel = (statement: Statement, label: string): boolean =>
  label === labelOf(statement) || label === labelWith(statement, (sql) => sql);

/** With a comment, these were steps in 0.3.0. */
export function isGreeting({ statement }: EpisodeStep): boolean {
  const text = onlyStatementIn(statement.replace('?', '1'));
  return text !== undefined && (text.isGreeting || text.isPing);
}

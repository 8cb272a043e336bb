/**
 * Release 0.3.0 chose by these patterns which implicit commits are steps, and its reproductions count them. The patterns
 * are part of that format and must not change. They decide nothing about new episodes.
 */
import type { Statement } from '../environments/gate/gate.ts';
import { verbOf } from '../environments/wire/postgres-frames.ts';

/** The label of such a commit. Unlike the answer to an explicit one, its answer is empty. */
export const STORED_COMMIT = 'commit';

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

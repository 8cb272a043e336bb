/**
 * Explains a broken rule that only compares a number with text: `sql()` returns a `bigint` as a number, while an API
 * that uses `pg` answers it as text. The function is called again with the replies that it got, so no hint is a guess.
 */
import type { Question, Reply } from '../../../targets/api-definition.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { type Asked, evaluate, type NamedRule, type Scene } from './evaluation.ts';

type Row = { readonly [column: string]: Json };

const MAX_COLUMNS = 3;

const isNumber = (value: unknown): boolean => typeof value === 'number' || typeof value === 'bigint';

const rowsOf = ({ question, reply }: Asked): readonly Row[] | undefined =>
  question.kind === 'sql' && 'value' in reply ? (reply.value as readonly Row[]) : undefined;

const textsIn = (value: unknown): readonly unknown[] =>
  typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsIn) : [value];

export async function hintFor(rule: NamedRule, asked: readonly Asked[], scene: Scene): Promise<string | undefined> {
  const answered = new Set(scene.requests.flatMap(({ body }) => textsIn(body)));
  const cells = asked.flatMap((one) => rowsOf(one) ?? []).flatMap((row) => Object.entries(row));
  const columns = new Set(
    cells.flatMap(([name, value]) => (isNumber(value) && answered.has(`${value}`) ? [name] : [])),
  );
  const holdsWithTextIn = async (column?: string): Promise<boolean> => {
    const cellOf = ([name, value]: [string, Json]) => [name, name === column && isNumber(value) ? `${value}` : value];
    const replies = new Map(
      asked.map((one): [string, Reply] => {
        const value = rowsOf(one)?.map((row) => Object.fromEntries(Object.entries(row).map(cellOf)));
        return [stringifyJson(one.question), value === undefined ? one.reply : { value }];
      }),
    );
    const ask = async (question: Question): Promise<Reply> =>
      replies.get(stringifyJson(question)) ?? { problem: 'outage', error: 'it was not asked before' };
    const result = await evaluate(rule, { ...scene, inspector: { ask, close: () => undefined } });
    return 'count' in result && result.count === 0;
  };
  for (const column of [...columns].slice(0, MAX_COLUMNS)) {
    if (!(await holdsWithTextIn(column)) || (await holdsWithTextIn())) continue;
    return `The rule holds if the column ${column} is text: sql() returns it as a number, and answers have such values as text. Select ${column}::text.`;
  }
  return undefined;
}

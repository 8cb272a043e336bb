/**
 * Finds the line of `return db.insert(…)` in an async function. A lazy query begins after its function has returned, so
 * the stack shows only where the function was entered.
 */
import { createRequire } from 'node:module';
import type TypeScript from 'typescript';

interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/** The line itself if the place is not in the head of an async function. Undefined if several lines may return a query. */
export function returningLine(text: string, { file, line, column }: Place): number | undefined {
  const before = text.split(/\r\n|[\r\n\u2028\u2029]/)[line - 1]?.slice(0, column + 'async'.length) ?? '';
  // The compiler takes long to load.
  if (!/\basync\b/.test(before)) return line;
  const ts = createRequire(import.meta.url)('typescript') as typeof TypeScript;
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
  const position = (source.getLineStarts()[line - 1] ?? 0) + column - 1;
  const bodyAt = (node: TypeScript.Node): TypeScript.Node | undefined => {
    if (position < node.pos || position >= node.end) return undefined;
    const body = ts.isFunctionLike(node) && 'body' in node ? node.body : undefined;
    return body && position >= node.getStart() && position < body.getStart() ? body : ts.forEachChild(node, bodyAt);
  };
  const body = bodyAt(source);
  if (body === undefined) return line;
  const returned: TypeScript.Node[] = ts.isBlock(body) ? [] : [body];
  const isPlain = (value: TypeScript.Expression): boolean =>
    ts.isAwaitExpression(value) ||
    ts.isLiteralExpression(value) ||
    ts.isObjectLiteralExpression(value) ||
    ts.isArrayLiteralExpression(value) ||
    /^(?:null|undefined|true|false)$/.test(value.getText());
  const collect = (node: TypeScript.Node): void => {
    if (ts.isReturnStatement(node) && node.expression && !isPlain(node.expression)) returned.push(node);
    if (!ts.isFunctionLike(node)) ts.forEachChild(node, collect);
  };
  collect(body);
  const [only, another] = returned;
  return only && !another ? source.getLineAndCharacterOfPosition(only.getStart()).line + 1 : undefined;
}

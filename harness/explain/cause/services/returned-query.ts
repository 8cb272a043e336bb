/**
 * Finds the line of `return db.insert(…)` in an async function. A lazy query begins after its function has returned, so
 * the stack shows only where the function was entered.
 */
import type * as TypeScript from 'typescript/ast';
import { UserError } from '../../../core/errors.ts';
import { syntax, syntaxTreeOf } from '../../../core/typescript.ts';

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
  const ts = syntax();
  const source = parsed(file, text);
  if (source === undefined) return undefined;
  const position = (source.getLineStarts()[line - 1] ?? 0) + column - 1;
  const bodyAt = (node: TypeScript.Node): TypeScript.Node | undefined => {
    if (position < node.pos || position >= node.end) return undefined;
    const body = ts.isFunctionLike(node) && 'body' in node ? node.body : undefined;
    return body && position >= node.getStart() && position < body.getStart() ? body : node.forEachChild(bodyAt);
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
    if (!ts.isFunctionLike(node)) node.forEachChild(collect);
  };
  collect(body);
  const [only, another] = returned;
  return only && !another ? source.getLineAndCharacterOfPosition(only.getStart()).line + 1 : undefined;
}

/** Undefined in an installation without the compiler, where the explanation names no line. */
function parsed(file: string, text: string): TypeScript.SourceFile | undefined {
  try {
    return syntaxTreeOf(file, text);
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

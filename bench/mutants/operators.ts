/**
 * The mechanical changes of one piece of syntax. They are the slips that make a protocol unsafe and leave it running.
 *
 * Stryker's instrumenter does not fit. Its general operators (negated conditions, empty
 * blocks, other strings) know nothing of syncs and answers, and mostly give code that fails at once.
 */
import * as ts from 'typescript/ast';

export type Operator = 'sync' | 'answer' | 'condition' | 'comparison' | 'reset' | 'update';

export interface Change {
  readonly operator: Operator;
  readonly node: ts.Node;
  readonly replacement: string;
}

/** Whether an expression has to stay, because it only selects a planted bug. */
type IsSwitch = (node: ts.Expression) => boolean;

export function changesOf(node: ts.Node, isSwitch: IsSwitch): readonly Change[] {
  if (ts.isExpressionStatement(node)) return droppedStatement(node);
  if (ts.isIfStatement(node)) return droppedTest(node, isSwitch);
  if (ts.isCallExpression(node)) return [...earlyAnswer(node), ...droppedBound(node)];
  if (ts.isBinaryExpression(node)) return [...droppedOperand(node, isSwitch), ...changedComparison(node)];
  return [];
}

const SYNC = /\.(?:changed|save\w*)\(|\.emit\(\{ do: 'persist/;
const RESET = /\.(?:clear|delete|cancel|reset)$/;
const START_VALUE = /^(?:null|undefined|true|false|0|\[\]|Math\.min\(.*)$/s;

/** `sync`: state is not written or not synced. `reset`: state is not cleared. `update`: a field keeps its old value. */
function droppedStatement(node: ts.ExpressionStatement): readonly Change[] {
  const { expression } = node;
  const drop = (operator: Operator): readonly Change[] => [{ operator, node, replacement: '{}' }];
  if (ts.isCallExpression(expression)) {
    const callee = expression.expression.getText();
    const [first] = expression.arguments;
    if (SYNC.test(`${callee}(${first !== undefined && ts.isObjectLiteralExpression(first) ? first.getText() : ''}`)) {
      return drop('sync');
    }
    return RESET.test(callee) ? drop('reset') : [];
  }
  if (!ts.isBinaryExpression(expression) || expression.operatorToken.kind !== ts.SyntaxKind.EqualsToken) return [];
  if (!ts.isPropertyAccessExpression(expression.left)) return [];
  return drop(START_VALUE.test(expression.right.getText()) ? 'reset' : 'update');
}

/** What waits for a sync happens at once: a callback of `whenStable`, or `send` with `durable` as its third argument. */
function earlyAnswer(node: ts.CallExpression): readonly Change[] {
  const callee = node.expression.getText();
  const [callback, , durable] = node.arguments;
  if (callee.endsWith('.whenStable') && callback !== undefined) {
    return [{ operator: 'answer', node: node.expression, replacement: '((atOnce) => atOnce())' }];
  }
  const waits = /state\.send$/.test(callee) && durable !== undefined && durable.kind !== ts.SyntaxKind.FalseKeyword;
  return waits ? [{ operator: 'answer', node: durable, replacement: 'false' }] : [];
}

/** A guard never leaves, and any other branch is always taken. The parts of `a && b` are dropped one by one instead. */
function droppedTest({ expression, thenStatement, elseStatement }: ts.IfStatement, isSwitch: IsSwitch): Change[] {
  if (isLogical(expression) || mustStay(expression, isSwitch) || isDispatch(expression)) return [];
  const last = ts.isBlock(thenStatement) ? thenStatement.statements.at(-1) : thenStatement;
  const isGuard = last !== undefined && (ts.isReturnStatement(last) || ts.isBreakOrContinueStatement(last));
  return [{ operator: 'condition', node: expression, replacement: String(!isGuard && elseStatement === undefined) }];
}

function droppedOperand(node: ts.BinaryExpression, isSwitch: IsSwitch): readonly Change[] {
  if (!isLogical(node)) return [];
  const replacement = String(node.operatorToken.kind === ts.SyntaxKind.AmpersandAmpersandToken);
  return [node.left, node.right]
    .filter((operand) => !isLogical(operand) && !mustStay(operand, isSwitch))
    .map((operand) => ({ operator: 'condition', node: operand, replacement }));
}

/** `Math.min(a, b)` becomes `a` or `b`. */
function droppedBound(node: ts.CallExpression): readonly Change[] {
  if (!/^Math\.(?:min|max)$/.test(node.expression.getText()) || node.arguments.length !== 2) return [];
  return node.arguments
    .filter((kept) => !ts.isSpreadElement(kept) && !ts.isNumericLiteral(kept))
    .map((kept) => ({ operator: 'condition', node, replacement: `(${kept.getText()})` }));
}

const COMPARISONS: { readonly [token: string]: readonly string[] } = {
  '<': ['<='],
  '<=': ['<', '==='],
  '>': ['>='],
  '>=': ['>', '==='],
  '===': ['>=', '<='],
  '!==': ['>', '<'],
};
/** Numbers that only grow, for which "equal" and "at least" are easily confused. */
const ORDERED = /(?:term|index|token|sequence|round|renewals|counter|boot)$/i;

function changedComparison(node: ts.BinaryExpression): readonly Change[] {
  const [left = '', token = '', right = ''] = [node.left, node.operatorToken, node.right].map((part) => part.getText());
  const sides = [left, right];
  const isOrdered =
    sides.some((side) => ORDERED.test(side)) && !sides.some((side) => /^(?:null|undefined)$/.test(side));
  if (token.endsWith('==') && !isOrdered) return [];
  // The boundary of a test for emptiness, such as `length > 0`, only switches the test off.
  if (right === '0') return [];
  return (COMPARISONS[token] ?? []).map((other) => ({
    operator: 'comparison',
    node,
    replacement: `${left} ${other} ${right}`,
  }));
}

export function isLogical(node: ts.Node): boolean {
  if (ts.isParenthesizedExpression(node)) return isLogical(node.expression);
  return ts.isBinaryExpression(node) && ['&&', '||'].includes(node.operatorToken.getText());
}

/** The compiler would refuse code without its test for `undefined`, so nobody makes that mistake. */
const mustStay = (node: ts.Expression, isSwitch: IsSwitch): boolean =>
  isSwitch(node) || /[!=]== undefined$/.test(node.getText());

/** Chooses by the kind of a message or command, such as `call.f === 'get'`. */
const isDispatch = (node: ts.Expression): boolean => /\.(?:f|type|do|is) [!=]== '[\w-]+'$/.test(node.getText());

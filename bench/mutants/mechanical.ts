/**
 * Lists the mechanical mutants of Raft, locks and the quorum store. Only the protocol is changed: not monitors, codecs
 * and clients, not what only reports or asserts, and not the switches of planted bugs or the code behind them.
 */
import * as ts from 'typescript/ast';
import { hashOf } from '../../harness/campaign/blind/figures.ts';
import { syntaxTreeOf } from '../../harness/core/typescript.ts';
import { targetNamed } from '../../harness/definitions/names.ts';
import { type Mutant, sourceOf } from './mutant.ts';
import { type Change, changesOf, isLogical } from './operators.ts';

export interface MechanicalMutant extends Mutant {
  /** A hash of the function around the change, without its comments and layout. */
  readonly code: string;
}

const inFolder = (folder: string, names: string): readonly string[] =>
  names.split(' ').map((name) => `targets/${folder}/${name}.ts`);

const PROTOCOL_FILES = {
  raft: [
    ...inFolder('raft', 'core core-state elections follower leadership log members node reads reconfiguration'),
    ...inFolder('raft', 'replication rules snapshot storage transfer'),
    'targets/replication/replicated-state.ts',
    'targets/stable-storage.ts',
  ],
  locks: inFolder('locks', 'machine rules'),
  quorum: inFolder(
    'quorum',
    'anti-entropy coordinator hints node quorums replica replicas rules storage versions write-ids',
  ),
};

export function mechanicalMutants(root?: string): readonly MechanicalMutant[] {
  const switches = bugSwitches();
  return Object.entries(PROTOCOL_FILES).flatMap(([target, files]) =>
    files.flatMap((file) => mutantsIn({ target, file, source: sourceOf(file, root) }, switches)),
  );
}

/** The values of the rules that a planted bug switches on or off, in correct code. */
type Switches = ReadonlyMap<string, boolean>;

function bugSwitches(): Switches {
  const overrides = Object.keys(PROTOCOL_FILES)
    .flatMap((target) => targetNamed(target).bugs)
    .flatMap((bug) => Object.entries('overrides' in bug ? (bug.overrides as object) : {}));
  return new Map(overrides.flatMap(([name, value]) => (typeof value === 'boolean' ? [[name, !value]] : [])));
}

/**
 * An id names the file, the function and the operator, and ends with a hash of the change. So it stays when lines move
 * or other statements change.
 */
export function mutantsIn(
  { target, file, source }: { readonly target: string; readonly file: string; readonly source: string },
  switches: Switches,
): readonly MechanicalMutant[] {
  const tree = syntaxTreeOf(file, source);
  const place = file.replace(/^targets\/|\.ts$/g, '');
  const seen = new Map<string, number>();
  return changesIn(tree, switches).flatMap(({ operator, node, replacement }) => {
    const owner = functionAround(node);
    if (owner === undefined) return [];
    const prefix = `${place}:${owner.name}:${operator}`;
    const change = `${prefix} ${tokensOf(node)} ${replacement.replaceAll(/\s+/g, ' ')}`;
    const earlier = seen.get(change) ?? 0;
    seen.set(change, earlier + 1);
    const start = node.getStart();
    return {
      id: `${prefix}:${hashOf(`${change} ${earlier}`).slice(0, 6)}`,
      target,
      file,
      line: tree.getLineAndCharacterOfPosition(start).line + 1,
      start,
      original: node.getText(),
      replacement,
      code: hashOf(tokensOf(owner.node)).slice(0, 8),
    };
  });
}

function changesIn(tree: ts.SourceFile, switches: Switches): readonly Change[] {
  const changes: Change[] = [];
  const fixed = (node: ts.Expression): boolean | undefined => fixedValue(node, switches);
  const visit = (node: ts.Node): void => {
    if (isOutsideProtocol(node) || (ts.isExpression(node) && fixed(node) !== undefined)) return;
    if (!ts.isConstructorDeclaration(ts.findAncestor(node, ts.isFunctionLike) ?? tree) || !isAssignment(node)) {
      changes.push(...changesOf(node, (part) => fixed(part) !== undefined));
    }
    if (ts.isBlock(node)) {
      const exit = node.statements.findIndex((one) => ts.isIfStatement(one) && fixed(one.expression) && leaves(one));
      node.statements.slice(0, exit < 0 ? undefined : exit + 1).forEach(visit);
      return;
    }
    const dead = deadBranch(node, fixed);
    node.forEachChild((child) => void (child === dead || visit(child)));
  };
  visit(tree);
  return changes;
}

const isAssignment = (node: ts.Node): boolean =>
  ts.isExpressionStatement(node) && ts.isBinaryExpression(node.expression);

const leaves = ({ thenStatement: then }: ts.IfStatement): boolean =>
  ts.isReturnStatement(ts.isBlock(then) ? (then.statements.at(-1) ?? then) : then);

function deadBranch(node: ts.Node, fixed: (node: ts.Expression) => boolean | undefined): ts.Node | undefined {
  const choose = (test: ts.Expression, ifTrue: ts.Node, ifFalse?: ts.Node) =>
    fixed(test) === undefined ? undefined : fixed(test) ? ifFalse : ifTrue;
  if (ts.isIfStatement(node)) return choose(node.expression, node.thenStatement, node.elseStatement);
  return ts.isConditionalExpression(node) ? choose(node.condition, node.whenTrue, node.whenFalse) : undefined;
}

/** The value of a condition that the switches decide alone. */
function fixedValue(node: ts.Expression, switches: Switches): boolean | undefined {
  if (ts.isParenthesizedExpression(node)) return fixedValue(node.expression, switches);
  if (ts.isPropertyAccessExpression(node)) return switches.get(node.name.text);
  if (ts.isIdentifier(node)) return switches.get(node.text);
  if (ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken) {
    const value = fixedValue(node.operand, switches);
    return value === undefined ? undefined : !value;
  }
  if (!ts.isBinaryExpression(node) || !isLogical(node)) return undefined;
  const decisive = node.operatorToken.kind === ts.SyntaxKind.BarBarToken;
  const values = [node.left, node.right].map((operand) => fixedValue(operand, switches));
  if (values.includes(decisive)) return decisive;
  return values.includes(undefined) ? undefined : !decisive;
}

/** Functions that report to the harness, or that only planted bugs call. */
const OTHER_FUNCTIONS = /^(?:status|#note|#stateVersion|situationOf|#answerUnapplied)$/;
const REPORT =
  /^(?:[\w.#]+\.)?(?:#?reached|#?invariant|#invariants\?\.\w+|#stateVersion|#?note|onRetry|runtime\.log|#runtime\.log)(?:\?\.)?\(/;
/** Fields that only monitors or planted bugs read. */
const OTHER_FIELD = /^[\w.]+\.(?:#leaderTokens =|latestSeenMembers =|digest\.value =)/;

function isOutsideProtocol(node: ts.Node): boolean {
  if (ts.isFunctionLike(node)) return 'name' in node && OTHER_FUNCTIONS.test(node.name?.getText() ?? '');
  if (ts.isExpressionStatement(node)) return REPORT.test(node.getText()) || OTHER_FIELD.test(node.getText());
  if (ts.isBlock(node)) return node.statements.every(isOutsideProtocol);
  if (!ts.isIfStatement(node)) return ts.isThrowStatement(node);
  return isOutsideProtocol(node.thenStatement) && (!node.elseStatement || isOutsideProtocol(node.elseStatement));
}

/** The outermost function: a method with its callbacks, or one rule of an object of rules. */
function functionAround(inner: ts.Node): { readonly name: string; readonly node: ts.Node } | undefined {
  const node = ts.findAncestor(
    inner,
    (one) => ts.isFunctionLike(one) && !ts.findAncestor(one.parent, ts.isFunctionLike),
  );
  if (node === undefined) return undefined;
  const name = ts.isConstructorDeclaration(node) ? 'constructor' : ts.getNameOfDeclaration(node as ts.Expression);
  return { name: (typeof name === 'string' ? name : (name?.getText() ?? 'function')).replace('#', ''), node };
}

function tokensOf(node: ts.Node): string {
  const children = node.getChildren().filter((child) => !ts.isJSDoc(child) && child.kind !== ts.SyntaxKind.CommaToken);
  return children.length === 0 ? node.getText() : children.map(tokensOf).join(' ');
}

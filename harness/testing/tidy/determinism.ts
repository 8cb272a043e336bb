/**
 * Checks that targets, nemeses, models and the simulation do not use the clock or random numbers of the machine. They
 * get both from a Runtime or a Random, because otherwise a seed would not repeat a run. The check uses the syntax tree,
 * so comments may name forbidden functions.
 */
import * as ts from 'typescript/ast';
import { syntaxTreeOf } from '../../core/typescript.ts';
import type { Violation } from './imports.ts';
import { lineOf, type Source } from './source.ts';

const DETERMINISTIC = ['targets/', 'nemesis/', 'checkers/models/', 'harness/environments/sim/'];

/** Code that runs with replaced clocks and timers, and the HTTP client, which the simulation runs in the same way. */
const REPLACED = ['harness/environments/sim/process/thread/', 'targets/exchange.ts'];

/** Their timers end threads and child processes that no run uses. */
const BETWEEN_RUNS = [
  'harness/environments/sim/process/thread-pool.ts',
  'harness/environments/sim/process/addon-relay.ts',
];

const MEMBERS: { readonly [object: string]: readonly string[] } = {
  Date: ['now'],
  performance: ['now'],
  Math: ['random'],
  process: ['hrtime'],
  crypto: ['getRandomValues', 'randomUUID'],
};

const FUNCTIONS = ['setTimeout', 'setInterval'];
/** A file without these words needs no parsing. */
const SUSPECT = new RegExp(
  [
    'Date',
    ...FUNCTIONS,
    ...Object.entries(MEMBERS).map(([object, members]) => `${object}\\W+(?:${members.join('|')})`),
  ].join('|'),
);
/** Modules that export the same functions. */
const MODULES = /^(?:node:)?(?:timers|timers\/promises|perf_hooks)$/;

const isIn = (folders: readonly string[], path: string): boolean => folders.some((folder) => path.startsWith(folder));

export function determinism(sources: readonly Source[]): Violation[] {
  return sources
    .filter(({ path }) => isIn(DETERMINISTIC, path) && !isIn(REPLACED, path) && !isIn(BETWEEN_RUNS, path))
    .flatMap((source) => [...calls(source), ...modules(source)]);
}

function calls({ path, text }: Source): Violation[] {
  if (!SUSPECT.test(text)) return [];
  const tree = syntaxTreeOf(path, text);
  const found: Violation[] = [];
  const visit = (node: ts.Node, parent: ts.Node): void => {
    const name = forbiddenName(node, parent);
    if (name !== undefined) found.push({ path, line: lineOf(node, tree), message: `must not use ${name}` });
    node.forEachChild((child) => visit(child, node));
  };
  visit(tree, tree);
  return found;
}

function forbiddenName(node: ts.Node, parent: ts.Node): string | undefined {
  if (ts.isPropertyAccessExpression(node)) {
    const object = objectName(node.expression);
    const member = node.name.text;
    if (object === 'globalThis' && FUNCTIONS.includes(member)) return member;
    return object !== undefined && Object.hasOwn(MEMBERS, object) && MEMBERS[object]?.includes(member)
      ? `${object}.${member}`
      : undefined;
  }
  if (ts.isNewExpression(node) && objectName(node.expression) === 'Date' && (node.arguments?.length ?? 0) === 0) {
    return 'new Date() without a time';
  }
  if (!ts.isIdentifier(node) || !FUNCTIONS.includes(node.text)) return undefined;
  // Methods and properties with the same name are allowed, such as `runtime.timers.setTimeout`.
  const isOther =
    (ts.isPropertyAccessExpression(parent) && parent.name === node) ||
    ((ts.isPropertyAssignment(parent) || ts.isMethodDeclaration(parent)) && parent.name === node);
  return isOther ? undefined : node.text;
}

/** Returns `Math` for both `Math` and `globalThis.Math`. */
function objectName(node: ts.Expression): string | undefined {
  if (ts.isIdentifier(node)) return node.text;
  return ts.isPropertyAccessExpression(node) && objectName(node.expression) === 'globalThis'
    ? node.name.text
    : undefined;
}

function modules({ path, imports }: Source): Violation[] {
  return imports
    .filter(({ to }) => MODULES.test(to))
    .map(({ to, line }) => ({ path, line, message: `must not import ${to}` }));
}

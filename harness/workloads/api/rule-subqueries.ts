/**
 * Finds columns that a subquery takes from the outer query by mistake. If `receipts` has no `key`, SQL still accepts
 * `key not in (select key from receipts)`, and compares each key with itself. PostgreSQL resolves the names: this module
 * reads its parse tree, because the plan no longer shows where a column was written.
 */
import type { Inspector, Question } from '../../../targets/api-definition.ts';
import type { Problem } from './evaluation.ts';

export type Query = Extract<Question, { kind: 'sql' }>;

export interface Misplaced {
  readonly column: string;
  /** `outer`: it belongs to the outer query. `itself`: it belongs to the subquery, and is on both sides of a comparison. */
  readonly kind: 'outer' | 'itself';
  /** Whether nobody would write this on purpose. */
  readonly isCertain: boolean;
}

export const hasSubquery = (sql: string): boolean => /\(\s*(?:select\b|with\b|--|\/\*)/i.test(sql);

export async function misplacedIn(query: Query, inspector: Inspector): Promise<readonly Misplaced[]> {
  const reply = await inspector.ask({ ...query, wantsTree: true });
  if (!('value' in reply) || typeof reply.value !== 'string') return [];
  const text = Buffer.from(query.query);
  /** Undefined for `p.key`, with which the author has chosen the table. */
  const bareName = (column: Node): string | undefined => {
    const [start, isWholeRow] = [numberOf(column, 'location'), numberOf(column, 'varattno') === 0];
    const [, name, dot] = /^("[^"]+"|[\p{L}\w$]+)\s*(\.?)/u.exec(text.subarray(start).toString()) ?? [];
    return start < 0 || isWholeRow || dot ? undefined : name;
  };
  return [...suspectsUnder(treeOf(reply.value), 'used')].flatMap(({ node, ...suspect }) => {
    const column = bareName(node);
    return column === undefined ? [] : [{ column, ...suspect }];
  });
}

export const misplacedClause = ({ column, kind }: Misplaced): string =>
  `the column ${column}, which ${kind === 'outer' ? 'a subquery takes from the outer query' : 'is compared with itself'}`;

/** Why the rule cannot be believed, if that is certain. */
export function mistakeAmong(all: readonly Misplaced[]): Problem | undefined {
  const column = all.find(({ isCertain }) => isCertain)?.column;
  if (column === undefined) return undefined;
  return {
    problem: 'mistake',
    error: `the tables of a subquery have no column ${column}, so PostgreSQL takes it from the outer query`,
    advice: `correct the name, or write TABLE.${column} if you mean the outer one`,
  };
}

/** `{VAR :varno 1 :location 15}`. A field has the words and nodes up to the next field, without the brackets of lists. */
interface Node {
  readonly type: string;
  readonly fields: Map<string, (Node | string)[]>;
}

function treeOf(text: string): Node {
  const tokens = text.matchAll(/[{}]|(?:\\[\s\S]|[^\s{}()\\])+/g);
  const read = (type: string): Node => {
    let values: (Node | string)[] = [];
    const fields = new Map([['', values]]);
    for (let token = tokens.next().value?.[0]; token !== undefined && token !== '}'; token = tokens.next().value?.[0]) {
      if (token === '{') values.push(read(tokens.next().value?.[0] ?? ''));
      else if (token.startsWith(':')) {
        values = [];
        fields.set(token.slice(1), values);
      } else values.push(token);
    }
    return { type, fields };
  };
  return read('');
}

const wordOf = (node: Node, field: string): unknown => node.fields.get(field)?.[0];
const numberOf = (node: Node, field: string): number => Number(wordOf(node, field));

/** Without names, those of all fields. */
const childrenOf = ({ fields }: Node, ...names: readonly string[]): readonly Node[] =>
  (names.length === 0 ? [...fields.values()] : names.map((name) => fields.get(name) ?? []))
    .flat()
    .filter((value) => typeof value !== 'string');

type Suspect = Omit<Misplaced, 'column'> & { readonly node: Node };

/** What becomes of the columns that a query selects. `exists` ignores them, and `lateral` is written to reach outside. */
type Output = 'used' | 'ignored' | 'lateral';

const EXISTS_SUBLINK = 0;
/** A table or view, a subquery and a `with`. Functions and `values` are left out, because their columns are few and known. */
const TABLE_KINDS = [0, 1, 6];

function* suspectsUnder(node: Node, output: Output): Generator<Suspect> {
  const isQuery = node.type === 'QUERY';
  if (isQuery && childrenOf(node, 'rtable').some((table) => TABLE_KINDS.includes(numberOf(table, 'rtekind')))) {
    yield* suspectsOf(node, output);
  }
  let inner = output;
  if (node.type === 'SUBLINK') inner = numberOf(node, 'subLinkType') === EXISTS_SUBLINK ? 'ignored' : 'used';
  else if (wordOf(node, 'lateral') === 'true') inner = 'lateral';
  for (const child of childrenOf(node)) yield* suspectsUnder(child, inner);
}

function* suspectsOf(query: Node, output: Output): Generator<Suspect> {
  const conditions = [...childrenOf(query, 'jointree', 'havingQual')].flatMap(conditionsIn);
  // As in `where payment_key = key`. Then the author knows that the subquery sees the outer row.
  const isCorrelated = conditions.some((one) => hasOwn(one) && columnsIn(one).some(({ level }) => level > 0));
  for (const condition of conditions) {
    const isTrivial = comparesWithItself(condition);
    if (!hasOwn(condition)) yield* isTrivial || !isCorrelated ? suspects(condition, 'outer', isTrivial) : [];
    else if (isTrivial) yield* suspects(condition, 'itself', false);
  }
  if (output === 'ignored' || (output === 'lateral' && isCorrelated)) return;
  const selected = childrenOf(query, 'targetList').filter((one) => wordOf(one, 'resjunk') === 'false' && !hasOwn(one));
  for (const one of selected) yield* suspects(one, 'outer', output === 'used' && !isCorrelated);
}

const suspects = (expression: Node, kind: Suspect['kind'], isCertain: boolean): readonly Suspect[] =>
  columnsIn(expression).flatMap(({ node, depth }) =>
    depth === 0 && node.type === 'VAR' ? [{ node, kind, isCertain }] : [],
  );

/** The operands of `and`, `or` and `not` in `where` and `on`. */
function conditionsIn(node: Node): readonly Node[] {
  if (node.type === 'RANGETBLREF') return [];
  const isGroup = ['FROMEXPR', 'JOINEXPR', 'BOOLEXPR'].includes(node.type);
  return isGroup ? childrenOf(node, 'fromlist', 'larg', 'rarg', 'quals', 'args').flatMap(conditionsIn) : [node];
}

interface Column {
  readonly node: Node;
  /** 0 for a column of the query that has the expression, and more for outer queries. */
  readonly level: number;
  /** The number of subqueries of the expression that are around it. */
  readonly depth: number;
}

/** `count(*)` and window functions read the rows of a query too. */
const LEVELS: { readonly [type: string]: (node: Node) => number } = {
  VAR: (node) => numberOf(node, 'varlevelsup'),
  AGGREF: (node) => numberOf(node, 'agglevelsup'),
  WINDOWFUNC: () => 0,
};

function columnsIn(node: Node, depth = 0): readonly Column[] {
  const level = (LEVELS[node.type]?.(node) ?? -1) - depth;
  const inner = childrenOf(node).flatMap((child) => columnsIn(child, depth + Number(node.type === 'QUERY')));
  return level >= 0 ? [{ node, level, depth }, ...inner] : inner;
}

const hasOwn = (expression: Node): boolean => columnsIn(expression).some(({ level }) => level === 0);

function comparesWithItself(condition: Node): boolean {
  const [left, right] = childrenOf(condition, 'args').map(textOf);
  return ['OPEXPR', 'DISTINCTEXPR'].includes(condition.type) && left === right;
}

const textOf = (value: Node | string): string =>
  typeof value === 'string'
    ? value
    : `{${value.type} ${[...value.fields].flatMap(([name, values]) => (name === 'location' ? [] : values.map(textOf)))}}`;

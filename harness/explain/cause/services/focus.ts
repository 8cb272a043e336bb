/**
 * Chooses what an explanation shows of a run with many requests, or with requests of many statements: the requests that
 * have written the row of the rule, and of their statements those that collide. The choice is an estimate.
 */

import type { NodeId } from '../../../../targets/runtime.ts';
import { isDistinct } from '../../../workloads/api/witness.ts';
import { type Access, accessOf } from './databases/access.ts';
import { namesOf, wordsOf } from './databases/noise.ts';
import { type BrokenRule, rowIdOf, ruleQueryIn, writersOf } from './databases/row-writers.ts';
import type { Told } from './databases/timeline.ts';
import type { Exchange } from './exchange.ts';
import { type Mark, staleReadIn, type Used } from './stale-read.ts';

/** What the checker knows about a violation. */
export interface Witnessed {
  readonly operations: readonly { readonly client: NodeId; readonly fromNs: number }[];
  /** They were chosen only by their time. */
  readonly isGuess: boolean;
  readonly rule: BrokenRule | undefined;
  /** The run was shrunk, so the failure needs each of its requests. */
  readonly needsAll: boolean;
  /** Only what was sent in this time is shown. At `places`, the episode differs from a serial order. */
  readonly episode?:
    | { readonly fromNs: number; readonly untilNs: number; readonly places: readonly string[] }
    | undefined;
}

export interface Focus {
  /** In the order of their arrival. */
  readonly requests: readonly Exchange[];
  /** In the order of the run. */
  readonly statements: readonly Told[];
  /** The number of statements of these requests that are left out. */
  readonly skipped: number;
  /** Whether statements have named the requests. Otherwise they are those of the checker. */
  readonly hasWriters: boolean;
  /** In an episode: the statements that make the race. */
  readonly marks: ReadonlyMap<Told, Mark>;
}

/** More columns do not fit into a terminal. */
const MAX_REQUESTS = 4;
const MAX_WITNESSES = 6;
/** A request with at most so many statements is shown whole. */
const SHORT_REQUEST = 8;
/** Of a longer one: the statements beside those that wrote the row, and that begin and end transactions. */
const COLLIDING = 4;

/** `own` are the statements of the service since the first request, and `all` those of the run. */
export function focusOf(
  witnessed: Witnessed,
  {
    all,
    own,
    requests,
  }: { readonly all: readonly Told[]; readonly own: readonly Told[]; readonly requests: readonly Exchange[] },
): Focus {
  const { rule } = witnessed;
  const used = own.map((one) => ({ ...one, access: accessOf(one.statement) }));
  const query = rule && ruleQueryIn(all, rule);
  const asked = query && accessOf(query.statement);
  const writes = used.filter(
    ({ access, statement: { result }, began }) =>
      access.written.length > 0 && (result?.kind ?? 'something') === 'something' && began.timeNs <= (rule?.atNs ?? 0),
  );
  const writers = rule === undefined ? [] : writersOf(writes, rule.row, asked);
  const inTables = writes.filter(({ access }) => access.written.some((table) => asked?.tables.includes(table)));
  const isFew = witnessed.needsAll || requests.length <= MAX_REQUESTS;
  const chosen = isFew ? requests : requestsOf(witnessed, { writers, inTables }, requests);
  const ofRequests = Map.groupBy(used, ({ request }) => request);
  const lists = chosen.map((request) => ofRequests.get(request) ?? []);
  const row = rule?.row.map(([, value]) => value) ?? [];
  const suspects = [...(witnessed.episode?.places ?? []), ...(asked?.tables ?? [])];
  const marks = staleReadIn(witnessed.episode ? lists : [], suspects);
  const kept = new Set([
    ...withTransactions(new Set(marks.keys()), used),
    ...lists.flatMap((list) => colliding(list, { others: lists.filter((one) => one !== list), writers, asked, row })),
    ...(isFew ? (ofRequests.get(undefined) ?? []) : related(used, chosen, row, writers)),
  ]);
  return {
    requests: chosen.toSorted((a, b) => arrivalOf(a) - arrivalOf(b)),
    statements: used.filter((one) => kept.has(one)),
    skipped: lists.flat().filter((one) => !kept.has(one) && one.statement.role !== 'setup').length,
    hasWriters: writers.length > 0,
    marks,
  };
}

const arrivalOf = ({ received }: Exchange): number => received?.order ?? 0;
const endOf = ({ answer }: Exchange): number => answer?.sent.order ?? Number.POSITIVE_INFINITY;
const overlap = (a: Exchange, b: Exchange): boolean => a !== b && arrivalOf(a) < endOf(b) && arrivalOf(b) < endOf(a);

function requestsOf(
  { operations, isGuess }: Witnessed,
  { writers, inTables }: { readonly writers: readonly Used[]; readonly inTables: readonly Used[] },
  requests: readonly Exchange[],
): readonly Exchange[] {
  const named = operations.flatMap(
    ({ client, fromNs }) =>
      requests.find(({ from, received }) => from === client && (received?.timeNs ?? 0) >= fromNs) ?? [],
  );
  const own = latestOf(writers);
  if (own.length > 1) return own;
  const others = isGuess && inTables.length > 0 ? latestOf(inTables, own[0]) : named.slice(own.length - MAX_WITNESSES);
  return [...new Set([...own, ...others])];
}

/**
 * The rule held at the check before, so late writes matter, and a race needs two requests at once. After those come the
 * other writes of the same rows. With `beside`, only the requests that overlap this one count.
 */
function latestOf(writes: readonly Used[], beside?: Exchange): readonly Exchange[] {
  const requestsIn = (some: readonly Used[]) => [...new Set(some.toReversed().flatMap(({ request }) => request ?? []))];
  const all = requestsIn(writes).filter((one) => beside === undefined || overlap(one, beside));
  // A request without an answer overlaps all later ones.
  const races = (a: Exchange, b: Exchange): boolean => overlap(a, b) && endOf(a) + endOf(b) < Number.POSITIVE_INFINITY;
  const last = all.find((one) => all.some((other) => races(one, other)));
  const pair = last === undefined ? [] : [last, ...all.filter((one) => races(one, last)).slice(0, 1)];
  const ids = new Set(writes.filter(({ request }) => pair.some((one) => one === request)).map(rowIdOf));
  const sameRows = requestsIn(writes.filter((one) => rowIdOf(one) !== undefined && ids.has(rowIdOf(one))));
  return [...new Set([...pair, ...sameRows, ...all])].slice(0, MAX_REQUESTS);
}

/** The work of the background that has a value of the row, or one that only these requests have used. */
function related(
  used: readonly Used[],
  chosen: readonly Exchange[],
  row: readonly string[],
  writers: readonly Used[],
): readonly Used[] {
  const isChosen = ({ request }: Used): boolean => chosen.some((one) => one === request);
  const common = new Set(used.filter((one) => one.request !== undefined && !isChosen(one)).flatMap(namesOf));
  const own = used.filter(isChosen).flatMap(namesOf);
  const words = new Set([...row.filter(isDistinct), ...own.filter((word) => !common.has(word))]);
  const first = Math.min(...chosen.map(arrivalOf), writers[0]?.began.order ?? Number.POSITIVE_INFINITY);
  const free = used.filter(({ request, began }) => request === undefined && began.order >= first);
  const found = new Set(free.filter((one) => writers.includes(one) || wordsOf(one).some((word) => words.has(word))));
  return withTransactions(found, free);
}

interface Collision {
  /** The statements of each other request that is shown. */
  readonly others: readonly (readonly Used[])[];
  readonly writers: readonly Used[];
  /** The query of the rule. */
  readonly asked: Access | undefined;
  readonly row: readonly string[];
}

/** Of a long request: its writes of the row, its errors, and what it has read of that which the others write. */
function colliding(list: readonly Used[], { others, writers, asked, row }: Collision): readonly Used[] {
  const work = list.filter(({ statement }) => statement.role === 'work');
  if (work.length <= SHORT_REQUEST) return list;
  const foreign = others.flat().filter(({ access }) => access.written.length > 0);
  const tables = new Set([...(asked?.tables ?? []), ...foreign.flatMap(({ access }) => access.written)]);
  const shared = new Set(
    foreign.flatMap(({ access }) => access.cells.map(([name, value]) => `${access.written[0]} ${name} ${value}`)),
  );
  const read = new Set(others.flat().flatMap(({ access }) => access.tables));
  const changed = new Set([...writers.flatMap(({ access }) => access.updated), ...(asked?.tested ?? [])]);
  const own = work.filter((one) => writers.includes(one));
  const lastWrite = own.at(-1)?.began.order ?? Number.POSITIVE_INFINITY;
  const worth = (one: Used): number => {
    const { access, statement, began } = one;
    const { sql = '', result } = statement;
    if (!access.tables.some((table) => tables.has(table)) && !access.written.some((table) => read.has(table))) return 0;
    const signs: readonly (readonly [weight: number, holds: boolean])[] = [
      [2, access.cells.some(([, value]) => row.includes(value))],
      [2, access.tested.some((column) => column !== 'id' && changed.has(column))],
      // A check before a write asks how many there are, or whether something exists.
      [2, /\b(?:count|sum|max|exists)\s*\(|\bfor (?:no key )?update\b/i.test(sql)],
      [1, result?.kind === 'nothing'],
      [1, asked?.tables.includes(access.tables[0] ?? '') === true],
      [
        2,
        access.cells.some(([name, value]) => isDistinct(value) && shared.has(`${access.tables[0]} ${name} ${value}`)),
      ],
    ];
    return signs.reduce((sum, [weight, holds]) => sum + weight * Number(holds), 1) / (began.order < lastWrite ? 1 : 2);
  };
  const ranked = work
    .filter((one, at) => !own.includes(one) && !work.slice(at + 1).some((later) => isRepeat(one, later, lastWrite)))
    .map((one) => ({ one, worth: worth(one) }))
    .sort((a, b) => b.worth - a.worth)
    .filter((one, _, [first]) => one.worth > (first?.worth ?? 0) / 2);
  const certain = work.filter(
    ({ statement: { sql = '', result } }) => result?.kind === 'error' || /\bpg_(?:try_)?advisory/i.test(sql),
  );
  const best = ranked.length === 0 && own.length === 0 ? work.slice(-COLLIDING) : ranked.map(({ one }) => one);
  return withTransactions(
    new Set([...own.slice(-COLLIDING), ...certain.slice(0, COLLIDING), ...best.slice(0, COLLIDING)]),
    list,
  );
}

/** An ORM loads the same object many times. The last time before the write decides. */
const isRepeat = (one: Used, later: Used, lastWrite: number): boolean =>
  later.began.order < lastWrite &&
  one.statement.sql === later.statement.sql &&
  one.exchange.text === later.exchange.text;

/** Adds the statements that begin and end their transactions. */
function withTransactions(chosen: ReadonlySet<Used>, among: readonly Used[]): readonly Used[] {
  const transactions = new Set([...chosen].flatMap(({ statement }) => statement.transaction ?? []));
  return among.filter(
    (one) => chosen.has(one) || (one.statement.role === 'control' && transactions.has(one.statement.transaction ?? '')),
  );
}

/**
 * The rows of an explanation for the statements of a service, in the order in which its databases ran them. A statement
 * that waits while others run has two rows: where it began, and where it ended.
 */
import { nsToMs } from '../../../../core/time.ts';
import { count, duration } from '../../../../core/wording.ts';
import type { Frame } from '../../../../environments/service-records.ts';
import { columnName } from '../../../../workloads/api/witness.ts';
import { type Attribution, isClient } from '../attribution.ts';
import type { Moment } from '../connections.ts';
import type { Exchange, Statement } from '../exchange.ts';
import { shortened } from '../protocols.ts';
import type { Row, StatementParts } from '../waits.ts';
import { accessOf } from './access.ts';
import { withoutNoise } from './noise.ts';
import { narrowText } from './postgres-text.ts';
import { canBlock, type Told, toldOf } from './timeline.ts';

interface Known {
  readonly attribution: Attribution;
  /** The requests of the clients. */
  readonly requests: readonly Exchange[];
}

/** `own` are those that the service has sent since the first request, and not for the harness. */
export function statementsOf(exchanges: readonly Exchange[], known: Known) {
  const all = toldOf(exchanges, known.attribution);
  const firstOrder = known.requests.reduce(
    (first, { received }) => Math.min(first, received?.order ?? first),
    Number.POSITIVE_INFINITY,
  );
  const own = all.filter(({ began, exchange }) => {
    const root = known.attribution.rootOf(exchange);
    return (
      began.order > firstOrder && !isClient(exchange.to) && exchange.sent !== undefined && root?.from !== 'harness'
    );
  });
  return { all, own };
}

/** `all` are the statements of the run. */
export function statementRows(ofService: readonly Told[], all: readonly Told[]) {
  const shown = withoutNoise(ofService, all);
  const rankOf = columnRanks(shown);
  const told = withWholeMultis(shown, all).map((one) => withNarrowRows(one, rankOf));
  const numbers = [...new Set(told.flatMap(({ statement }) => statement.transaction ?? []))];
  const numberOf = ({ transaction }: Statement) =>
    transaction === undefined ? undefined : numbers.indexOf(transaction) + 1;
  return {
    rows: told.flatMap((one) => rowsOf(one, all, numberOf)),
    omitted:
      ofService.filter(({ statement }) => statement.role !== 'setup').length -
      shown.filter(({ statement }) => statement.role !== 'setup').length,
  };
}

/** A race shows in the columns that the statements change. After those come the ones that name a row. */
function columnRanks(shown: readonly Told[]): (column: string) => number {
  const accesses = shown.map(({ statement }) => accessOf(statement));
  const updated = new Set(accesses.flatMap((access) => access.updated));
  const tested = new Set(accesses.flatMap((access) => access.tested));
  return (column) => {
    // An ORM calls the column `state` of a joined table `order_state`.
    const names = [column, column.replace(/^.*_/, '')].map(columnName);
    const isIn = (some: ReadonlySet<string>): boolean => names.some((name) => some.has(name));
    return column === 'id' ? 3 : isIn(updated) ? 2 : Number(isIn(tested));
  };
}

function withNarrowRows(told: Told, rankOf: (column: string) => number): Told {
  const [{ exchange }, { wide, kind } = {}] = [told, told.statement.result];
  if (wide === undefined || kind === 'error' || exchange.answer === undefined) return told;
  return { ...told, exchange: { ...exchange, answer: { ...exchange.answer, text: narrowText(wide, rankOf) } } };
}

const MAX_QUEUED = 8;

/** Redis runs the commands from MULTI to EXEC at once, so they get one row. */
function withWholeMultis(shown: readonly Told[], all: readonly Told[]): readonly Told[] {
  const ends = shown.filter(({ statement }) => statement.system === 'redis' && statement.verb === 'EXEC');
  const whole = new Set(ends.flatMap(({ statement }) => statement.transaction ?? []));
  return shown.flatMap((one) => {
    const { exchange, statement } = one;
    if (!whole.has(statement.transaction ?? '')) return [one];
    if (!statement.endsTransaction) return [];
    const queued = all.filter(
      (other) => other.statement.transaction === statement.transaction && other.statement.role !== 'control',
    );
    const texts = queued.slice(0, MAX_QUEUED).map(({ exchange: { text, answer } }) => {
      return exchange.answer === undefined || answer === undefined ? text : `${text} -> ${answer.text}`;
    });
    const more = queued.length > MAX_QUEUED ? [`${queued.length - MAX_QUEUED} more`] : [];
    const text = ['MULTI', ...texts, ...more, exchange.text].join('; ');
    return [{ ...one, exchange: { ...exchange, text }, statement: { ...statement, transaction: undefined } }];
  });
}

type NumberOf = (statement: Statement) => number | undefined;

function rowsOf(told: Told, all: readonly Told[], numberOf: NumberOf): readonly Row[] {
  const { exchange, statement, client, isBackground, began, repeats } = told;
  const { from, to, received, answer } = exchange;
  const owner = { client, ...(isBackground && { isBackground }), frames: framesOf(told, all) };
  if (statement.isPush) {
    const text = `${from} to ${to}: ${exchange.text}${received === undefined ? ` (${to} never reads it)` : ''}`;
    return [{ ...owner, at: began, node: to, kind: 'reply', text }];
  }
  const transaction = numberOf(statement);
  const row = (at: Moment, kind: Row['kind'], parts: Pick<StatementParts, 'text' | 'result' | 'state'>): Row => {
    const head = `${from} to ${to}: ${transaction === undefined ? '' : `[T${transaction}] `}${parts.text}`;
    const text = `${head}${parts.result && ` -> ${parts.result}`}`;
    return { ...owner, at, node: from, kind, text, statement: { database: to, ...parts, transaction } };
  };
  const notes = [
    ...(repeats === undefined ? [] : [`and ${count(repeats, 'times')} in between`]),
    ...(answer?.isRead === false ? [`${from} never reads the answer`] : []),
    ...(isLeftOpen(told, all) ? [`T${transaction} is never committed`] : []),
  ];
  const noted = (result: string, ...more: string[]): string =>
    [result, ...[...more, ...notes].map((note) => `(${note})`)].join(' ').trim();
  const { text } = exchange;
  if (answer === undefined) {
    const dropped = isDropped(told, all) ? [`${from} connects again, and does not repeat it`] : [];
    const result = noted(received === undefined ? `${to} never reads it` : 'no answer', ...dropped);
    return [row(began, 'call', { text, result, state: 'unanswered' })];
  }
  const state = statement.result?.kind === 'error' ? 'failed' : 'done';
  const ms = nsToMs(answer.sent.timeNs - began.timeNs);
  const others = all.filter((one) => one.exchange.to === to && one.statement.connection !== statement.connection);
  const isDuring = (at: Moment | undefined): boolean =>
    at !== undefined && at.order > began.order && at.order < answer.sent.order;
  const hasEnded = (one: Told): boolean => statement.system === 'postgres' && isDuring(one.exchange.answer?.sent);
  if (!others.some((one) => hasEnded(one) || (one.exchange.received !== undefined && isDuring(one.began)))) {
    const result = noted(answer.text, ...(ms < MIN_TOLD_MS ? [] : [`takes ${duration(ms)}`]));
    return [row(began, 'call', { text, result, state })];
  }
  const waits = waitOf(statement, exchange);
  const [holder, another] = others.filter((one) => one.statement.endsTransaction && hasEnded(one));
  const ended =
    waits === LOCK && holder !== undefined && another === undefined && state === 'done' && numberOf(holder.statement);
  const after = `after ${duration(ms)}${ended ? `, when T${ended} has ended` : ''}`;
  return [
    row(began, 'call', { text, result: waits, state: 'waiting' }),
    row(answer.sent, 'reply', { text: shortened(text, 40), result: noted(answer.text || 'done', after), state }),
  ];
}

/**
 * A few lines of the user may only start an application that lives in a package. Then they are missing, or the same for
 * statements from many places, and the lines of the package say more.
 */
function framesOf({ exchange: { sent }, statement, request }: Told, all: readonly Told[]): Row['frames'] {
  const { packageFrames = [], call } = statement;
  const frames = sent?.frames ?? [];
  if (packageFrames.length === 0 || (frames.length > 0 && request === undefined)) return frames;
  const ofCall = all.filter((one) => one.statement.call === call && one.statement.role === 'work');
  const stacks = new Set(ofCall.map((one) => (one.statement.packageFrames ?? []).map(placeOf).join()));
  if (frames.length > 0 && stacks.size < MIN_STACKS) return frames;
  // A line that most statements pass, as for tracing, is no caller to look at.
  const isCommon = (frame: Frame): boolean =>
    stacks.size >= MIN_STACKS &&
    [...stacks].filter((stack) => stack.includes(placeOf(frame))).length > 0.7 * stacks.size;
  return packageFrames.filter((frame, at) => at === 0 || !isCommon(frame)).slice(0, MAX_PACKAGE_LINES);
}

const placeOf = ({ file, line }: Frame): string => `${file}:${line};`;

const MIN_STACKS = 3;
const MAX_PACKAGE_LINES = 4;
/** A shorter time is usual for a write to the disk. */
const MIN_TOLD_MS = 20;
const LOCK = 'waits for a lock';

/** A statement that commits waits for the disk, so nothing shows whether it has also waited for a lock. */
function waitOf(statement: Statement, { text, answer }: Exchange): string {
  const { system, verb, transaction, endsTransaction, isBatched } = statement;
  if (system === 'redis') return canBlock(statement) ? 'blocks' : 'in progress';
  if (/^error (?:40P01|55P03)/.test(answer?.text ?? '')) return LOCK;
  const mayCommit = transaction === undefined ? !/^select pg_advisory/i.test(text) : endsTransaction;
  return mayCommit || isBatched || verb === 'COPY' || /pg_sleep/i.test(text) ? 'in progress' : LOCK;
}

/** Drivers of Redis send an open command again on the next connection, unless they reject it or forget it. */
function isDropped({ exchange, statement }: Told, all: readonly Told[]): boolean {
  const { sent, to, text } = exchange;
  if (statement.system !== 'redis' || statement.role !== 'work' || sent === undefined) return false;
  const own = all.filter((one) => one.exchange.to === to && one.exchange.sent?.process === sent.process);
  const isLater = (one: Told): boolean => (one.exchange.sent?.order ?? 0) > sent.order;
  const old = new Set(own.filter((one) => !isLater(one)).map((one) => one.statement.connection));
  // A script may be sent by its hash once, and whole the other time.
  const isSame = (one: Told): boolean =>
    one.exchange.text.replace('EVALSHA', 'EVAL') === text.replace('EVALSHA', 'EVAL');
  return (
    own.some((one) => !old.has(one.statement.connection) && one.exchange.answer !== undefined) &&
    !own.some((one) => isLater(one) && isSame(one))
  );
}

/** The last statement of a transaction whose end is never sent. */
function isLeftOpen({ statement }: Told, all: readonly Told[]): boolean {
  if (statement.transaction === undefined || statement.endsTransaction) return false;
  const own = all.filter((one) => one.statement.transaction === statement.transaction);
  return own.at(-1)?.statement === statement && own.every((one) => !one.statement.endsTransaction);
}

/** Puts the statements of a run into the order in which their databases began them, and finds the client of each. */
import type { NodeId } from '../../../../../targets/runtime.ts';
import { type Attribution, isClient } from '../attribution.ts';
import type { End, Moment } from '../connections.ts';
import type { Exchange, Statement } from '../exchange.ts';

export interface Told {
  readonly exchange: Exchange;
  readonly statement: Statement;
  readonly client: NodeId | undefined;
  /** The request of a client in whose context it was sent, also if that does not prove whose it is. */
  readonly request: Exchange | undefined;
  readonly isBackground: boolean;
  /** When the database began it. If it never did: when it was sent. */
  readonly began: Moment;
  /** How often it ran in the same way right before, without a row. */
  readonly repeats?: number;
}

export function toldOf(exchanges: readonly Exchange[], attribution: Attribution): readonly Told[] {
  const before = new Map<End, Told>();
  const beginnings = new Map<string | undefined, Told>();
  const all = exchanges.flatMap((exchange) => {
    const { statement, sent, received } = exchange;
    const at = statement?.isPush
      ? (received ?? sent)
      : (startOf(received, statement && before.get(statement.connection)) ?? sent);
    if (statement === undefined || at === undefined) return [];
    // A request that has begun a transaction does not send the statements of others in it.
    const first = beginnings.get(statement.transaction);
    const isInOwn = sent?.context !== undefined && first?.exchange.sent?.context === sent.context;
    const owner = attribution.rootOf(exchange)?.from ?? (isInOwn ? first?.client : undefined);
    const client = isClient(owner ?? '') && !statement.isPush ? owner : undefined;
    const isFree = statement.call !== undefined && sent?.context === undefined;
    const isBackground =
      statement.isPush === true || isFree || (sent !== undefined && !attribution.serves(sent.process));
    const root = statement.isPush ? undefined : attribution.contextOf(exchange);
    const request = isClient(root?.from ?? '') ? root : undefined;
    const told = { exchange, statement, client, request, isBackground, began: at };
    if (!statement.isPush) before.set(statement.connection, told);
    if (first === undefined && statement.transaction !== undefined) beginnings.set(statement.transaction, told);
    return [told];
  });
  return all.sort((a, b) => a.began.order - b.began.order);
}

/** A server begins a statement when it has read it, and has ended the one before it on the connection. */
function startOf(received: Moment | undefined, before: Told | undefined): Moment | undefined {
  if (received === undefined || before?.exchange.received === undefined) return received;
  const ended = before.exchange.answer?.sent;
  const free =
    ended !== undefined && ended.timeNs > before.began.timeNs && canBlock(before.statement) ? ended : before.began;
  return free.order > received.order ? free : received;
}

export const canBlock = ({ system, verb }: Statement): boolean =>
  system === 'postgres' || /^(?:B[LRZ]\w+|XREAD\w*|WAIT\w*)$/.test(verb);

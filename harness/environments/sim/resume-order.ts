/**
 * Orders the events that a pause has held back. A process that wakes up finds its sockets, timers and disk ready together,
 * so it may begin with any of them. The events of one source keep their order.
 */
import { TIMERS } from '../choice.ts';

interface HeldEvent {
  /** Undefined for the work that the pause has interrupted, which goes on first. */
  readonly source: string | undefined;
  isStale(): boolean;
}

interface Rules {
  /** SIGCONT interrupts the `epoll_wait` of libuv, which then runs its overdue timers before it polls again. */
  readonly runsTimersFirst: boolean;
  /** Returns the sources that come before the others. */
  choose(waiting: readonly string[]): readonly string[] | undefined;
}

export function inResumeOrder<E extends HeldEvent>(held: readonly E[], { runsTimersFirst, choose }: Rules): E[] {
  const fixed: readonly (string | undefined)[] = runsTimersFirst ? [TIMERS, undefined] : [undefined];
  const sources = new Set(held.flatMap((event) => (event.isStale() ? [] : (event.source ?? []))));
  const open = [...sources].filter((source) => !fixed.includes(source));
  const chosen = open.length > 1 ? (choose(open) ?? []) : [];
  const ranks = new Map([...fixed, ...chosen].map((source, rank) => [source, rank]));
  const rankOf = ({ source }: E): number => ranks.get(source) ?? ranks.size;
  return held.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/**
 * Completes the events of histories that say less than Jepsen's: processes that have a name or are missing, and
 * transactions without invocations, as in Elle's examples. Nothing is invented: what the file lacks is reported as a
 * fact, so that no level is said to hold that depends on it.
 */
import { type Facts, malformed } from '../decoded.ts';
import { type Edn, type RawEvent, UNNUMBERED } from '../edn.ts';

export interface Prepared {
  readonly events: readonly RawEvent[];
  readonly facts?: Facts;
}

/** The lowest process number above all that the events use. */
export const firstFreeProcess = (events: readonly RawEvent[]): number =>
  events.reduce((free, { process }) => (process === 'nemesis' ? free : Math.max(free, process + 1)), 0);

/** Gives each name a number of its own, and each transaction without a process a new process. */
export function numberProcesses(events: readonly RawEvent[], file: string): Prepared {
  if (!events.some(({ process }) => process === UNNUMBERED)) return { events };
  let next = firstFreeProcess(events);
  const numbers = new Map<string, number>();
  let open: { readonly process: number; readonly line: number } | undefined;
  let hasSessions = true;
  const numberOf = ({ processName, type, line }: RawEvent): number => {
    if (processName !== undefined) {
      const number = numbers.get(processName) ?? next++;
      numbers.set(processName, number);
      return number;
    }
    hasSessions = false;
    if (type === 'invoke' && open !== undefined) {
      const problem = `expected a process, because the transaction of line ${open.line} is still open, got nothing`;
      throw malformed(file, line, problem);
    }
    const process = open?.process ?? next++;
    open = type === 'invoke' ? { process, line } : undefined;
    return process;
  };
  const numbered = events.map((event) =>
    event.process === UNNUMBERED ? { ...event, process: numberOf(event) } : event,
  );
  return { events: numbered, facts: hasSessions ? {} : { lacksSessions: true } };
}

/**
 * Adds the invocations to a history of transactions that has none. All operations overlap: they get the same time, and
 * intervals are closed. Only the order within each process is left.
 */
export function addInvocations(events: readonly RawEvent[]): Prepared {
  if (events.some(({ process, type }) => type === 'invoke' && process !== 'nemesis')) return { events };
  if (!events.some(({ process, f }) => f === 'txn' && process !== 'nemesis')) return { events };
  const paired = events.flatMap((event): RawEvent[] => {
    if (event.process === 'nemesis') return [];
    const { error: _, ...call } = event;
    return [
      { ...call, type: 'invoke', value: withoutResults(event.value), time: 0 },
      { ...event, time: 0 },
    ];
  });
  // If all times were equal, the order of the file would count as real time.
  const last = paired.pop();
  return { events: last === undefined ? paired : [...paired, { ...last, time: 1 }], facts: { lacksRealTime: true } };
}

const READS: ReadonlySet<Edn> = new Set(['r', 'read', 'rp']);

function withoutResults(value: Edn): Edn {
  if (!Array.isArray(value)) return value;
  return value.map((op: Edn) => (Array.isArray(op) && READS.has(op[0]) ? [op[0], op[1], null] : op));
}

/**
 * The changes of node states during a run, stored in states.jsonl with one line per change. Reports use them to explain
 * failures. Checkers do not use them.
 */
import { UserError } from '../harness/core/errors.ts';

export interface NodeState {
  readonly up: boolean;
  readonly paused: boolean;
  /** The last role that the node reported. While the node is down, it is missing or `FINISHED`. */
  readonly role?: string;
  readonly primary?: boolean;
  readonly term?: number;
  /** The shards that it leads, if it reports them. */
  readonly shards?: readonly (string | number)[];
  /** Missing while the clock is correct. */
  readonly clock?: ClockError;
}

/** The difference between a node's wall clock and the true time. */
export interface ClockError {
  /** How far the clock was ahead of the true time when this change happened, without the strobe. */
  readonly offsetMs: number;
  /** How much faster the clock runs since then, in parts per million. */
  readonly ppm: number;
  /** Extra offset in every second period of a strobe fault. */
  readonly strobeMs: number;
}

export interface StateChange extends NodeState {
  /** Nanoseconds since the start of the run. */
  readonly time: number;
  readonly node: string;
}

/** The role of a service that runs once, after it has ended with exit code 0. */
export const FINISHED = 'finished';

/** Such a node is not up, but it has not crashed. */
export const hasFinished = ({ up, role }: { readonly up: boolean; readonly role?: string | undefined }): boolean =>
  !up && role === FINISHED;

/** Without the states of each node before its first start. It is not up then, but it has not crashed. */
export function sinceFirstStart<State extends StateChange>(changes: readonly State[]): readonly State[] {
  const started = new Set<string>();
  return changes.filter(({ node, up }) => (up ? started.add(node) : started).has(node));
}

export function sameState(a: NodeState, b: NodeState): boolean {
  return (
    a.up === b.up &&
    a.paused === b.paused &&
    a.role === b.role &&
    a.primary === b.primary &&
    a.term === b.term &&
    (a.shards === b.shards || String(a.shards) === String(b.shards)) &&
    a.clock?.offsetMs === b.clock?.offsetMs &&
    a.clock?.ppm === b.clock?.ppm &&
    a.clock?.strobeMs === b.clock?.strobeMs
  );
}

export const encodeState = (change: StateChange): string => JSON.stringify(change);

/**
 * Decodes states.jsonl. Ignores an incomplete last line, which remains if the run was killed. Throws a UserError for
 * any other invalid line.
 */
export function decodeStates(text: string, source: string): readonly StateChange[] {
  const lines = text.split('\n');
  const last = lines.pop();
  const changes = lines.map((line, index) => {
    const change = parseChange(line);
    if (change !== undefined) return change;
    throw new UserError(
      `${source}:${index + 1}: expected a node state, got ${line.slice(0, 80)}; the file was damaged or edited`,
    );
  });
  const lastChange = last === undefined || last === '' ? undefined : parseChange(last);
  return lastChange === undefined ? changes : [...changes, lastChange];
}

function parseChange(line: string): StateChange | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return isChange(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function isChange(value: unknown): value is StateChange {
  if (typeof value !== 'object' || value === null) return false;
  const { time, node, up, paused } = value as { readonly [name: string]: unknown };
  return typeof time === 'number' && typeof node === 'string' && typeof up === 'boolean' && typeof paused === 'boolean';
}

/** Each node once, n2 before n10. */
export const nodesIn = (records: readonly { readonly node?: string | undefined }[] = []): string[] =>
  [...new Set(records.flatMap(({ node }) => node ?? []))].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));

/** What the states of the nodes show about a cluster that does not serve. */
export interface Standstill {
  readonly kind: 'no-leader' | 'no-commit' | 'replica-behind' | 'request-hangs';
  readonly sentence: string;
  readonly behind?: readonly string[];
}

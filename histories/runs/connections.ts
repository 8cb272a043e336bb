/** Reads and writes connections.json, which says what became of the TCP connections of unchanged programs in the simulation. */
import { join } from 'node:path';
import { UserError } from '../../harness/core/errors.ts';
import { listOf, number, object, optional, text, whole } from '../shape.ts';
import { readJsonIfExists, writeFileAtomically } from './json-file.ts';

const KINDS = ['opened', 'refused', 'closed', 'reset', 'held'] as const;

export interface ConnectionEvent {
  readonly timeNs: number;
  readonly kind: (typeof KINDS)[number];
  /** The host that has acted, or whose data was held up. */
  readonly from: string;
  readonly to: string;
  /** The end that listens, such as `n2:2380`. */
  readonly server: string;
  /** When the data that was held up arrived. Missing if it never did. */
  readonly untilNs?: number;
}

export interface ConnectionLog {
  /** In the order of time. */
  readonly events: readonly ConnectionEvent[];
  /** The number of earlier events that were not kept. */
  readonly omitted: number;
}

const isEvent = object({
  timeNs: number,
  kind: (value) => KINDS.some((kind) => kind === value),
  from: text,
  to: text,
  server: text,
  untilNs: optional(number),
});
const isLog = object({ events: listOf(isEvent), omitted: whole });

const pathOf = (run: string): string => join(run, 'connections.json');

export function writeConnections(run: string, { events, omitted }: ConnectionLog): void {
  const lines = events.map((event) => JSON.stringify(event)).join(',\n');
  writeFileAtomically(pathOf(run), `{"omitted":${omitted},"events":[\n${lines}\n]}\n`);
}

/** Undefined if the run has no such file. */
export function readConnections(run: string): ConnectionLog | undefined {
  const log = readJsonIfExists(pathOf(run));
  if (log === undefined || isLog(log)) return log as ConnectionLog | undefined;
  throw new UserError(`${pathOf(run)}: expected the events of connections; the file was damaged or edited`);
}

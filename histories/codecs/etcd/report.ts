/**
 * Builds one history from the files of a report of etcd's robustness tests. Each `ClientId` becomes a process, and each
 * watch gets a process of its own. The logs of the members are not needed, because answers name their revisions.
 */
import type { Json } from '../../../harness/core/json.ts';
import type { Op, OpType } from '../../op.ts';
import { type Decoded, malformed } from '../decoded.ts';
import { type Field, objectsOf } from './objects.ts';
import { type Exchange, Records } from './records.ts';

export interface ReportFile {
  /** For messages. */
  readonly name: string;
  text(): AsyncIterable<string>;
}

export interface ReportFiles {
  readonly operations: readonly ReportFile[];
  readonly watches: readonly ReportFile[];
  readonly traffic: ReportFile | undefined;
}

interface Timed extends Exchange {
  /** Undefined for a watch. */
  readonly client: number | undefined;
  readonly start: number;
  readonly end: number;
  readonly file: string;
  readonly line: number;
}

export async function decodeEtcdReport(files: ReportFiles): Promise<Decoded> {
  const records = new Records();
  const all: Timed[] = [];
  async function* recordsIn({ name, text }: ReportFile): AsyncGenerator<Field> {
    let isEmpty = true;
    for await (const record of objectsOf(name, text())) {
      isEmpty = false;
      yield record;
    }
    // etcd writes no file for a client without operations or watches.
    if (isEmpty) throw malformed(name, 1, 'the file is empty, so its records were lost: copy the report again');
  }
  let leftOut = 0;
  for (const source of files.operations) {
    for await (const record of recordsIn(source)) {
      const exchange = records.exchange(record.get('Input'), record.get('Output'));
      if (exchange === undefined) {
        leftOut++;
        continue;
      }
      const [client, start] = [record.get('ClientId').whole(), record.get('Call').whole()];
      // The return of a request that failed means nothing, and old reports invent it.
      const end = exchange.answer === undefined ? start : record.get('Return').whole(Math.max(1, start));
      all.push({
        call: exchange.call,
        answer: exchange.answer,
        client,
        start,
        end,
        file: source.name,
        line: record.line,
      });
    }
  }
  const lastTime = all.reduce((last, { end }) => Math.max(last, end), 0);
  const isUnique = files.traffic !== undefined && (await expectsUniqueRevisions(files.traffic));
  for (const source of files.watches) {
    for await (const record of recordsIn(source)) {
      const exchange = records.watch(record, isUnique);
      const responses = record.get('Responses').list();
      const end = responses.reduce((last, response) => Math.max(last, response.get('Time').whole()), 0) || lastTime;
      if (exchange !== undefined)
        all.push({ ...exchange, client: undefined, start: 0, end, file: source.name, line: record.line });
    }
  }
  records.finish();
  return { history: eventsOf(all), warnings: [], facts: { notes: [noteOf(leftOut)], beginsEmpty: true } };
}

function noteOf(leftOut: number): string {
  const read =
    "Read as a report of etcd's robustness tests: a client's number is its ClientId, and leases never expire.";
  if (leftOut === 0) return read;
  return `${read} Failed reads, failed grants and defragmentations show nothing, and were left out (${leftOut.toLocaleString('en-US')}).`;
}

async function expectsUniqueRevisions({ name, text }: ReportFile): Promise<boolean> {
  for await (const traffic of objectsOf(name, text())) {
    return traffic.get('expectuniquerevision').isTrue() || traffic.get('ExpectUniqueRevision').isTrue();
  }
  return false;
}

function eventsOf(all: Timed[]): readonly Op[] {
  let unused = all.reduce((most, { client = 0 }) => Math.max(most, client), 0) + 1;
  const lastOf = new Map<number, { readonly process: number; readonly timed: Timed }>();
  const events: { index: number; time: number; process: number; type: OpType; f: string; value: Json }[] = [];
  for (const timed of all.sort((a, b) => a.start - b.start)) {
    const { client, call, answer, start, end } = timed;
    const last = client === undefined ? undefined : lastOf.get(client);
    if (last !== undefined && last.timed.end > start) {
      const other = `${last.timed.file}:${last.timed.line}`;
      throw malformed(
        timed.file,
        timed.line,
        `Call: ClientId ${client} still waits for its request at ${other}; is a file there twice?`,
      );
    }
    // A process ends with an unknown outcome.
    const isNew = client === undefined || (last !== undefined && last.timed.answer === undefined);
    const process = isNew ? unused++ : (last?.process ?? client);
    if (client !== undefined) lastOf.set(client, { process, timed });
    const { f, value } = call;
    events.push({ index: 0, time: start, process, type: 'invoke', f, value });
    if (answer === undefined) events.push({ index: 0, time: end, process, type: 'info', f, value });
    else events.push({ index: 0, time: end, process, type: 'ok', f, value: Object.assign({}, value, answer) });
  }
  events.sort((a, b) => a.time - b.time);
  for (const [index, event] of events.entries()) event.index = index;
  return events;
}

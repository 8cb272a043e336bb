/** What is special in the activity of simulated services: packets of TCP and UDP, statements, and calls of `node:fs`. */

import type { Service } from '../../../targets/target.ts';
import { contentIn, plainText } from '../../core/contents.ts';
import { Http2Segments } from '../../environments/sim/os/http2-segments.ts';
import { segmentName } from '../../environments/sim/os/segment-names.ts';
import { dataOf } from '../../environments/sim/os/tcp-segment.ts';
import { datagramName, datagramPayload } from '../../environments/sim/os/udp.ts';
import { callsIn } from '../../environments/wire/http2-text.ts';
import { exchangesOf } from '../cause/services/exchanges.ts';
import type { ActivityStep, Entry } from './activity.ts';
import type { Content } from './arrivals.ts';
import type { ActivityRecorder, Packet } from './recorder.ts';
import { streamPieces } from './stream-pieces.ts';

const NOT_LISTED = 'Not listed: HTTP headers, the acknowledgements of TCP, encrypted data, the contents of files';
export const SERVICE_NOTE = `${NOT_LISTED}, and file calls outside of requests. File calls after the first await of a request may be missing, too.`;
export const UNCHANGED_NOTE = `${NOT_LISTED}, and file calls other than writes and syncs.`;

export function serviceActivity({ records, packets, toNs }: ActivityRecorder, { decodeCall }: Service) {
  const statements = exchangesOf(records).filter(({ statement }) => statement !== undefined);
  const links = new Set(statements.flatMap(({ from, to }) => [`${from} ${to}`, `${to} ${from}`]));
  const steps = statements.flatMap(({ from, to, text, sent, received, answer }) => {
    const atBothEnds = (timeNs: number | undefined, entry: Entry): ActivityStep[] =>
      timeNs === undefined
        ? []
        : [from, to].map((node) => ({ timeNs, node, entries: [{ ...entry, peer: node === from ? to : from }] }));
    return [
      ...atBothEnds((sent ?? received)?.timeNs, { kind: 'query', text }),
      ...atBothEnds(answer?.sent.timeNs, { kind: 'result', text: `${answer?.text} (${text})` }),
    ];
  });
  const files = records.flatMap(({ timeNs, node, record }): ActivityStep[] =>
    record.kind === 'file call'
      ? [{ timeNs, node, entries: [{ kind: 'file', name: record.name, text: plainText(record.files.join(', ')) }] }]
      : [],
  );
  // From the start of the run, because the headers of HTTP/2 depend on all earlier ones.
  const segments = new Http2Segments();
  const pieces = packets.map((one) =>
    one && one.sentNs <= toNs ? segments.read(one.from, one.to, Buffer.from(one.body, 'latin1')) : undefined,
  );
  // The bytes for a database have passwords, which its statements hide.
  const isOfDatabase = ({ from, to }: Packet): boolean => links.has(`${from} ${to}`);
  const others = streamPieces(
    packets.flatMap((one, at) => (one && one.sentNs <= toNs && !pieces[at] && !isOfDatabase(one) ? one : [])),
  );
  const read = (bytes: Uint8Array, packet: Packet): readonly Content[] => {
    const piece = pieces[packet.message];
    if (piece !== undefined) return callsIn(piece, decodeCall);
    const datagram = datagramPayload(bytes);
    if (datagram !== undefined) return [contentIn(datagram, datagramName(bytes))];
    const name = segmentName(bytes);
    if (name === 'ACK' || name === 'SYN-ACK' || (isOfDatabase(packet) && dataOf(bytes) !== undefined)) return [];
    const own = others.get(packet.message) ?? [];
    return own.length === 0
      ? [{ name }]
      : own.map((one) => contentIn(one.bytes, one.start ? plainText(one.start) : name));
  };
  return { steps: [...steps, ...files], read };
}

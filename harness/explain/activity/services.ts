/** What is special in the activity of simulated services: packets of TCP and UDP, statements, and calls of `node:fs`. */

import type { Service } from '../../../targets/target.ts';
import { contentIn, plainText } from '../../core/contents.ts';
import { Http2Segments } from '../../environments/sim/os/http2-segments.ts';
import { segmentName } from '../../environments/sim/os/segment-names.ts';
import { dataOf } from '../../environments/sim/os/tcp-segment.ts';
import { datagramName, datagramPayload, isDatagram } from '../../environments/sim/os/udp.ts';
import { callsIn } from '../../environments/wire/http2-text.ts';
import { exchangesOf } from '../cause/services/exchanges.ts';
import type { ActivityStep, Entry } from './activity.ts';
import type { Content } from './arrivals.ts';
import type { ActivityRecorder, Packet } from './recorder.ts';

export const SERVICE_NOTE =
  'Not listed: HTTP headers, the acknowledgements of TCP, encrypted data, the contents of files, and file calls outside of requests. File calls after the first await of a request may be missing, too.';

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
  const read = (bytes: Uint8Array, { from, to, message }: Packet): readonly Content[] => {
    const piece = pieces[message];
    if (piece !== undefined) return callsIn(piece, decodeCall);
    // The bytes for a database have passwords, which its statements hide.
    const content = links.has(`${from} ${to}`) && dataOf(bytes) !== undefined ? undefined : packetContent(bytes);
    return content === undefined ? [] : [content];
  };
  return { steps: [...steps, ...files], read };
}

const HTTP_START = /^(?:([A-Z]+ \S+) HTTP\/1\.\d|HTTP\/1\.\d ([^\r]+))\r\n/;
const ONE_CHUNK = /^[\da-f]+\r\n([^\r]*)\r\n(?:0\r\n\r\n)?$/i;

function packetContent(bytes: Uint8Array): Content | undefined {
  const [name, data] = isDatagram(bytes)
    ? [datagramName(bytes), datagramPayload(bytes)]
    : [segmentName(bytes), dataOf(bytes)];
  if (data === undefined) return name === 'ACK' || name === 'SYN-ACK' ? undefined : { name };
  const text = Buffer.from(data).toString('latin1');
  const [, request, start = request] = HTTP_START.exec(text) ?? [];
  if (start === undefined) return contentIn(data, name);
  const body = text.split('\r\n\r\n').slice(1).join('\r\n\r\n');
  return contentIn(Buffer.from(ONE_CHUNK.exec(body)?.[1] ?? body, 'latin1'), plainText(start));
}

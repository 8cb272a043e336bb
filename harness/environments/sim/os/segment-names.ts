/** Names a TCP segment by the message that begins in it, for diagrams and for faults that select messages. */
import { hideSecrets } from '../../../core/secrets.ts';
import { statementName } from './statement-names.ts';
import { decodeSegment, encode, HEADER_SIZE, type Segment, sqlCodeOf, typeOf } from './tcp-segment.ts';

const REQUEST = /^([A-Z]{3,8}) ([^\s?]+)[^\s]* HTTP\/1\.[01]\r\n/;
const MAX_PATH = 60;
const RESPONSE = /^HTTP\/1\.[01] (\d{3})/;
/** Enough for the first line of an HTTP message. */
const MAX_FIRST_LINE = 200;

/**
 * The name of a segment for diagrams: `GET /kv/#`, `200`, `sql COMMIT`, or the type of the segment. Numbers are left
 * out, because a diagram has one colour for each name.
 */
export function segmentName(bytes: Uint8Array): string | undefined {
  const type = typeOf(bytes);
  if (type !== 'DATA') return type;
  if (isNameless(bytes)) return type;
  const segment = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const start = segment.toString('latin1', HEADER_SIZE, HEADER_SIZE + MAX_FIRST_LINE);
  const [, method, path] = REQUEST.exec(start) ?? [];
  if (path !== undefined) return `${method} ${pathName(path)}`;
  return RESPONSE.exec(start)?.[1] ?? statementName(decodeSegment(bytes), start) ?? type;
}

/** The same for data that is decoded already. Undefined if it has no name. */
export function nameOf(data: Segment | undefined): string | undefined {
  const name = data && segmentName(encode(data, new Uint8Array(HEADER_SIZE + data.payload.length)));
  return name === 'DATA' ? undefined : name;
}

/** No message of HTTP, Redis or PostgreSQL begins like a chunk of an HTTP stream, with a hexadecimal size. */
function isNameless(bytes: Uint8Array): boolean {
  const [first = 0, second] = [bytes[HEADER_SIZE], bytes[HEADER_SIZE + 1]];
  const isHex = (first >= 0x30 && first <= 0x39) || (first >= 0x61 && first <= 0x66);
  // In a segment of PostgreSQL, the second byte is the highest one of a length.
  return isHex && second !== 0 && sqlCodeOf(bytes) === 0;
}

/** Faults select messages by their names, so a number has the same name if it happens to be a secret. */
export function pathName(path: string): string {
  const nameOf = (text: string): string => text.slice(0, MAX_PATH).replaceAll(/\d+/g, '#');
  const hidden = hideSecrets(path);
  const withoutNumbers = path.replaceAll(/(?<=\/)\d+(?=\/|$)/g, '#');
  return nameOf(hidden !== path && hideSecrets(withoutNumbers) === withoutNumbers ? path : hidden);
}

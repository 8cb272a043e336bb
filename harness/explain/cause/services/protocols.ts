/**
 * Divides the bytes of a connection into messages, and puts them into words. To name the messages of another protocol,
 * add it to `PROTOCOLS`. Databases are read in the folder `databases`, and HTTP/2 in `http2-exchanges.ts`. The bytes of
 * all others are shown as text, one message for each write.
 */

import { HTTPParser } from 'http-parser-js';
import { withoutPasswords } from '../../../core/passwords.ts';
import { hideSecrets } from '../../../core/secrets.ts';
import { count } from '../../../core/wording.ts';
import { type Found, mailsIn, repliesIn } from './smtp.ts';

/** A message within a list of chunks. All numbers are indexes of that list. */
export interface WireMessage {
  /** `PUT /seats/4 17` */
  readonly text: string;
  readonly first: number;
  /** The chunk with which a server begins to handle it. */
  readonly handled: number;
  readonly last: number;
  /** Another protocol follows, such as WebSocket. */
  readonly isLast?: boolean;
}

/** A protocol that answers each request once, and in order. */
export interface WireProtocol {
  /** `start` is the beginning of what the side that connects has sent. */
  recognizes(start: Buffer): boolean;
  requests(chunks: readonly Uint8Array[]): readonly WireMessage[];
  answers(chunks: readonly Uint8Array[], requests: readonly WireMessage[]): readonly WireMessage[];
}

const http: WireProtocol = {
  recognizes: (start) => /^[A-Z-]{3,11} \S+ HTTP\/1\.[01]\r\n/.test(start.toString('latin1')),
  requests: (chunks) => httpMessages(chunks, undefined),
  answers: httpMessages,
};

const asMessage = (found: Found): WireMessage => ({ ...found, text: shortened(found.text), handled: found.last });

const smtp: WireProtocol = {
  recognizes: (start) => /^(?:EHLO |HELO |MAIL FROM:)/i.test(start.toString('latin1')),
  requests: (chunks) => mailsIn(chunks).map(asMessage),
  answers: (chunks) => repliesIn(chunks).map(asMessage),
};

const PROTOCOLS: readonly WireProtocol[] = [http, smtp];
const START_BYTES = 8_192;

export function protocolOf(requests: readonly Uint8Array[]): WireProtocol | undefined {
  const start = Buffer.concat(requests).subarray(0, START_BYTES);
  return PROTOCOLS.find((protocol) => protocol.recognizes(start));
}

/** Reads answers if it gets their requests. A message counts as soon as its head is complete. */
function httpMessages(chunks: readonly Uint8Array[], requests: readonly WireMessage[] | undefined): WireMessage[] {
  const parser = new HTTPParser(requests === undefined ? HTTPParser.REQUEST : HTTPParser.RESPONSE);
  const messages: { head: string; body: Buffer[]; first: number; handled: number; last: number; isLast: boolean }[] =
    [];
  let at = 0;
  let first: number | undefined;
  let open: (typeof messages)[number] | undefined;
  parser[HTTPParser.kOnHeadersComplete] = ({ method, url, statusCode, upgrade }) => {
    const head = requests === undefined ? `${HTTPParser.methods[method]} ${url}` : String(statusCode);
    const isHead = requests?.[messages.length]?.text.startsWith('HEAD ') === true;
    open = { head, body: [], first: first ?? at, handled: at, last: at, isLast: upgrade };
    // A status such as 100 only announces the answer.
    if (requests === undefined || statusCode >= 200 || upgrade) messages.push(open);
    // 1 tells the parser that no body follows, whatever the headers say.
    return isHead || statusCode === 204 || statusCode === 304 ? 1 : 0;
  };
  parser[HTTPParser.kOnBody] = (chunk) => void open?.body.push(chunk);
  parser[HTTPParser.kOnMessageComplete] = () => {
    if (open !== undefined) open.last = at;
    [open, first] = [undefined, undefined];
  };
  for (const [index, chunk] of chunks.entries()) {
    at = index;
    first ??= at;
    if (open !== undefined) open.last = at;
    if (parser.execute(Buffer.from(chunk)) instanceof Error || messages.at(-1)?.isLast === true) break;
  }
  return messages.map(({ head, body, ...where }) => ({
    text: shortened(`${head} ${bytesText(Buffer.concat(body))}`.trim()),
    ...where,
  }));
}

const MAX_TEXT_LENGTH = 100;

/** One line without passwords, and without control characters, so that a message cannot change a terminal. */
export function shortened(text: string, length = MAX_TEXT_LENGTH): string {
  const start = text.slice(0, 4 * MAX_TEXT_LENGTH + 2 * length);
  const characters = [...withoutPasswords(hideSecrets(start)).replaceAll(/\p{C}/gu, '?')];
  return characters.length <= length && start === text
    ? characters.join('')
    : `${characters.slice(0, length).join('')}…`;
}

/** Undefined if the bytes are binary. */
export function textOf(bytes: Uint8Array): string | undefined {
  const text = Buffer.from(bytes).toString().replaceAll(/\s+/g, ' ').trim();
  return /[\p{Cc}\uFFFD]/u.test(text) ? undefined : shortened(text);
}

export const bytesText = (bytes: Uint8Array): string => textOf(bytes) ?? `(${count(bytes.length, 'bytes')})`;

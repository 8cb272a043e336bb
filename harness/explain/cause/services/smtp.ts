/** Reads a connection to a mail server as one message for each mail. The greeting and the login are left out. */
import { countWhile } from '../../../core/lists.ts';

export interface Found {
  readonly text: string;
  readonly first: number;
  readonly last: number;
}

const MAIL = /^MAIL FROM:[^\r]*\r\n((?:RCPT TO:[^\r]*\r\n)+)DATA\r\n([\s\S]*?)\r\n\.\r\n/gim;
/** The reply to a mail follows 354. A stand-in records no other replies. */
const [REPLY, REPLY_TO_MAIL] = [/^(\d{3}) .*\r\n/gm, /^354 .*\r\n(\d{3}) .*\r\n/gm];

export const mailsIn = (chunks: readonly Uint8Array[]): readonly Found[] =>
  foundIn(chunks, MAIL, ([, envelope = '', data = '']) => {
    const recipients = [...envelope.matchAll(/<(.*?)>/g)].map(([, address]) => address);
    const [, subject] = /^Subject: (?!=\?)(.*)/im.exec(data) ?? [];
    return `mail to ${recipients.join(', ')}${subject === undefined ? '' : ` "${subject}"`}`;
  });

export function repliesIn(chunks: readonly Uint8Array[]): readonly Found[] {
  const isWhole = /^(?:220 |250-)/.test(Buffer.concat(chunks).toString('latin1', 0, 4));
  return foundIn(chunks, isWhole ? REPLY_TO_MAIL : REPLY, ([, status = '']) => status);
}

function foundIn(chunks: readonly Uint8Array[], pattern: RegExp, textOf: (found: readonly string[]) => string) {
  let size = 0;
  const ends = chunks.map(({ length }) => {
    size += length;
    return size;
  });
  const chunkAt = (offset: number): number => countWhile(ends, (end) => end <= offset);
  return [...Buffer.concat(chunks).toString('latin1').matchAll(pattern)].map((found) => ({
    text: textOf(found),
    first: chunkAt(found.index),
    last: chunkAt(found.index + found[0].length - 1),
  }));
}

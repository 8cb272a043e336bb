/** The bytes on the simulated network: the bodies that nodes send, and the requests and answers of clients, all as JSON. */
import { parseJson } from '../../core/input.ts';
import { type Json, objectOf, stringifyJson } from '../../core/json.ts';

/** `type` is the name of the operation. */
export type Request = { readonly type: string; readonly id: string; readonly value: Json };

export type Reply = {
  readonly type: 'ok' | 'fail' | 'redirect' | 'unknown';
  readonly id: string;
  readonly value?: Json;
  readonly error?: string | null;
  readonly to?: string | null;
};

/** Bytes that keep their text and name, because a message is read three times. Copies that faults make have neither. */
type Message = Uint8Array & { text?: string; name?: string | undefined };

export function messageOf(text: string, name: string | undefined): Uint8Array {
  const message: Message = Buffer.from(text);
  message.text = text;
  message.name = name;
  return message;
}

export const encode = (message: Request | Reply): Uint8Array => messageOf(stringifyJson(message), message.type);

export const textOf = (bytes: Message): string =>
  bytes.text ?? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();

export const decode = (bytes: Uint8Array): Json => parseJson(textOf(bytes));

export function messageName(bytes: Message): string | undefined {
  if (bytes.text !== undefined) return bytes.name;
  const text = textOf(bytes);
  const type = /^\{"type": ?"([^"\\]+)"/.exec(text)?.[1] ?? objectOf(JSON.parse(text)).type;
  return typeof type === 'string' ? type : undefined;
}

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

/** Bytes that keep what they were made from, because a message is read three times. Copies that faults make do not. */
type Message = Uint8Array & { text?: string; name?: string | undefined; value?: Json | undefined };

export function messageOf(text: string, name: string | undefined, value?: Json): Uint8Array {
  const message: Message = Buffer.from(text);
  message.text = text;
  message.name = name;
  message.value = value;
  return message;
}

/** The value of `ok` goes into the history. It is parsed again, so that it is as in a stored run: -0 becomes 0. */
export const encode = (message: Request | Reply): Uint8Array =>
  messageOf(stringifyJson(message), message.type, message.type === 'ok' ? undefined : message);

export const textOf = (bytes: Message): string =>
  bytes.text ?? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();

export const decode = (bytes: Message): Json => bytes.value ?? parseJson(textOf(bytes));

export function messageName(bytes: Message): string | undefined {
  if (bytes.text !== undefined) return bytes.name;
  const text = textOf(bytes);
  const type = /^\{"type": ?"([^"\\]+)"/.exec(text)?.[1] ?? objectOf(JSON.parse(text)).type;
  return typeof type === 'string' ? type : undefined;
}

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

export const encode = (message: Request | Reply): Uint8Array => Buffer.from(stringifyJson(message));

export const textOf = (bytes: Uint8Array): string => (Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes)).toString();

export const decode = (bytes: Uint8Array): Json => parseJson(textOf(bytes));

export function messageName(bytes: Uint8Array): string | undefined {
  const text = textOf(bytes);
  const type = /^\{"type": ?"([^"\\]+)"/.exec(text)?.[1] ?? objectOf(JSON.parse(text)).type;
  return typeof type === 'string' ? type : undefined;
}

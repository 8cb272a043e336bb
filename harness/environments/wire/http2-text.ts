/**
 * Puts what a piece of an HTTP/2 connection carries into words: `KV/Put` and its answer `KV/Put OK`, or `GET /kv/1` and
 * `GET /kv/1 200`. It shows no header but the path and the status, and hides secrets and passwords.
 */
import { unescape as unescaped } from 'node:querystring';
import { gunzipSync, inflateSync, zstdDecompressSync } from 'node:zlib';
import type { DecodeCall } from '../../../targets/target.ts';
import { type Contents, contentIn, plainData, plainText } from '../../core/contents.ts';
import { isObject, type Json } from '../../core/json.ts';
import { count } from '../../core/wording.ts';
import { type Body, type Http2Piece, MAX_BODY_BYTES, type Request, type StreamPart } from './http2.ts';

const GRPC_STATUSES = (
  'OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED ' +
  'RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED'
).split(' ');
const ERRORS = (
  'NO_ERROR PROTOCOL_ERROR INTERNAL_ERROR FLOW_CONTROL_ERROR SETTINGS_TIMEOUT STREAM_CLOSED FRAME_SIZE_ERROR ' +
  'REFUSED_STREAM CANCEL COMPRESSION_ERROR CONNECT_ERROR ENHANCE_YOUR_CALM INADEQUATE_SECURITY HTTP_1_1_REQUIRED'
).split(' ');

const CONTROL = 'HTTP/2 ';
/** A diagram has one colour for each name, so the combinations of calls must stay few. */
const MAX_JOINED_NAMES = 2;

/** Whether a name stands for pings, settings, window updates and other frames that tell nothing about a call. */
export const isControlName = (name: string): boolean => name.startsWith(CONTROL);

export const isControl = ({ parts, goAway }: Http2Piece): boolean => parts.length === 0 && goAway === undefined;

type PathText = (path: string) => string;

/** `pathText` gets the paths that are no methods of gRPC. */
export function pieceName(piece: Http2Piece, pathText: PathText = plainText): string {
  const { parts, goAway, frame = 'part' } = piece;
  if (isControl(piece)) return `${CONTROL}${frame}`;
  const names = [...new Set(parts.map((part) => partName(part, pathText)))].sort();
  if (goAway !== undefined) names.unshift(goAwayName(goAway.code));
  return names.length > MAX_JOINED_NAMES ? `${names[0]} + others` : names.join(' + ');
}

const goAwayName = (code: number): string => `GOAWAY ${ERRORS[code] ?? code}`;

const partName = (part: StreamPart, pathText: PathText): string =>
  [part.request && callName(part.request, pathText), outcomeOf(part)].filter(Boolean).join(' ') || 'DATA';

/** A method of gRPC is named without its package. */
export const callName = ({ method, path, isGrpc }: Request, pathText: PathText = plainText): string =>
  isGrpc ? plainText(path.replace(/^\/(?:\w+\.)*/, '')) : `${method} ${pathText(path)}`;

/** `reply` is a message of gRPC whose status is still to come. */
export function outcomeOf({ isAnswer, status, grpcStatus, reset }: StreamPart): string | undefined {
  if (grpcStatus) return GRPC_STATUSES[Number(grpcStatus)] ?? `status ${plainText(grpcStatus)}`;
  if (reset !== undefined) return `reset ${ERRORS[reset] ?? reset}`;
  return isAnswer ? (status ?? 'reply') : undefined;
}

/** Undefined if it tells nothing about a call. Several calls become a list, with the name of each. */
export function pieceContents(piece: Http2Piece, decode: DecodeCall | undefined): Contents | undefined {
  const { parts, goAway } = piece;
  const all = parts.map((part): Contents => ({ name: partName(part, plainText), ...partContents(part, decode) }));
  if (goAway !== undefined) all.push(contentIn(goAway.reason, goAwayName(goAway.code)));
  if (all.length <= 1) return all[0];
  const isAlike = new Set(all.map(({ name }) => name)).size === 1;
  const fields = all.map((one) => (isAlike ? valueIn(one) : { [one.name ?? '']: valueIn(one) }));
  return { name: pieceName(piece), fields };
}

/** Without a name. Several messages of one stream become a list. */
export function partContents(part: StreamPart, decode: DecodeCall | undefined): Contents {
  const all = part.bodies.map((body) => bodyContents(body, part, decode));
  const [only = {}] = all;
  const contents = all.length > 1 ? { fields: all.map(valueIn) } : only;
  if (!part.grpcMessage) return contents;
  const message = plainText(unescaped(Buffer.from(part.grpcMessage, 'latin1').toString()));
  const { fields = {} } = contents;
  return { ...contents, fields: { 'grpc-message': message, ...(isObject(fields) ? fields : { messages: fields }) } };
}

const valueIn = ({ fields, text }: Contents): Json => fields ?? (text || {});

function bodyContents(body: Body, { request, isAnswer }: StreamPart, decode: DecodeCall | undefined): Contents {
  const { size, grpcType, compression } = body;
  const bytes = compression === undefined ? body.bytes : body.bytes && decompressed(body.bytes, compression);
  if (bytes === undefined)
    return { text: `(${count(size, 'bytes')}${compression ? `, compressed with ${plainText(compression)}` : ''})` };
  const isProto = grpcType !== undefined && /^application\/grpc(?:\+proto)?(?:$|;)/i.test(grpcType);
  const value = isProto && request ? decode?.({ path: request.path, isAnswer, bytes }) : undefined;
  if (value !== undefined) return { fields: plainData(value) };
  // A message of Protocol Buffers can look like text, and only the names of its fields tell a password.
  if (isProto && !/^\{.*\}\s*$/s.test(Buffer.from(bytes).toString()))
    return { text: `(${count(bytes.length, 'bytes')})` };
  const { fields, text } = contentIn(bytes, '');
  return fields === undefined ? { text } : { fields };
}

const DECOMPRESSORS = new Map<string, (bytes: Uint8Array, limit: { maxOutputLength: number }) => Uint8Array>([
  ['gzip', gunzipSync],
  ['deflate', inflateSync],
  ['zstd', zstdDecompressSync],
]);

function decompressed(bytes: Uint8Array, compression: string): Uint8Array | undefined {
  try {
    return DECOMPRESSORS.get(compression)?.(bytes, { maxOutputLength: MAX_BODY_BYTES });
  } catch {
    // It is damaged, or too large.
    return undefined;
  }
}

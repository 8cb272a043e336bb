/**
 * Puts what a piece of an HTTP/2 connection carries into words: `KV/Put` and its answer `KV/Put OK`, or `GET /kv/1` and
 * `GET /kv/1 200`. It shows no header but the path and the status, and hides secrets and passwords.
 */
import { unescape as unescaped } from 'node:querystring';
import { gunzipSync, inflateSync, zstdDecompressSync } from 'node:zlib';
import type { DecodeCall } from '../../../targets/target.ts';
import { type Contents, contentIn, plainData, plainText } from '../../core/contents.ts';
import { isObject } from '../../core/json.ts';
import { hideSecrets } from '../../core/secrets.ts';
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
export function pieceName(piece: Http2Piece, pathText: PathText): string {
  const { parts, goAway, frame = 'part' } = piece;
  if (isControl(piece)) return `${CONTROL}${frame}`;
  const [only, second] = parts;
  if (only !== undefined && second === undefined && goAway === undefined) return partName(only, pathText);
  const names = [...new Set(parts.map((part) => partName(part, pathText)))].sort();
  if (goAway !== undefined) names.unshift(goAwayName(goAway.code));
  return names.length > MAX_JOINED_NAMES ? `${names[0]} + others` : names.join(' + ');
}

const goAwayName = (code: number): string => `GOAWAY ${ERRORS[code] ?? code}`;

function partName(part: StreamPart, pathText: PathText): string {
  const call = part.request && callName(part.request, pathText);
  const outcome = outcomeOf(part);
  return call && outcome ? `${call} ${outcome}` : (call ?? outcome ?? 'DATA');
}

/** A method of gRPC is named without its package. */
export const callName = ({ method, path, isGrpc }: Request, pathText: PathText = plainText): string =>
  isGrpc ? hideSecrets(path).replace(/^\/(?:\w+\.)*/, '') : `${method} ${pathText(path)}`;

/** `reply` is a message of gRPC whose status is still to come. */
export function outcomeOf({ isAnswer, status, grpcStatus, reset }: StreamPart): string | undefined {
  if (grpcStatus) return GRPC_STATUSES[Number(grpcStatus)] ?? `status ${plainText(grpcStatus)}`;
  if (reset !== undefined) return `reset ${ERRORS[reset] ?? reset}`;
  return isAnswer ? (status ?? 'reply') : undefined;
}

/** One for each message, and one for a stream of which it has only headers, a reset or the middle of a message. */
export function callsIn({ parts, goAway }: Http2Piece, decode: DecodeCall | undefined): readonly Contents[] {
  const calls = parts
    .flatMap(messagesIn)
    .map((part) => ({ name: partName(part, plainText), ...partContents(part, decode) }));
  return goAway === undefined ? calls : [...calls, contentIn(goAway.reason, goAwayName(goAway.code))];
}

/** The status belongs to the last one. */
const messagesIn = (part: StreamPart): readonly StreamPart[] => [
  ...part.bodies.slice(0, -1).map((body) => ({ ...part, ...UNFINISHED, bodies: [body] })),
  { ...part, bodies: part.bodies.slice(-1) },
];

const UNFINISHED = { grpcStatus: undefined, grpcMessage: undefined, reset: undefined };

/** For a part with at most one message. It has no name. */
export function partContents(part: StreamPart, decode: DecodeCall | undefined): Contents {
  const [body] = part.bodies;
  const contents = body === undefined ? {} : bodyContents(body, part, decode);
  if (!part.grpcMessage) return contents;
  const message = plainText(unescaped(Buffer.from(part.grpcMessage, 'latin1').toString()));
  const { fields = {} } = contents;
  return { ...contents, fields: { 'grpc-message': message, ...(isObject(fields) ? fields : { value: fields }) } };
}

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

/** Reads the values of RESP2 and RESP3, the protocol of Redis, with the offsets that the parsers of drivers do not tell. */

export interface RespValue {
  /** The first character, such as `+`, `$` or `*`. */
  readonly type: string;
  /** A list for arrays, sets, pushes and maps, whose keys and values alternate. */
  readonly content: Buffer | readonly RespValue[] | null;
  readonly start: number;
  readonly end: number;
}

const MAX_DEPTH = 100;

/** The complete values, up to the first bytes that are none. */
export function respValues(bytes: Buffer): readonly RespValue[] {
  const values: RespValue[] = [];
  for (let value = valueAt(bytes, 0, 0); value !== undefined; value = valueAt(bytes, value.end, 0)) values.push(value);
  return values;
}

function valueAt(bytes: Buffer, start: number, depth: number): RespValue | undefined {
  const lineEnd = bytes.indexOf('\r\n', start);
  if (lineEnd <= start || depth > MAX_DEPTH) return undefined;
  const [type, line] = [bytes.toString('latin1', start, start + 1), bytes.subarray(start + 1, lineEnd)];
  let end = lineEnd + 2;
  if ('+-:,#('.includes(type)) return { type, content: line, start, end };
  const size = type === '_' ? -1 : Number(line.toString());
  if (!Number.isInteger(size) || !'_$!=*~>%|'.includes(type)) return undefined;
  if (size < 0) return { type, content: null, start, end };
  if ('$!='.includes(type)) {
    // A verbatim string begins with its format, such as `txt:`.
    const content = bytes.subarray(type === '=' ? end + 4 : end, end + size);
    return end + size + 2 > bytes.length ? undefined : { type, content, start, end: end + size + 2 };
  }
  const content: RespValue[] = [];
  while (content.length < ('%|'.includes(type) ? 2 * size : size)) {
    const item = valueAt(bytes, end, depth + 1);
    if (item === undefined) return undefined;
    content.push(item);
    end = item.end;
  }
  // Attributes describe the value that follows them.
  return type === '|' ? valueAt(bytes, end, depth + 1) : { type, content, start, end };
}

export const itemsOf = ({ content }: RespValue): readonly RespValue[] =>
  content === null || content instanceof Uint8Array ? [] : content;

/** All strings and numbers in a value. */
export const leavesOf = (value: RespValue): readonly Buffer[] =>
  value.content instanceof Uint8Array ? [value.content] : itemsOf(value).flatMap(leavesOf);

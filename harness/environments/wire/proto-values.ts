/** Decodes the messages of gRPC into plain values, with the names that the `.proto` files have. It hides no secrets. */
import type { Field, Method, Type } from 'protobufjs';
import type { DecodeCall } from '../../../targets/target.ts';
import { textIn } from '../../core/contents.ts';
import { unlessRefused } from '../../core/errors.ts';
import { exactNumber } from '../../core/input.ts';
import { protobuf, readProtoFiles } from './proto-files.ts';

type Values = { readonly [name: string]: unknown };

/** Reads the files when it decodes its first message, which a run that passes never does. */
export function protoDecoder(paths: readonly string[], folder: string): DecodeCall {
  let methods: ReadonlyMap<string, Method> | undefined;
  return ({ path, isAnswer, bytes }) => {
    methods ??= unlessRefused(() => readProtoFiles(paths, folder)) ?? new Map();
    const method = methods.get(path);
    const type = isAnswer ? method?.resolvedResponseType : method?.resolvedRequestType;
    return type ? decoded(type, bytes, isAnswer) : undefined;
  };
}

/** Undefined if the bytes are no such message. */
function decoded(type: Type, bytes: Uint8Array, isAnswer: boolean): unknown {
  const reader = protobuf().Reader.create(bytes);
  reader.discardUnknown = false;
  try {
    return messageValue(type, type.decode(reader) as unknown as Values, isAnswer);
  } catch {
    return undefined;
  }
}

/** Fields with their default value are not sent, and not shown. But `false` in an answer is how a server refuses. */
function messageValue(type: Type, message: Values, isAnswer: boolean): unknown {
  const entries = type.fieldsArray.flatMap((field): (readonly [string, unknown])[] => {
    const value = Object.hasOwn(message, field.name) ? fieldValue(field, message[field.name], isAnswer) : undefined;
    const isRefusal = isAnswer && field.type === 'bool' && !field.repeated && !field.map && !field.hasPresence;
    return value === undefined && !isRefusal ? [] : [[field.name, value ?? (isRefusal ? false : null)]];
  });
  const values: Values = Object.fromEntries(entries);
  const { $unknowns: unknown } = message;
  if (Array.isArray(unknown) && unknown.length > 0) return { ...values, '(unknown fields)': unknown.length };
  const [, wellKnown] = /^\.google\.protobuf\.(\w+)$/.exec(type.fullName) ?? [];
  return wellKnown === undefined ? values : wellKnownValue(type, values, isAnswer);
}

/** Undefined for an empty list or map. */
function fieldValue(field: Field, value: unknown, isAnswer: boolean): unknown {
  const one = (item: unknown): unknown => singleValue(field, item, isAnswer);
  if (field.repeated) return Array.isArray(value) && value.length > 0 ? value.map(one) : undefined;
  if (!(field instanceof protobuf().MapField)) return one(value);
  const { keyType } = field;
  const keyOf = (key: string): string =>
    keyType.endsWith('64') ? String(protobuf().util.longFromKey(key, /^(?:uint|fixed)/.test(keyType))) : key;
  const entries = Object.entries(value as Values).map(([key, item]) => [keyOf(key), one(item)]);
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

function singleValue({ resolvedType, type, parent }: Field, value: unknown, isAnswer: boolean): unknown {
  if (resolvedType instanceof protobuf().Enum) return resolvedType.valuesById[Number(value)] ?? value;
  if (resolvedType) return messageValue(resolvedType, (value ?? {}) as Values, isAnswer);
  if (type.endsWith('64')) return exactNumber(String(value));
  // Seven digits are all that a float has: 0.1 would be 0.10000000149011612.
  if (type === 'float') return Number(Number(value).toPrecision(7));
  if (type !== 'bytes') return value;
  const bytes = Buffer.from(value as Uint8Array);
  if (parent?.fullName === '.google.protobuf.Any') return bytes;
  // An encoded message often looks like text, apart from its control characters.
  const text = textIn(bytes);
  return text !== undefined && !/[^\P{Cc}\t\n\r]/u.test(text) ? text : binaryText(bytes);
}

/** Numbers and ids are often bytes. Longer data could contain a password that nothing names. */
const MAX_HEX_BYTES = 8;

const binaryText = (bytes: Buffer): string =>
  bytes.length <= MAX_HEX_BYTES ? `0x${bytes.toString('hex')}` : `(${bytes.length} bytes)`;

/** As in the JSON form of Protocol Buffers. */
function wellKnownValue(type: Type, values: Values, isAnswer: boolean): unknown {
  const [seconds, nanos] = [Number(values.seconds ?? 0), Number(values.nanos ?? 0)];
  switch (type.name) {
    case 'Timestamp':
      return new Date(seconds * 1e3).toJSON()?.replace(/\.000Z$/, `${fractionOf(nanos)}Z`) ?? values;
    case 'Duration':
      return `${seconds < 0 || nanos < 0 ? '-' : ''}${Math.abs(seconds)}${fractionOf(Math.abs(nanos))}s`;
    case 'Struct':
      return values.fields ?? {};
    case 'ListValue':
      return values.values ?? [];
    case 'Value':
      return Object.values(values).find((value) => value !== 'NULL_VALUE') ?? null;
    case 'Any':
      return unpacked(type, values, isAnswer);
    default: {
      const wrapped = type.name.endsWith('Value') && type.fieldsArray.length === 1 ? type.fields.value : undefined;
      return wrapped ? (values.value ?? singleValue(wrapped, wrapped.typeDefault, isAnswer)) : values;
    }
  }
}

const fractionOf = (nanos: number): string => `.${String(nanos).padStart(9, '0')}`.replace(/\.?0*$/, '');

function unpacked(any: Type, { type_url: url = '', value }: Values, isAnswer: boolean): unknown {
  const name = String(url).replace(/^.*\//, '');
  const type = name === '' ? null : any.root.lookup(`.${name}`);
  const bytes = value instanceof Buffer ? value : Buffer.alloc(0);
  const inner = type instanceof protobuf().Type ? decoded(type, bytes, isAnswer) : undefined;
  return { [name]: inner ?? binaryText(bytes) };
}

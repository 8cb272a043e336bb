import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { UserError } from '../../core/errors.ts';
import { readProtoFiles } from './proto-files.ts';
import { protoDecoder } from './proto-values.ts';

const top = mkdtempSync(join(tmpdir(), 'harness-proto-'));
afterAll(() => rmSync(top, { recursive: true, force: true }));

function folderWith(files: { readonly [path: string]: string | Buffer }): string {
  const folder = mkdtempSync(join(top, 'target-'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

const SYNTAX = 'syntax = "proto3";\n';
const WELL_KNOWN = ['any', 'duration', 'empty', 'struct', 'timestamp', 'wrappers', 'descriptor'];
const folder = folderWith({
  'api/kv/kv.proto': `${SYNTAX}package my.kv;
    ${WELL_KNOWN.map((name) => `import "google/protobuf/${name}.proto";`).join('\n')}
    import "github.com/me/store/api/types/entry.proto";
    import "gogoproto/gogo.proto";
    option (gogoproto.marshaler_all) = true;
    extend google.protobuf.FieldOptions { string since = 50000; }
    service KV { rpc Put(All) returns (stream All); rpc Ping(google.protobuf.Empty) returns (google.protobuf.Empty); }
    message All {
      int64 signed = 1 [(since) = "1.0"]; uint64 node_id = 2; bytes key = 3; Role role = 4;
      map<int64, types.Entry> log = 5; oneof change { string put = 6; bool remove = 7; }
      repeated sint32 list = 8; optional int32 ttl = 9; bool granted = 10; float share = 11;
      google.protobuf.Timestamp at = 12; google.protobuf.Duration lease = 13; google.protobuf.Any extra = 14;
      google.protobuf.Struct json = 15; google.protobuf.Int64Value limit = 16;
      enum Role { FOLLOWER = 0; LEADER = 1; }
    }`,
  'api/types/entry.proto': `${SYNTAX}package my.types; message Entry { string value = 1; }`,
});
const decode = protoDecoder(['api/kv/kv.proto'], folder);
const hexOf = (text: string): string => Buffer.from(text).toString('hex');

// The bytes follow the description of the wire format, and come from no encoder.
test.each<[string, string, unknown]>([
  ['no fields', '', {}],
  ['small numbers of 64 bits', '08ffffffffffffffffff01 1005', { signed: -1, node_id: 5 }],
  ['large ones', '0880808080808080808001 10ffffffffffffffffff01', { signed: -(2n ** 63n), node_id: 2n ** 64n - 1n }],
  ['bytes that are text', `1a03${hexOf('kü')}`, { key: 'kü' }],
  ['short binary bytes', '1a02 00ff', { key: '0x00ff' }],
  ['long binary bytes', `1a09 12${hexOf('12345678')}`, { key: '(9 bytes)' }],
  ['an enum', '2001', { role: 'LEADER' }],
  ['an unknown value of an enum', '2007', { role: 7 }],
  ['a map', '2a07 0807 1203 0a0161', { log: { 7: { value: 'a' } } }],
  ['a oneof, of which the last counts', '320161 3800', { remove: false }],
  ['a packed list', '4202 0104', { list: [-1, 2] }],
  ['an optional zero', '4800', { ttl: 0 }],
  ['a float', '5d cdcccc3d', { share: 0.1 }],
  ['a time', '6208 083c 1080cab5ee01', { at: '1970-01-01T00:01:00.5Z' }],
  ['a duration', '6a02 0814', { lease: '20s' }],
  ['Any', `7217 0a10${hexOf('x/my.types.Entry')} 1203 0a0161`, { extra: { 'my.types.Entry': { value: 'a' } } }],
  ['a Struct', '7a12 0a07 0a0161 1202 2001 0a07 0a0162 1202 0800', { json: { a: true, b: null } }],
  ['a wrapper', '8201 00', { limit: 0 }],
  ['a field that the file lacks', '1005 f80101', { node_id: 5, '(unknown fields)': 1 }],
  ['a message that is cut off', '1a05 61', undefined],
])('decodes %s', (_name, hex, expected) => {
  const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex');
  expect(decode({ path: '/my.kv.KV/Put', isAnswer: false, bytes })).toEqual(expected);
});

test('an answer shows what is false, and a method that the files lack has no fields', () => {
  const of = (path: string) => decode({ path, isAnswer: true, bytes: Buffer.alloc(0) });
  expect(['/my.kv.KV/Put', '/my.kv.KV/Ping', '/other.KV/Put'].map(of)).toEqual([{ granted: false }, {}, undefined]);
});

const SERVICE = `${SYNTAX}service S { rpc A(M) returns (M); }\n`;
const WHOLE = `${SERVICE}message M { string a = 1; } // ü\n`;

test.each<[string, { [path: string]: string | Buffer }, string[]]>([
  ['a folder', { 'p/a.proto': `${SERVICE}import "m/m.proto";`, 'p/m/m.proto': `${SYNTAX}message M {}` }, ['p']],
  [
    'an import from another folder',
    { 'a.proto': `${SERVICE}import "m.proto";`, 'v/m.proto': `${SYNTAX}message M {}` },
    ['a.proto', 'v'],
  ],
  ['a file that is named twice', { 'a.proto': WHOLE }, ['a.proto', '.']],
  ['a file from Windows', { 'a.proto': `\uFEFF${WHOLE.replaceAll('\n', '\r\n')}` }, ['a.proto']],
  ['UTF-16', { 'a.proto': Buffer.from(`\uFEFF${WHOLE}`, 'utf16le') }, ['a.proto']],
  ['an edition', { 'a.proto': WHOLE.replace(SYNTAX, 'edition = "2024";') }, ['a.proto']],
])('reads %s', (_name, files, paths) => {
  expect([...readProtoFiles(paths, folderWith(files)).keys()]).toEqual(['/S/A']);
});

test.each<[string | undefined, string]>([
  [undefined, 'a.proto is no file, and no folder with .proto files: give a path from the folder of the target file'],
  [`${SERVICE}message M { string a 1; }`, "a.proto:3: illegal token '1', '=' expected: correct it, or leave it out"],
  [`${SERVICE}message M {`, 'a.proto:3: the file ends too early: correct it, or leave it out'],
  [`${SERVICE}message M { N n = 1; }`, 'a.proto: M.n has the unknown type N: correct it, or add its file to proto'],
  [
    `${SERVICE}import "m.proto";`,
    'a.proto: S.A has the unknown type M: add its file to proto (these imports were not found: m.proto)',
  ],
  [`${SYNTAX}message M {}`, 'no service is defined in a.proto: name the file that has it'],
])('refuses %j', (text, message) => {
  const own = folderWith(text === undefined ? {} : { 'a.proto': text });
  expect(() => readProtoFiles(['a.proto'], own)).toThrow(new UserError(message));
});

/** A file gives the same history, or the same refusal, wherever its pieces end and however it was saved. */
import { readdirSync, readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { type DecodedHistory, decodeHistory } from '../codecs/index.ts';
import { jsonlDecoder } from '../codecs/jsonl.ts';
import { readHistory } from './history-file.ts';
import { textOf } from './text-decoder.ts';

async function* inPieces(bytes: Buffer, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function resultOf(read: () => DecodedHistory | Promise<DecodedHistory>) {
  try {
    const { lineOf, reread: _, ...decoded } = await read();
    return { ...decoded, lines: decoded.history.map(({ index }) => lineOf?.(index)) };
  } catch (error) {
    return String(error);
  }
}

const read = (bytes: Buffer, size: number) => readHistory(inPieces(bytes, size), 'h');

test.each(['good', 'bad'])('each %s fixture reads byte by byte as it does in one piece', async (kind) => {
  const folder = new URL(`../fixtures/${kind}/`, import.meta.url);
  for (const file of readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile())) {
    const bytes = readFileSync(new URL(file.name, folder));
    expect(await resultOf(() => read(bytes, 1)), file.name).toEqual(
      await resultOf(() => decodeHistory(`${bytes}`, 'h')),
    );
  }
});

const VALUE = 'é€😀';
const event = (index: number, type: string): string =>
  `{"index":${index},"time":${index},"process":0,"type":"${type}","f":"write","value":{"key":1,"value":"${VALUE}"}}\n`;
const TEXTS = {
  jsonl: event(0, 'invoke') + event(1, 'ok'),
  edn: `; ü\n[{:process 0, :type :invoke, :f :write, :value "${VALUE}"} ; ]\n#op {:process 0\n:type :ok :f :write :observed true}]\n`,
  'jepsen-log': `0\t:invoke\t:write\t["${VALUE}"\n 1 2]\n0\t:ok\t:write\t["${VALUE}" 1 2]\n`,
  'jepsen-json': `{"process":0,"type":"invoke","f":"write","value":"${VALUE}"}\n{"process":0,"type":"ok","f":"write"}\n`,
};
const SAVED: { readonly [how: string]: (text: string) => Buffer } = {
  'UTF-8 with a mark': (text) => Buffer.from(`\uFEFF${text}`),
  'CR LF': (text) => Buffer.from(text.replaceAll('\n', '\r\n')),
  'CR CR LF': (text) => Buffer.from(text.replaceAll('\n', '\r\r\n')),
  CR: (text) => Buffer.from(text.replaceAll('\n', '\r')),
  'UTF-16 with a mark': (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'UTF-16, big-endian': (text) => Buffer.from(text, 'utf16le').swap16(),
  'UTF-16 without a mark': (text) => Buffer.from(text, 'utf16le'),
  'UTF-16, big-endian, with a mark': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  gzip: (text) => gzipSync(text),
  'gzip of UTF-16': (text) => gzipSync(Buffer.from(`\uFEFF${text}`, 'utf16le')),
};

describe.each(Object.entries(TEXTS))('%s', (format, text) => {
  test.each(Object.entries(SAVED))('saved as %s reads like the clean text', async (_how, save) => {
    const clean = await resultOf(() => decodeHistory(text, 'h'));
    expect(clean).toMatchObject({ format, history: { length: 2 } });
    expect(JSON.stringify(clean)).toContain(VALUE);
    for (const size of [1, 2, 3, 7, 1_000]) expect(await resultOf(() => read(save(text), size))).toEqual(clean);
  });
});

describe('bytes that are not UTF-8', () => {
  const valuesOf = async (size: number, ...values: readonly string[]) => {
    const lines = values.map((value, process) => `${process}\t:invoke\t:write\t"${value}"\n`);
    const { history, warnings } = await read(Buffer.from(lines.join(''), 'latin1'), size);
    return { values: history.map(({ value }) => (value as { value: string }).value), warnings };
  };

  const LONG = 'x'.repeat(40_000);

  test.each([1, 1_000])('are Latin-1 if they come first, also late in the file (pieces of %i)', async (size) => {
    expect(await valuesOf(size, LONG, '\xe9', '\xc3\xa9')).toEqual({
      values: [LONG, 'é', 'Ã©'],
      warnings: [expect.stringContaining('read as Latin-1')],
    });
  });

  test('stay different from each other in Latin-1', async () => {
    const all = Array.from({ length: 128 }, (_, at) => String.fromCharCode(128 + at));
    expect(new Set((await valuesOf(1_000, ...all)).values).size).toBe(128);
  });

  test.each([1, 1_000])('are refused with their line after UTF-8 (pieces of %i)', async (size) => {
    await expect(valuesOf(size, '\xc3\xa9', LONG, 'a', '\xe9', '\xe8')).rejects.toThrow(
      'h:4: expected UTF-8 like the text before, got other bytes: save the whole file as UTF-8',
    );
  });

  test('are refused right after the byte order mark of UTF-8', () => {
    expect(() => textOf(Buffer.from('\xef\xbb\xbfcaf\xe9 au lait', 'latin1'), 'h')).toThrow('h:1: expected UTF-8');
  });

  test('are refused in UTF-16, where half a pair would equal any other half', async () => {
    const bytes = Buffer.from(`\uFEFF${TEXTS.jsonl}`.replace(/😀(?=.*\n$)/, '\ud83d'), 'utf16le');
    await expect(read(bytes, 1_000)).rejects.toThrow('h:2: expected UTF-16LE like the text before');
  });

  test('end a last line that a kill has cut within a character', async () => {
    const { history, warnings } = await read(Buffer.from(TEXTS.jsonl).subarray(0, -6), 1_000);
    expect([history.length, warnings]).toEqual([1, [expect.stringMatching(/^h:2: /)]]);
  });

  test('do not include a byte order mark or a replacement character inside a value', async () => {
    expect(await valuesOf(1_000, '\xef\xbb\xbf', '\xef\xbf\xbd', '')).toEqual({
      values: ['\uFEFF', '\uFFFD', ''],
      warnings: [],
    });
  });
});

test('a gzip file that is cut off is refused, although its events so far are complete', async () => {
  await expect(read(gzipSync(TEXTS.jsonl).subarray(0, -4), 5)).rejects.toThrow('h: damaged gzip file: copy it again');
});

test('a pipe of zeros is refused at once', async () => {
  async function* zeros(): AsyncGenerator<Uint8Array> {
    for (;;) yield new Uint8Array(1);
  }
  await expect(readHistory(zeros(), 'h')).rejects.toThrow('h: a binary file');
});

test('a line that never ends is refused at the limit', async () => {
  const decoder = jsonlDecoder('h');
  const piece = 'x'.repeat(2 ** 20);
  expect(() => {
    for (;;) decoder.push(piece);
  }).toThrow('h:1: expected a line of at most 512 MiB, got more');
});

test.each([
  [
    'a log with a long preamble',
    `${'INFO setting up 1 2 3\n'.repeat(20_000)}${TEXTS['jepsen-log']}`,
    { format: 'jepsen-log' },
  ],
  ['EDN after long comments', `${'; a comment\n'.repeat(20_000)}${TEXTS.edn}`, { format: 'edn', isNilSeen: true }],
  ['long results', `{:ops [${'{:f :read} '.repeat(20_000)}]\n :valid? true}`, expect.stringContaining('has results')],
])('the kind of %s is found', async (_what, text, expected) => {
  expect({ result: await resultOf(() => read(Buffer.from(text), 5_000)) }).toMatchObject({ result: expected });
});

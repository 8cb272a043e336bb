/** The export formats: well-formed for any content of a run, and EDN is read back as the same history. */
import { inflateSync } from 'node:zlib';
import * as fc from 'fast-check';
import { SaxesParser, type SaxesTagPlain } from 'saxes';
import { describe, expect, test } from 'vitest';
import { decodeHistory } from '../../../histories/index.ts';
import { historyOf, RunStore } from '../../testing/explain/inspect.ts';
import { formats } from './index.ts';
import { type JUnitCase, type JUnitSuite, junitXml, suiteOf } from './junit.ts';
import { escaped, markdownOf, seriesMarkdown } from './markdown.ts';
import { pngOf } from './png.ts';

const store = new RunStore();
const text = fc.oneof(
  fc.string(),
  fc.string({ unit: 'binary' }),
  fc.constantFrom(']]>', '<a b="c">&', '\u0000\u0008\uFFFE', '```', '| a\n| b'),
);

/** The elements of an XML document. Throws if the document is not well-formed. */
function elementsIn(
  xml: string,
): { readonly name: string; readonly attributes: { readonly [name: string]: string } }[] {
  const elements: SaxesTagPlain[] = [];
  const parser = new SaxesParser();
  parser.on('opentag', (tag) => elements.push(tag));
  parser.on('error', (error) => {
    throw error;
  });
  parser.write(xml).close();
  return elements.map(({ name, attributes }) => ({ name, attributes: { ...attributes } }));
}

describe('JUnit XML', () => {
  test('is well-formed for any names, messages and texts', async () => {
    const suite: fc.Arbitrary<JUnitSuite> = fc.record({
      name: text,
      properties: fc.dictionary(fc.constantFrom('seed', 'plan'), text),
      seconds: fc.double({ min: 0, max: 1e6, noNaN: true }),
      replay: text,
      cases: fc.array(
        fc.record({
          name: text,
          className: text,
          valid: fc.constantFrom<JUnitCase['valid'][]>(true, false, 'unknown'),
          message: text,
          text,
        }),
        { maxLength: 3 },
      ),
    });
    const one = { name: 'raft', properties: {}, seconds: 1 };
    const failed = { name: 'linearizable', className: 'raft', valid: false, message: 'it is not' } as const;
    await fc.assert(
      fc.property(fc.array(suite, { maxLength: 2 }), async (suites) => {
        const elements = elementsIn(await junitXml(suites));
        const named = (name: string) => elements.filter((element) => element.name === name);
        const cases = suites.flatMap((one) => one.cases);
        expect(named('testcase').length).toBe(cases.length);
        expect(named('failure').length).toBe(cases.filter(({ valid }) => valid === false).length);
        expect(named('error').length).toBe(cases.filter(({ valid }) => valid === 'unknown').length);
      }),
      // Texts with several ends of a CDATA section.
      { numRuns: 60, examples: [[[{ ...one, replay: ']]>', cases: [{ ...failed, text: ']]>]]>' }] }]]] },
    );
  });

  test('has a case per checker, and one case for a run without a verdict', async () => {
    const operations = historyOf([
      [0, 'write', { value: 1 }, { value: 1 }, 0, 10],
      [1, 'read', {}, { value: null }, 20, 30],
    ]);
    const run = await store.judged(operations, 'cas-register');
    const [failure] = elementsIn(await formats.junit.write(run)).filter(({ name }) => name === 'failure');
    expect(failure?.attributes.message).toBe('Stale read: client 1 read null, but 1 had been written 10 ms earlier.');
    const cutOff = suiteOf(store.stored({ history: operations }));
    expect(cutOff.cases).toEqual([expect.objectContaining({ name: 'verdict', valid: 'unknown' })]);
  });
});

test('EDN is read back as the same history', async () => {
  const operations = historyOf([
    [0, 'write', { value: 1 }, { value: 1 }, 0, 10],
    [1, 'cas', { from: 2, to: 3 }, { from: 2, to: 3, applied: false }, 12, 14],
    [2, 'write', { value: 9 }, 'info', 15, 16],
    [1, 'read', {}, { value: null }, 20, 30],
  ]);
  const run = await store.judged(operations, 'cas-register');
  const back = decodeHistory(await formats.edn.write(run), 'history.edn');
  expect(back.history).toEqual(operations);
  expect(back.model).toBe('cas-register');
  // The verdict is the same too.
  const again = await store.judged(back.history, 'cas-register');
  expect(again.results).toEqual(run.results);
});

describe('Markdown', () => {
  const story = {
    verdict: false,
    headline: 'a <b> | *c*',
    sentences: ['`x`'],
    checker: 'linearizable',
    witness: [{ id: 1, process: 0, fromNs: 0, toNs: undefined, text: 'a | b\n<img>', isCulprit: true }],
    tried: [],
    around: [{ timeNs: 1, text: 'n1 | n2', kind: 'fault' }],
    window: undefined,
    next: [],
    missing: ['history.jsonl: gone'],
  } as const;

  test('escapes text from histories', () => {
    const markdown = markdownOf({ story, plan: 'p', replay: 'run ``` it' });
    expect(markdown).toContain('### ❌ INVALID: linearizable');
    expect(markdown).toContain('**a \\<b\\> \\| \\*c\\***');
    expect(markdown).toContain('| ❌ | 0.000 s | never | 0 | a \\| b \\<img\\> |');
    expect(markdown).toContain('````sh\nrun ``` it\n````');
    expect(markdown).toContain('⚠️ history.jsonl: gone');
  });

  test.each([
    ['ask @octocat, see #12 or a/b#3', 'ask `@octocat`, see `#12` or `a/b#3`'],
    ['![x](https://a.example/x.png) :tada:', '!\\[x\\](`https://a.example/x.png)` `:tada:`'],
    ['`@a` &lt; $x$', '&#96;`@a`&#96; \\&lt; \\$x\\$'],
    ['- item', '\\- item'],
    ['    1. code', '1\\. code'],
    ['key-1=removed@41 at 1.5 s', 'key-1=removed@41 at 1.5 s'],
  ])('%s stays text', (text, markdown) => {
    expect(escaped(text)).toBe(markdown);
  });

  test('keeps the lines of what a node has printed, as code', () => {
    const output = 'Its standard error:\n  Traceback:\n    ``` @a\nIts standard output:\n  {"a_b": 1}';
    const failed = { ...story, headline: 'It failed.\n  at f (a.js)', sentences: [output] };
    expect(markdownOf({ story: failed, plan: 'p', replay: undefined })).toContain(
      [
        '**It failed.**',
        '```text\nat f (a.js)\n```',
        'Its standard error:',
        '````text\nTraceback:\n  ``` @a\n````',
        'Its standard output:',
        '```text\n{"a_b": 1}\n```',
      ].join('\n\n'),
    );
  });

  test('has versions, nodes and the reproduction', () => {
    const madeWith = { package: '0.2.0', node: '22.1.0', servers: { etcd: '3.4.23' }, code: { 'a_b.js': 'ff' } };
    const witness = [{ ...story.witness[0], node: 'n2' }];
    const markdown = markdownOf({ story: { ...story, witness }, plan: 'p', replay: 'r', madeWith, reproduction: '{}' });
    expect(markdown).toContain(
      'etcd 3.4.23, consistency-harness 0.2.0, Node.js 22.1.0. Hashes of the tested code: a\\_b.js ff',
    );
    expect(markdown).toContain('| never | 0 | n2 |');
    expect(markdown).toContain('npx --no-install harness replay reproduction.json\n```\n\n```json\n{}\n```');
  });

  test('summarizes a series', () => {
    const failure = { seed: 7, outcome: 'invalid', because: 'it is\nwrong', replay: 'again' };
    expect(seriesMarkdown({ valid: false, plan: 'p', counts: { valid: 1, invalid: 1 }, failures: [failure] })).toMatch(
      /^### ❌ [\s\S]*\*\*1 valid, 1 invalid\*\*[\s\S]*\| 7 \| invalid \| it is \|[\s\S]*```sh\nagain\n```/,
    );
    const passed = { plan: 'p', counts: { valid: 2 }, failures: [] };
    expect(seriesMarkdown({ ...passed, valid: true })).toMatch(/^### ✅ VALID\n/);
    expect(seriesMarkdown({ ...passed, valid: 'unknown' })).toMatch(/^### ❔ UNKNOWN\n/);
  });

  test('tells the cause and its steps directly under the failure', () => {
    const cause = { cause: 'n1 <answered>.', steps: [{ timeMs: 229.4, text: 'n1 becomes *leader*.' }] };
    const why = '**Why it happened:** n1 \\<answered\\>.\n\n1. n1 becomes \\*leader\\*. (0.229 s)\n\n';
    expect(markdownOf({ story, cause, plan: 'p', replay: undefined })).toContain(
      `\n\n${why}**The operations that prove it`,
    );
    const failure = { seed: 7, outcome: 'invalid', because: 'wrong', replay: 'again' };
    const failures = [failure, { ...failure, seed: 8, ...cause }];
    expect(seriesMarkdown({ valid: false, plan: 'p', counts: { invalid: 2 }, failures })).toContain(
      `| 8 | invalid | wrong |\n\n#### Seed 8\n\n${why}<details>`,
    );
  });
});

test('a PNG has a white background, also on dark pages', async () => {
  const png = Buffer.from(await pngOf('<svg xmlns="http://www.w3.org/2000/svg" width="1" height="1"></svg>'));
  const at = png.indexOf('IDAT');
  const rows = inflateSync(png.subarray(at + 4, at + 4 + png.readUInt32BE(at - 4)));
  // The first byte is the filter of the row. It does not change the first pixel.
  expect([...rows.subarray(1, 4)]).toEqual([255, 255, 255]);
  expect(rows[4]).not.toBe(0);
});

describe('plots', () => {
  const operations = historyOf([
    [0, 'write', { value: '<&"' }, { value: '<&"' }, 0, 10],
    [1, 'read', {}, { value: null }, 20, 30],
    [2, 'write', { value: 2 }, 'info', 31, 1_000],
    [3, 'write', { value: 3 }, 'fail', 40, 50],
  ]);

  test.each(['latency', 'throughput', 'witness'] as const)('the %s plot is well-formed SVG', async (plot) => {
    const run = await store.judged(operations, 'cas-register');
    const svg = String(await formats.svg.write(run, plot));
    const [root, ...inside] = elementsIn(svg);
    expect(root).toMatchObject({ name: 'svg', attributes: { xmlns: 'http://www.w3.org/2000/svg', width: '1000' } });
    // Points, lines or bars, in addition to axes and titles.
    expect(inside.filter(({ name }) => ['circle', 'path', 'rect'].includes(name)).length).toBeGreaterThan(1);
    expect(svg).not.toMatch(/NaN|undefined/);
  });

  test('a PNG has twice the width of the SVG, and is the same each time', async () => {
    const run = await store.judged(operations, 'cas-register');
    const [png, again] = [await formats.png.write(run, 'latency'), await formats.png.write(run, 'latency')];
    expect(Buffer.from(png.subarray(1, 4)).toString()).toBe('PNG');
    expect(new DataView(png.buffer, png.byteOffset).getUint32(16)).toBe(2_000);
    expect(Buffer.compare(Buffer.from(png), Buffer.from(again))).toBe(0);
  });

  test('refuses to draw the witness of a run without a violation', async () => {
    const run = store.stored({ history: operations, results: { valid: true, checkers: { a: { valid: true } } } });
    await expect(formats.svg.write(run, 'witness')).rejects.toThrow(/no violation to draw; plot its latency/);
    expect(String(await formats.svg.write(run, 'latency'))).toMatch(/^<svg /);
    const empty = store.stored({ history: '', results: { valid: true, checkers: {} } });
    for (const plot of ['latency', 'throughput'] as const)
      expect(String(await formats.svg.write(empty, plot))).toMatch(/^<svg /);
  });
});

/** Checks the links of the documents, and the messages that they quote. `docs.slow.test.ts` checks their examples and transcripts. */
import { existsSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { isSource, isTest, ROOT, repository, type TextFile } from '../tidy/source.ts';
import { anchorOf } from './markdown.ts';

const isDocument = ({ path }: TextFile): boolean =>
  /^(?:[^/]+|docs\/.+|[^/]+\/README|harness\/(?:environments|testing)\/README)\.md$/.test(path);
const files = repository();
const documents = files.filter(isDocument);
const read = (name: string): string => readFileSync(`${ROOT}${name}`, 'utf8');

const anchorsOf = (markdown: string): readonly string[] =>
  [...markdown.replaceAll(/^```[\s\S]*?^```$/gm, '').matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    anchorOf(heading),
  );

/** Finds links to files and headings that do not exist in this repository. */
function brokenLinks(name: string, markdown: string): readonly string[] {
  const text = markdown.replaceAll(/^```[\s\S]*?^```$/gm, '');
  const links = [...text.matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, link = '']) => link);
  return links.filter((link) => {
    const [path = '', anchor] = link.split('#', 2);
    const file = posix.join(posix.dirname(name), path);
    if (!existsSync(`${ROOT}${file}`)) return true;
    return anchor !== undefined && !anchorsOf(path === '' ? markdown : read(file)).includes(anchor);
  });
}

describe('links', () => {
  test.each(documents)('of $path have existing targets', ({ path, text }) => {
    expect(brokenLinks(path, text)).toEqual([]);
  });

  test('to missing files and headings are found', () => {
    const markdown =
      '# A b\n[a](#a-b) [b](#b) [c](../README.md#documents) [d](../README.md#d) [e](nowhere.md) [f](https://f.org)\n';
    expect(brokenLinks('docs/a.md', markdown)).toEqual(['#b', '../README.md#d', 'nowhere.md']);
  });
});

test.each([
  ['docs/README.md', /^docs\/(?!README|tutorials\/|reference\/)(.+)$/],
  ['docs/tutorials/README.md', /^docs\/tutorials\/(?!README)(.+)$/],
])('%s leads to each of its pages', (list, page) => {
  const names = documents.flatMap(({ path }) => page.exec(path)?.[1] ?? []);
  expect(names).not.toEqual([]);
  expect(names.filter((name) => !read(list).includes(`(${name})`))).toEqual([]);
});

test('README.md stays short', () => {
  expect(read('README.md').split('\n').length).toBeLessThan(125);
});

test('the manual stays short', () => {
  const pages = documents.filter(({ path }) => path.startsWith('docs/'));
  expect(pages.flatMap(({ text }) => text.match(/\S+/g) ?? []).length).toBeLessThanOrEqual(110_000);
});

test('the source has each message that docs/troubleshooting.md quotes', () => {
  const lines = files.filter((file) => isSource(file) && !isTest(file.path)).flatMap(({ text }) => text.split('\n'));
  const source = lines.filter((line) => !/^\s*(?:\/\/|\/?\*)/.test(line)).join('\n');
  const cells = read('docs/troubleshooting.md').match(/^\| `[^|]+/gm) ?? [];
  const messages = cells.flatMap((cell) => cell.split('`').filter((_, at) => at % 2 === 1));
  const isInSource = (message: string): boolean =>
    new RegExp(message.replaceAll(/[^\w …]/g, '\\$&').replaceAll('…', '.+')).test(source);
  expect(messages.length).toBeGreaterThan(50);
  expect(messages.filter((message) => !isInSource(message))).toEqual([]);
});

/** Keeps docs/reference up to date and complete, and checks the JSON Schema of target files with a validator. */
import { readdirSync, readFileSync } from 'node:fs';
import { Ajv } from 'ajv';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import * as checkers from '../../../checkers/index.ts';
import * as histories from '../../../histories/index.ts';
import * as library from '../../index.ts';
import { OPTIONS } from '../../library/library.ts';
import { Sandbox } from '../cli.ts';
import { blocksOf } from '../docs/blocks.ts';
import { page, table, UNDESCRIBED } from '../docs/markdown.ts';
import { type Item, parseSurface } from '../releases/surface.ts';
import { declaredSurface } from '../releases/today.ts';
import { ROOT, repository } from '../tidy/source.ts';
import { builtInPage, commandsPage } from './command-pages.ts';
import { faultsPage } from './faults-page.ts';
import { configurationPage, targetFilesPage, targetSchema } from './file-pages.ts';
import { historyPage } from './history-page.ts';
import { jsonPage } from './json-page.ts';
import { ENTRIES, libraryPage } from './library-page.ts';

const surface = declaredSurface();
const printed = parseSurface(readFileSync(`${ROOT}harness/testing/releases/surface.txt`, 'utf8')).at('--json');
const schema = targetSchema(surface);

const pages = {
  'commands.md': commandsPage(),
  'target-files.md': targetFilesPage(schema),
  'configuration.md': configurationPage(surface),
  'history-files.md': historyPage(),
  'faults.md': await faultsPage(),
  'json.md': jsonPage(printed, surface),
  'library.md': libraryPage(surface),
  'built-in-targets.md': builtInPage(),
};
const linkRow = (file: string, text: string) => [`[${/^# (.+)$/m.exec(text)?.[1]}](${file})`];
const links = Object.entries(pages).map(([file, text]) => linkRow(file, text));
/** The other pages of the folder are not generated. */
const written = readdirSync(`${ROOT}docs/reference`)
  .filter((file) => file.endsWith('.md') && file !== 'README.md' && !(file in pages))
  .sort()
  .map((file) => linkRow(file, readFileSync(`${ROOT}docs/reference/${file}`, 'utf8')));
const files = {
  ...pages,
  'README.md': page(
    'Reference',
    table(['names and fields'], [...links, ['[The JSON Schema of target files](target.schema.json)']]),
    table(['exact meanings and formats'], written),
  ),
  'target.schema.json': `${JSON.stringify(schema, null, 2)}\n`,
};

test.each(Object.entries(files))('%s is current; if not, run npm run reference', async (file, text) => {
  await expect(text).toMatchFileSnapshot(`${ROOT}docs/reference/${file}`);
});

describe('the reference', () => {
  test.each(Object.entries(pages))('describes each item in %s', (_file, text) => {
    expect(text.split('\n').filter((line) => line.includes(UNDESCRIBED))).toEqual([]);
  });

  const namesIn = ({ members }: Item): string[] => [...members.keys()].filter((name) => !/^["([]/.test(name));
  const allNamesIn = (item: Item): string[] => [...namesIn(item), ...[...item.members.values()].flatMap(allNamesIn)];
  const flags = [...surface.at('commands').members.values()].flatMap(namesIn);
  const entries = [...Object.keys(ENTRIES).map((entry) => surface.at(entry)), surface.at('library').at('generators')];
  const types = entries.flatMap(({ members }) => [...members].filter(([name]) => name.startsWith('type ')));
  const values = [library, checkers, histories, library.generators].flatMap((module) => Object.keys(module));
  const doubts = repository()
    .filter(({ path, text }) => path.startsWith('histories/') && text.includes('meanings'))
    .flatMap(({ text }) => [...text.matchAll(/\bname: '([a-z-]+)',\s+subject/g)].map(([, name = '']) => name));

  test.each<[what: string, names: readonly string[], text: string]>([
    ['name of --assume', doubts, pages['history-files.md']],
    ['flag', flags, pages['commands.md'].replaceAll(/`-(?=\w`)/g, '`--') + pages['built-in-targets.md']],
    ['field of target files', allNamesIn(surface.at('target files')), pages['target-files.md']],
    ['field of files with protocol', allNamesIn(surface.at('target files with protocol')), pages['target-files.md']],
    ['field of campaign files', allNamesIn(surface.at('campaign files')), pages['configuration.md']],
    [
      'field of --json',
      [...printed.members.values()].flatMap(namesIn).filter((name) => !name.startsWith('type ')),
      pages['json.md'],
    ],
    ['exported value', values, pages['library.md']],
    ['option of run', OPTIONS, pages['library.md']],
  ])('has a row for every %s', (_what, names, text) => {
    expect(names.length).toBeGreaterThan(5);
    const rows = new Set(text.match(/^\| [^|]+/gm)?.flatMap((cell) => cell.match(/(?<=`)[^`(]+/g) ?? []));
    expect(names.filter((name) => !rows.has(name))).toEqual([]);
  });

  test('names every exported type, and each has a comment for editors', () => {
    const listed = new Set(pages['library.md'].match(/^Types: .+/gm)?.flatMap((line) => line.split('`')));
    expect(types.length).toBeGreaterThan(100);
    const lacking = types.filter(([name, { about }]) => about === '' || !listed.has(name.slice('type '.length)));
    expect(lacking.map(([name]) => name)).toEqual([]);
  });
});

describe('the JSON Schema', () => {
  const sandbox = new Sandbox();
  const ajv = new Ajv({ allowUnionTypes: true });
  const validate = ajv.compile(schema);
  const errorsOf = (value: unknown) => (validate(value) ? '' : ajv.errorsText(validate.errors));

  const isTarget = (text: string): boolean =>
    /^name:/m.test(text) && /^(?:ports|services|protocol|operations):/m.test(text);
  const targetFiles = repository()
    .flatMap(({ path, text }) => {
      if (/\.ya?ml$/.test(path)) return [{ path, text }];
      const blocks = path.endsWith('.md') ? blocksOf(text).filter(({ language }) => language === 'yaml') : [];
      return blocks.map((block) => ({ path: `${path}:${block.line}`, text: block.text }));
    })
    .filter(({ text }) => isTarget(text));

  test('accepts each target file of the repository and of the documents', () => {
    expect(targetFiles.length).toBeGreaterThanOrEqual(8);
    const results = targetFiles.map(({ path, text }) => [path, errorsOf(parse(text, { merge: true }))]);
    expect(results.filter(([, errors]) => errors !== '')).toEqual([]);
  });

  const operations = { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}', body: '{{value}}' } };
  const plain = { name: 'a', ports: 8080, local: { command: 'node a.js' }, operations };
  const api = { command: 'node a.js', port: 8080 };
  const backend = {
    name: 'a',
    services: { db: 'postgres', cache: { use: 'redis', replicas: 2 }, api },
    requests: { pay: { request: 'POST /pay', body: { n: '{{n}}' }, inputs: { n: '1..9' }, twice: 0.5 } },
    rules: { once: { never: 'select 1', when: 'in the end', database: 'db' } },
  };
  const maelstrom = { name: 'a', protocol: 'maelstrom', command: 'node a.js', workloads: ['echo'] };
  const load = (value: object) => {
    return sandbox.run(['list', 'targets', '--target', sandbox.write('target.json', JSON.stringify(value))]);
  };

  test.each([plain, backend, maelstrom])('and the harness accept a file in JSON that names it: %#', async (fields) => {
    const value = { $schema: './target.schema.json', ...fields };
    expect(errorsOf(value)).toBe('');
    sandbox.write('a.js', '');
    expect(await load(value)).toMatchObject({ code: 0, err: '' });
  });

  test.each<[what: string, value: object]>([
    ['no name', { ...plain, name: undefined }],
    ['an unknown field', { ...plain, port: 8080 }],
    ['a port out of range', { ...plain, ports: 70_000 }],
    ['an unknown workload', { ...plain, workloads: ['regster'] }],
    ['text for a function', { ...plain, setup: 'create table' }],
    ['text for ready', { ...plain, ready: '/health' }],
    ['a request without a method', { ...plain, operations: { ...operations, read: { request: '/a' } } }],
    ['a wrong status', { ...plain, ready: { http: '/', status: '2XY' } }],
    ['an unknown database', { ...backend, services: { db: 'mysql', api } }],
    ['a command for a database', { ...backend, services: { db: { use: 'postgres', command: 'a' }, api } }],
    ['a misspelt field of a service', { ...backend, services: { db: 'postgres', api: { ...api, depends_on: [] } } }],
    ['a number for an input', { ...backend, requests: { pay: { request: 'POST /', inputs: { n: 3 } } } }],
    ['a rule without a query', { ...backend, rules: { once: { when: 'always' } } }],
    ['a number for a query', { ...backend, rules: { once: { never: 1 } } }],
    ['another protocol', { ...maelstrom, protocol: 'http' }],
    ['ports with a protocol', { ...maelstrom, ports: 8080 }],
  ])('and the harness refuse %s', async (_what, value) => {
    expect(errorsOf(value)).not.toBe('');
    expect((await load(value)).code).toBe(254);
  });
});

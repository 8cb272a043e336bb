/** Tests the values of placeholders behind proxies, where every node reaches the others at different addresses. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { ServiceContext } from '../../targets/target.ts';
import { hasInvalidPlaceholder, NodePlaceholders, placeholdersIn, wordsOf } from './placeholders.ts';

/** Addresses behind proxies: n1 reaches n2 at the host `n1>n2`. */
const context = (node: string): ServiceContext => ({
  node,
  nodes: ['n1', 'n2', 'n3'],
  listen: (of, port) => ({ host: of, port }),
  route: (from, to, port) => ({ host: `${from}>${to}`, port: port + 1 }),
  directory: (of) => `/data/${of}`,
});

const LISTS = {
  cluster: { each: '{{index}}:{{node}}={{address.peer}}', join: ' ' },
  others: { each: '{{host}}', of: 'peers' },
} as const;

test.each([
  ['{{node}} {{index}} of {{count}}', 'n2 2 of 3'],
  ['--member {{index0}}', '--member 1'],
  ['{{host}} {{port}} {{address}}', 'n2 80 n2:80'],
  ['{{port.client}} {{port.peer}} {{address.peer}}', '80 90 n2:90'],
  ['{{peers}}', 'n2>n1:81,n2>n3:81'],
  ['{{addresses.peer}}', 'n2>n1:91,n2:90,n2>n3:91'],
  ['{{first}} {{ first.peer }}', 'n2>n1:81 n2>n1:91'],
  ['{{directory}} {{folder}}', '/data/n2 /home'],
  ['{{cluster}}', '1:n1=n2>n1:91 2:n2=n2:90 3:n3=n2>n3:91'],
  ['{{others}}', 'n2>n1,n2>n3'],
  ['{"a": {"b": 1}}', '{"a": {"b": 1}}'],
])('%s', (text, expected) => {
  const placeholders = new NodePlaceholders({ ports: { client: 80, peer: 90 }, lists: LISTS }, '/home');
  expect(placeholders.fill(text, context('n2'))).toBe(expected);
});

test('with sharesAddresses, every node has the same address for all others', () => {
  const placeholders = new NodePlaceholders({ ports: 80, sharesAddresses: true }, '/home');
  expect(placeholders.fill('{{first}} {{addresses}}', context('n2'))).toBe('n1:80 n1:80,n2:80,n3:80');
});

test('describes only the members of the cluster, and keeps the numbers of nodes', () => {
  const placeholders = new NodePlaceholders({ ports: { peer: 90 }, lists: LISTS, sharesAddresses: true }, '/home');
  const texts = ['{{cluster}}', '{{peers}}', '{{addresses}}', '{{first}}', '{{count}}', '{{index}}'];
  const joining = { ...context('n3'), members: ['n2', 'n3'] };
  expect(texts.map((text) => placeholders.fill(text, joining))).toEqual([
    '2:n2=n2:90 3:n3=n3:90',
    'n2:90',
    'n2:90,n3:90',
    'n2:90',
    '2',
    '3',
  ]);
});

test('finds placeholders, and braces without a valid name', () => {
  expect(placeholdersIn('a {{b}} {{ c.d }} {e}')).toEqual(['b', 'c.d']);
  for (const stray of ['{{', '{{a', '{{}}', '{{a b}}', 'a {{b}} {{c']) expect(hasInvalidPlaceholder(stray)).toBe(true);
  for (const plain of ['', '{a}', '}}', '{{a}}}}']) expect(hasInvalidPlaceholder(plain)).toBe(false);
});

test('splits a command at its spaces, but not inside placeholders, and keeps a list', () => {
  expect(wordsOf(' node  {{folder}}/a.js --x={{ port }} ')).toEqual(['node', '{{folder}}/a.js', '--x={{ port }}']);
  expect(wordsOf(`node "{{folder}}/a b.js" '' --x="a \\"b\\"" '{"a": 1}' "a b"/c --json={"a":1} it's`)).toEqual([
    'node',
    '{{folder}}/a b.js',
    '',
    '--x=a "b"',
    '{"a": 1}',
    'a b/c',
    '--json={"a":1}',
    "it's",
  ]);
  expect(wordsOf(['a b', 'c'])).toEqual(['a b', 'c']);
});

test('the documentation lists exactly the placeholders of a node', () => {
  const document = readFileSync(new URL('../../docs/reference/systems.md', import.meta.url), 'utf8');
  const documented = [...document.matchAll(/^\| `\{\{(\w+)\}\}` \|/gm)].map(([, name]) => name);
  const known = new NodePlaceholders({ ports: 80 }, '').names.filter((name) => !name.includes('.'));
  expect(documented.toSorted()).toEqual(known.toSorted());
});

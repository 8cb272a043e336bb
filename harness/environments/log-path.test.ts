import { once } from 'node:events';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { behindLink, copyOf, type InnerLink, LogPaths } from './log-path.ts';

test('follows a link, unless it leads to the output of the process that reads it', () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'log-path-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const links = {
    folder: '.',
    output: '/dev/stdout',
    descriptor: '/proc/self/fd/2',
    relative: relative(root, '/proc/self/fd/2'),
    own: '/proc/self/cwd/package.json',
    chain: 'output',
    loop: 'loop',
  };
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(root, name));
  const found = Object.keys(links).map((name) => behindLink(join(root, name)));
  expect(found).toEqual([
    root,
    ...['output', 'descriptor', 'relative', 'own', 'chain', 'loop'].map((name) => join(root, name)),
  ]);
});

test.each([[['logs/current', 'logs']], [['logs', 'logs/current']]])(
  'the entries %j may overlap, and have a socket',
  async (entries) => {
    const root = mkdtempSync(join(tmpdir(), 'log-path-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    mkdirSync(join(root, 'logs'));
    for (const name of ['a', 'z']) writeFileSync(join(root, 'logs', name), name);
    symlinkSync('a', join(root, 'logs/current'));
    const server = createServer().listen(join(root, 'logs/socket'));
    onTestFinished(() => server[Symbol.asyncDispose]());
    await once(server, 'listening');
    const links: InnerLink[] = [];
    for (const entry of entries) {
      const { source, options } = copyOf(root, entry, (link) => links.push(link));
      cpSync(source, join(root, 'copy', entry), options);
    }
    expect(links).toMatchObject([{ entry: 'logs', name: 'current', target: 'a' }]);
    const copied = ['a', 'current', 'z'].map((name) => readFileSync(join(root, 'copy/logs', name), 'utf8'));
    expect(copied).toEqual(['a', 'a', 'z']);
    expect(readdirSync(join(root, 'copy/logs')).sort()).toEqual(['a', 'current', 'z']);
  },
);

test('two dots after a link lead to the parent of its target', () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'log-path-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'a/b'), { recursive: true });
  writeFileSync(join(root, 'a/log'), '');
  symlinkSync('a/b', join(root, 'x'));
  symlinkSync('x/../log', join(root, 'log'));
  expect(behindLink(join(root, 'log'))).toBe(join(root, 'a/log'));
});

test.each([
  ['current', 'app.1', false],
  ['old/current', '../app.1', false],
  ['current', '..log', false],
  ['self', '.', false],
  ['current', '/data/logs/app.1', false],
  ['current', '/data/var/real/app.1', false],
  ['output', '/dev/stdout', false],
  ['current', '../real/app.1', false],
  ['current', '../../app.log', false],
  ['listed', '/var/log/app.1', false],
  ['current', '../app.log', true],
  ['current', 'old/../../app.1', true],
  ['up', '..', false],
  ['archive', '../archive', true],
  ['current', '/data/logs2/app.1', true],
  ['current', '/var/log/app.1', true],
])('whether the link %s to %s is followed: %s', (name, target, expected) => {
  const link = { directory: '/data', entry: 'logs', folder: '/data/var/real', name, target };
  const paths = new LogPaths(['logs', 'app.log', './logs/listed']);
  paths.onLink(link);
  expect([...paths].slice(3)).toEqual(expected ? [`logs/${name}`] : []);
});

test('links that lead in a circle are followed once', () => {
  const real = (entry: string) => (entry === 'logs' ? '/data/logs' : entry.endsWith('a') ? '/a' : '/b');
  const paths = new LogPaths(['logs']);
  for (const entry of paths) {
    const name = entry.endsWith('a') ? 'b' : 'a';
    paths.onLink({ directory: '/data', entry, folder: real(entry), name, target: `/${name}` });
  }
  expect([...paths]).toEqual(['logs', 'logs/a', 'logs/a/b']);
});

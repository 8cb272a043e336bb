/** The help, the shell completion and the version. Also checks that docs/1-start/3-run-every-night.md uses existing flags. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { nemesisNames, shapesOf } from '../../nemesis/index.ts';
import { rowsOnScreen, Sandbox } from '../testing/cli.ts';
import { commands } from './main.ts';

const sandbox = new Sandbox();

describe('harness --help', () => {
  test('lists the commands in their groups, and a first example', async () => {
    const { code, out, err } = await sandbox.run('--help --verbose');
    expect({ code, err }).toEqual({ code: 0, err: '' });
    const groups = out.split('\n\n').slice(1, -2);
    expect(groups.map((text) => text.match(/^\S.+|(?<=^ {2})\w+/gm)?.join(' '))).toEqual([
      'Find and explain bugs: test inspect campaign replay check init',
      'Track known bugs: accept trends',
      'Study a run: report serve shrink debug diff export',
      'Study targets: list compare bugs verdicts maelstrom',
      'Set up this machine: doctor clean completion',
    ]);
    expect(out).toMatch(/To get started:\n {2}harness test --nemesis partition\n$/);
  });

  test('names all commands on one screen, the daily ones first', async () => {
    const { out } = await sandbox.run('--help');
    expect(rowsOnScreen(out)).toBeLessThan(30);
    expect(out.match(/(?<=^ {2})\w+/gm)?.slice(0, 3)).toEqual(['test', 'inspect', 'campaign']);
    for (const { name } of commands) expect(out).toContain(` ${name}`);
  });

  test('prints the version', async () => {
    const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
    expect(await sandbox.run('--version')).toEqual({ code: 0, out: `${version}\n`, err: '' });
  });
});

test('the help of harness test begins with target, nemesis and workload', async () => {
  const { out } = await sandbox.run('test --help');
  expect(out.match(/(?<=^ {2}--)[\w-]+/gm)?.slice(0, 3)).toEqual(['target', 'nemesis', 'workload']);
});

const all = commands.flatMap((command) => [command, ...(command.subcommands ?? [])]);

test('docs/1-start/3-run-every-night.md uses existing flags', () => {
  const document = readFileSync(new URL('../../docs/1-start/3-run-every-night.md', import.meta.url), 'utf8');
  const lines = [...document.matchAll(/npx harness (campaign merge|\w+)([^|`#\n]*)/g)];
  expect(lines.length).toBeGreaterThan(5);
  for (const [, name, words = ''] of lines) {
    const { flags = {} } = all.find((command) => command.name === name) ?? {};
    for (const [, flag = ''] of words.matchAll(/ --([\w-]+)/g)) expect(['help', ...Object.keys(flags)]).toContain(flag);
  }
});

describe.each(all.map((command) => [command.name, command] as const))('harness %s --help', (name, command) => {
  test('shows its common flags on one screen, and says how to see all', async () => {
    const { out } = await sandbox.run(`${name} --help`);
    expect(rowsOnScreen(out)).toBeLessThan(30);
    for (const flag of command.commonFlags ?? []) expect(out).toContain(`\n  --${flag} `);
    expect(out).toMatch(new RegExp(`harness ${name} --help --verbose\n$`));
  });

  test('shows every flag in its group, and every example', async () => {
    const { code, out } = await sandbox.run(`${name} --help --verbose`);
    expect(code).toBe(0);
    const lines = out.split('\n');
    for (const [flag, { group, isHidden }] of Object.entries(command.flags)) {
      if (isHidden) continue;
      const at = lines.findIndex((line) => new RegExp(`^ +--?${flag} `).test(line));
      expect(`${flag} in ${lines.slice(0, at).findLast((line) => /^\S.*:$/.test(line))}`).toBe(`${flag} in ${group}`);
    }
    const unbroken = out.replaceAll(/ \\\n +/g, ' ');
    for (const [line, purpose] of command.examples) {
      expect(unbroken).toContain(`  ${purpose}:\n    harness ${`${name} ${line}`.trim()}`);
    }
  });

  // Lines are at most 80 columns wide, and at least 40.
  test.each([
    [40, 40],
    [60, 60],
    [80, 80],
    [200, 80],
  ])('in a terminal of %i columns no line is longer than %i', async (columns, widest) => {
    for (const typed of [`${name} --help`, `${name} --help --verbose`, '--help']) {
      const { out } = await sandbox.run(typed, { columns });
      const tooLong = out.split('\n').filter((line) => line.length > widest);
      // A flag is never separated from its value.
      expect(tooLong.filter((line) => /\s/.test(line.trim().replace(/ \\$/, '')))).toEqual([]);
    }
  });

  test('shows its own argument, and not that of its parent command', async () => {
    const { out } = await sandbox.run(`${name} --help --verbose`);
    const [, positionals = ''] = /^Positionals:\n([\s\S]*?)\n\n/m.exec(out) ?? [];
    const names = [...positionals.matchAll(/^ {2}(\w+)/gm)].map(([, word]) => word);
    expect(names).toEqual(command.positional === undefined ? [] : [command.positional.name]);
  });

  test('uses existing flags in its examples', async () => {
    const [text] = await Promise.all(command.examples.map(([line]) => sandbox.run(`${name} ${line} --help`)));
    expect(text?.code).toBe(0);
    for (const [line] of command.examples) {
      const flags = line.split(' ').filter((word) => word.startsWith('--'));
      for (const flag of flags) expect(['help', ...Object.keys(command.flags)]).toContain(flag.slice(2));
    }
  });
});

describe('completion', () => {
  const complete = async (...words: string[]): Promise<string[]> => {
    const { code, out } = await sandbox.run(['--get-yargs-completions', 'harness', ...words], {
      env: { SHELL: 'bash' },
    });
    expect(code).toBe(0);
    return out.trim().split('\n');
  };

  test.each<[words: string[], ...expected: string[]]>([
    [[''], 'test', 'check', 'replay', 'list', 'bugs', 'verdicts', 'doctor', 'completion'],
    [['test', '--'], '--nemesis', '--bug', '--seed', '--store', '--json'],
    [['test', '--nemesis', 'part'], 'partition', ...shapesOf('partition').map((shape) => `partition:${shape}`)],
    [['test', '--nemesis', ''], 'none', 'all', ...nemesisNames()],
    [['test', '--target', ''], 'raft'],
    [['test', '--workload', 'reg'], 'register'],
    [['test', '--env', ''], 'sim'],
    [['test', '--bug', 'votes-'], 'votes-twice'],
    [['bugs', ''], 'raft'],
    [['list', 'ne'], 'nemeses'],
    [['check', '--model', 'cas'], 'cas-register'],
    [['check', '--format', 'j'], 'jsonl', 'jepsen-log'],
  ])('%j', async (words, ...expected) => {
    expect(await complete(...words)).toEqual(expect.arrayContaining(expected));
  });

  test('prints a script that calls the program for suggestions', async () => {
    const { code, out } = await sandbox.run('completion');
    expect(code).toBe(0);
    expect(out).toContain('harness --get-yargs-completions');
  });
});

/** The help that fits on one screen: the list of commands, and the common flags of one. yargs prints all flags. */

import { count } from '../core/wording.ts';
import { commandLine, paragraph } from '../report/layout.ts';
import { firstOf, fit } from '../report/screen.ts';
import type { Command, Flag } from './command.ts';

export const COMPLETION = {
  name: 'completion',
  summary: 'Print a shell completion script; install it with harness completion >> ~/.bashrc',
};

/** Describes the first group of commands, and only names the others. */
export function generalHelp(commands: readonly Command[], width: number, isVerbose: boolean): string {
  const all = [...commands, { ...COMPLETION, group: commands.at(-1)?.group }];
  const groups = [...Map.groupBy(all, ({ group = '' }) => group)];
  const described = isVerbose ? groups : groups.slice(0, 1);
  const others = groups
    .slice(described.length)
    .map(([group, own]): Entry => [group, own.map(({ name }) => name).join(', ')]);
  const more = isVerbose ? '' : 'harness --help --verbose describes all commands. ';
  return [
    `harness <command> [options]\n${paragraph('Tests whether a distributed system keeps its promises under faults.', width)}`,
    ...described.map(([group, own]) =>
      [
        group,
        ...twoColumns(
          own.map(({ name, summary }) => [`  ${name}`, summary]),
          width,
        ),
      ].join('\n'),
    ),
    ...(others.length === 0 ? [] : [twoColumns(others, width).join('\n')]),
    paragraph(`${more}harness <command> --help shows the flags of one, and harness --version the version.`, width),
    'To get started:\n  harness test --nemesis partition',
  ].join('\n\n');
}

/** If `--target` is typed, its settings come first. */
export function shortHelp(command: Command, width: number): string {
  const { name, summary, positional, subcommands = [], flags, commonFlags, examples } = command;
  const all = Object.entries(flags).filter(([, { isHidden }]) => !isHidden);
  const settings = all.filter(([, { isTargetSetting }]) => command.takesSettings && isTargetSetting);
  const common = all.filter(([flag]) => commonFlags?.includes(flag) ?? true);
  const entries = twoColumns(
    [
      ...subcommands.map((one): Entry => [`  ${one.name.slice(name.length + 1)}`, one.summary]),
      ...(positional === undefined ? [] : [[`  ${positional.name}`, positional.describe] as const]),
      ...[...new Set([...settings, ...common])].map(flagEntry),
    ],
    width,
  );
  const exampleForms = examples.map(
    (_, cut) => `\n${examplesOf({ ...command, examples: examples.slice(0, examples.length - cut) }, width)}`,
  );
  return fit(
    [
      paragraph(`harness ${usageOf(command)} [options]\n${summary}\n`, width),
      { rank: 1, forms: firstOf(entries, (left) => `  (${count(left.length, 'flags')} not shown)`) },
      { rank: 0, forms: exampleForms },
      paragraph(`All flags and examples: harness ${name} --help --verbose`, width),
    ],
    { width },
  );
}

type Entry = readonly [name: string, text: string];

const flagEntry = ([name, { describe, fallback }]: readonly [string, Flag]): Entry => [
  `  --${name}`,
  fallback === undefined ? describe : `${describe} [default: ${fallback}]`,
];

/** A name that takes more than half of the width gets a line of its own. */
function twoColumns(entries: readonly Entry[], width: number): readonly string[] {
  const indent = Math.min(Math.floor(width / 2), Math.max(...entries.map(([name]) => name.length)) + 2);
  return entries.map(([name, text]) => {
    const lines = paragraph(text, width, indent);
    return name.length < indent ? name.padEnd(indent) + lines.trimStart() : `${name}\n${lines}`;
  });
}

export function usageOf({ name, positional }: Command): string {
  if (positional === undefined) return name;
  const word = `${positional.name}${positional.isList ? '..' : ''}`;
  return positional.ifMissing === undefined ? `${name} [${word}]` : `${name} <${word}>`;
}

/** Formats the examples. yargs would print them in two columns and break long command lines in the middle. */
export function examplesOf({ name, examples }: Command, width: number): string {
  const lines = examples.map(([line, purpose]) => {
    return `${paragraph(`${purpose}:`, width, 2)}\n${commandLine(`harness ${name} ${line}`.trim(), width, 4)}`;
  });
  return ['Examples:', ...lines].join('\n');
}

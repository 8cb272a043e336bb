/** The pages of the reference about commands and flags, and about the built-in targets. */

import type { Setting } from '../../../targets/settings.ts';
import type { Command } from '../../cli/command.ts';
import { usageOf } from '../../cli/help.ts';
import { EXIT, INTERRUPTED } from '../../cli/io.ts';
import { commands } from '../../cli/main.ts';
import { targetNamed, targets, workloadNames } from '../../definitions/names.ts';
import { code, codes, linkTo, page, Shown, sentence, table } from '../docs/markdown.ts';

/** `test` and `check` come first, because the other commands take their flags from these. */
export const allCommands: readonly Command[] = [
  ...new Set([...commands.filter(({ name }) => name === 'test' || name === 'check'), ...commands]),
].flatMap((one) => [one, ...(one.subcommands ?? [])]);

const EXIT_CODES: { readonly [name in keyof typeof EXIT]: string } = {
  valid: 'Valid, a campaign in which only accepted bugs failed, or another command that did what was asked.',
  invalid: 'Invalid: there is a violation, a planted bug was not found, or a claim is not as expected.',
  unknown: 'Unknown: it could not be decided, or too little happened.',
  badArguments: 'The command line, a file or the store is wrong.',
  crash: 'The harness has crashed: please report it.',
};

const EVERYWHERE = ['json', 'no-color'].filter((flag) => allCommands.every(({ flags }) => flag in flags));

export function commandsPage(): string {
  const shown = new Shown();
  const exits = [
    ...Object.entries(EXIT).map(([name, exit]) => [String(exit), EXIT_CODES[name as keyof typeof EXIT]]),
    ...Object.entries(INTERRUPTED).map(([signal, exit]) => [String(exit), `Interrupted by ${signal}.`]),
  ];
  return page(
    'Commands and flags',
    'Each command takes `--help`, which shows its common flags, and `--help --verbose`, which shows all flags and examples. `harness --version` prints the version, and `harness completion` a script that completes words in the shell.',
    `All commands take ${codes(EVERYWHERE.map((flag) => `--${flag}`))}. In a campaign, a list of numbers looks like \`3,5\`, and a range like \`3..7\`.`,
    allCommands.map(({ name }) => linkTo(name)).join(', '),
    ...allCommands.flatMap((command) => commandSection(command, shown)),
    '## Exit codes',
    table(['code', ''], exits),
  );
}

function commandSection(command: Command, shown: Shown): readonly string[] {
  const { name, summary, positional, flags, takesSettings } = command;
  const isBuiltIn = (flag: string): boolean => Object.values(targets).some(({ settings }) => flag in settings);
  const rows = Object.entries(flags)
    .filter(([flag, { isTargetSetting }]) => !(isTargetSetting && isBuiltIn(flag)))
    .filter(([flag]) => name === 'test' || !EVERYWHERE.includes(flag))
    .map(([flag, { describe, isSwitch, isTargetSetting, fallback = isSwitch ? 'off' : undefined }]) => {
      const about = sentence(describe.replace(/: a number, a list .*/, ' (number, list or range)'));
      const label = code(`${flag.length === 1 && !isTargetSetting ? '-' : '--'}${flag}`);
      return [label, fallback === undefined ? about : `${about} Default: ${fallback}.`];
    });
  const hasSettings = takesSettings || Object.values(flags).some(({ isTargetSetting }) => isTargetSetting);
  return [
    `## ${name}`,
    sentence(summary),
    `    harness ${usageOf(command)}`,
    positional === undefined ? '' : `${code(positional.name)}: ${sentence(positional.describe)}`,
    shown.table(linkTo(name), ['flag', ''], rows),
    hasSettings ? 'Each [setting of the target](built-in-targets.md) is a flag, too.' : '',
  ];
}

export function builtInPage(): string {
  const shown = new Shown();
  const names = Object.keys(targets);
  return page(
    'Built-in targets',
    'This page lists the workloads and settings of the [built-in targets](../3-systems/built-in-targets.md). Each setting is a flag. The harness prints the details of a target:',
    table(
      ['command', 'prints'],
      [
        ['`harness list targets raft`', 'What each setting means.'],
        ['`harness list bugs raft`', 'Each planted bug, with the rule that it breaks.'],
        ['`harness list claims raft`', 'Each claim, and whether it holds or is violated.'],
        ['`harness list --target raft`', 'All of these, and what its workloads and its own nemeses do.'],
      ],
    ),
    'Campaigns count the situations that runs reach, such as a split vote. In the [library](library.md), `targets.raft.situations` has a sentence about each one.',
    names.map((name) => linkTo(name)).join(', '),
    ...names.flatMap((name) => {
      const target = targetNamed(name);
      const rows = Object.entries(target.settings).map(([flag, setting]) => [code(`--${flag}`), valuesOf(setting)]);
      return [
        `## ${name}`,
        `${sentence(target.summary)} Workloads: ${codes(workloadNames(target))}.`,
        shown.table(linkTo(name), ['setting', 'values, default first'], rows),
      ];
    }),
  );
}

function valuesOf(setting: Setting): string {
  if (setting.kind !== 'choice') return `${setting.fallback} (${setting.low} to ${setting.high})`;
  return codes([...new Set([setting.fallback, ...setting.values])]);
}

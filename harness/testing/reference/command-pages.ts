/** The pages of the reference about commands and flags, and about the built-in targets. */

import { settingText } from '../../cli/catalogue.ts';
import type { Command } from '../../cli/command.ts';
import { usageOf } from '../../cli/help.ts';
import { EXIT, INTERRUPTED } from '../../cli/io.ts';
import { commands } from '../../cli/main.ts';
import { targetNamed, targets, workloadNames } from '../../definitions/names.ts';
import { describeVariant } from '../../plan/replay-line.ts';
import { claimPlan } from '../../search/trial.ts';
import { code, codes, linkTo, page, Shown, sentence, table } from '../docs/markdown.ts';

export const allCommands: readonly Command[] = commands.flatMap((one) => [one, ...(one.subcommands ?? [])]);

const EXIT_CODES: { readonly [name in keyof typeof EXIT]: string } = {
  valid: 'Valid, a campaign in which only accepted bugs failed, or another command that did what was asked.',
  invalid: 'Invalid: there is a violation, a planted bug was not found, or a claim is not as expected.',
  unknown: 'Unknown: it could not be decided, or too little happened.',
  badArguments: 'The command line, a file or the store is wrong.',
  crash: 'The harness has crashed: please report it.',
};

export function commandsPage(): string {
  const shown = new Shown();
  const exits = [
    ...Object.entries(EXIT).map(([name, exit]) => [String(exit), EXIT_CODES[name as keyof typeof EXIT]]),
    ...Object.entries(INTERRUPTED).map(([signal, exit]) => [String(exit), `Interrupted by ${signal}.`]),
  ];
  return page(
    'Commands and flags',
    'Each command takes `--help`, which shows its common flags, and `--help --verbose`, which shows all. `harness --version` prints the version, and `harness completion` a script that completes words in the shell.',
    table(
      ['command', ''],
      allCommands.map(({ name, summary }) => [linkTo(name), sentence(summary)]),
    ),
    ...allCommands.flatMap((command) => commandSection(command, shown)),
    '## Exit codes',
    table(['code', ''], exits),
  );
}

function commandSection(command: Command, shown: Shown): readonly string[] {
  const { name, positional, flags, examples, takesSettings } = command;
  const isBuiltIn = (flag: string): boolean => Object.values(targets).some(({ settings }) => flag in settings);
  const rows = Object.entries(flags)
    .filter(([flag, { isTargetSetting }]) => !(isTargetSetting && isBuiltIn(flag)))
    .map(([flag, { describe, isSwitch, isTargetSetting, fallback = '' }]) => [
      code(`${flag.length === 1 && !isTargetSetting ? '-' : '--'}${flag}`),
      sentence(describe),
      isSwitch ? 'off' : String(fallback),
    ]);
  const hasSettings = takesSettings || Object.values(flags).some(({ isTargetSetting }) => isTargetSetting);
  const lines = examples.map(([line, purpose]) => `# ${purpose}\n${`harness ${name} ${line}`.trim()}`);
  return [
    `## ${name}`,
    `    harness ${usageOf(command)} [options]`,
    positional === undefined ? '' : `${code(positional.name)}: ${sentence(positional.describe)}`,
    shown.table(linkTo(name), ['flag', '', 'default'], rows),
    hasSettings ? 'Each [setting of the target](built-in-targets.md) is a flag, too.' : '',
    `\`\`\`sh\n${lines.join('\n')}\n\`\`\``,
  ];
}

export function builtInPage(): string {
  const names = Object.keys(targets);
  return page(
    'Built-in targets',
    'Settings are flags. `harness bugs` has to find each planted bug, and `harness verdicts` tests the claims. Campaigns count the situations that runs reach, and name those that never came up. [Built-in targets](../targets.md) has the background.',
    names.map((name) => linkTo(name)).join(', '),
    ...names.flatMap(targetSection),
  );
}

function targetSection(name: string): readonly string[] {
  const target = targetNamed(name);
  const settings = Object.entries(target.settings).map(([flag, setting]) => {
    return [code(`--${flag}`), sentence(settingText(setting)), String(setting.fallback)];
  });
  const bugs = target.bugs.map((bug) => [code(bug.name), sentence(bug.rule)]);
  const claims = target.claims.map((claim) => {
    const variant = describeVariant(claimPlan(name, claim, 1)).replace(`${name}, `, '');
    return [code(claim.name), sentence(claim.claim), variant, claim.expect.verdict];
  });
  const situations = Object.entries(target.situations).map(([situation, about]) => [situation, sentence(about)]);
  const titled = (title: string, text: string): string => (text === '' ? '' : `### ${title} ${name}\n\n${text}`);
  return [
    `## ${name}`,
    `${sentence(target.summary)} Workloads: ${codes(workloadNames(target))}.`,
    table(['setting', '', 'default'], settings),
    titled('Bugs of', table(['bug', 'the rule that it breaks'], bugs)),
    titled('Claims about', table(['claim', '', 'variant', ''], claims)),
    titled('Situations in', table(['situation', ''], situations)),
  ];
}

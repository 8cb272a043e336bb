/**
 * Parses the command line into a command and its values. yargs splits the arguments, prints the full help of a command and writes the
 * completion script. Unknown flags and surplus arguments are refused here instead, so that the message can suggest the
 * nearest known name.
 */
import { relative, resolve } from 'node:path';
import type { Arguments, Argv, Options } from 'yargs';
import yargs from 'yargs';
import { UserError } from '../core/errors.ts';
import { didYouMean } from '../core/input.ts';
import { loadTargetFile } from '../definitions/loading/loaded.ts';
import { isTargetFile } from '../definitions/loading/target-files.ts';
import { BUILT_IN_FLAGS, type Command, type Flag, type Flags, type Input } from './command.ts';
import { type Config, isBlank, loadConfig, type Typed, Values } from './config.ts';
import { COMPLETION, examplesOf, generalHelp, shortHelp, usageOf } from './help.ts';
import type { Io } from './io.ts';
import { withOwnSettings, withSettingsOf } from './plan-flags.ts';
import { widthOf } from './session.ts';

export type Parsed =
  | { readonly kind: 'text'; readonly text: string }
  /** No command was typed; the text is the general help. */
  | { readonly kind: 'nothing'; readonly text: string }
  | { readonly kind: 'command'; readonly command: Command; readonly input: Input };

/** The completion script calls the program with this flag to get suggestions. */
const COMPLETING = '--get-yargs-completions';

export async function parse(
  words: readonly string[],
  given: readonly Command[],
  version: string,
  io: Io,
): Promise<Parsed> {
  refuseUnreadable(words);
  const commands = await withOwnSettings(given, words, io.cwd);
  let chosen: { command: Command; argv: Typed & { readonly _: readonly unknown[] } } | undefined;
  const parser = yargsFor(version, widthOf(io));
  const isCompleting = words.includes(COMPLETING);
  const isVerbose = words.includes('--verbose');
  let named: Command | undefined;
  const drawing: Drawing = {
    isCompleting,
    mayShowHelp: isVerbose && words.some((word) => word.includes('help')),
    width: widthOf(io),
    onNamed(command) {
      named = command;
    },
  };
  const hasList = commands.some(({ name, positional }) => name === words[0] && positional?.isList);
  for (const one of commands) {
    addCommand(parser, one, drawing, (command, argv) => {
      chosen = { command, argv: hasList ? withDashes(argv) : argv };
    });
  }
  parser.completion(COMPLETION.name, isCompleting && COMPLETION.summary);
  let text = '';
  const masked = words.map((word) => (hasList && word === '-' ? DASH : word));
  const argv = await parser.parseAsync(masked, {}, (error, _argv, output) => {
    if (error) throw error;
    text = output;
  });
  if (text !== '' && argv.help === true && !isCompleting) {
    if (named === undefined) return { kind: 'text', text: generalHelp(commands, drawing.width, isVerbose) };
    if (!isVerbose) return { kind: 'text', text: shortHelp(named, drawing.width) };
  }
  // yargs escapes colons in suggestions for every shell, but only zsh understands the escapes.
  const isZsh = /zsh/.test(`${io.env.SHELL} ${io.env.ZSH_NAME}`);
  if (text !== '') return { kind: 'text', text: isCompleting && !isZsh ? text.replaceAll('\\:', ':') : text };
  if (chosen !== undefined)
    return { kind: 'command', command: chosen.command, input: await inputOf(chosen, commands, io) };
  const [name] = argv._;
  if (name === undefined) {
    refuseUnknown(argv, [], 'harness');
    return { kind: 'nothing', text: generalHelp(commands, drawing.width, false) };
  }
  const names = [...commands, COMPLETION].map((command) => command.name);
  if (isBlank(String(name))) throw new UserError(`the command is empty; available: ${names.join(', ')}`);
  throw new UserError(`unknown command ${name}${didYouMean(String(name), names)}; available: ${names.join(', ')}`);
}

/** Stands for a lone dash, which yargs drops from a list. No real argument can have a zero byte. */
const DASH = '\0-';

function withDashes<T extends Typed>(argv: T): T {
  const restore = (value: unknown): unknown =>
    Array.isArray(value) ? value.map(restore) : value === DASH ? '-' : value;
  return Object.fromEntries(Object.entries(argv).map(([name, value]) => [name, restore(value)])) as T;
}

async function inputOf(
  { command: given, argv }: { command: Command; argv: Typed & { readonly _: readonly unknown[] } },
  commands: readonly Command[],
  io: Io,
): Promise<Input> {
  const { name, positional } = given;
  const surplus = argv._.slice(name.split(' ').length).map(String);
  if (surplus.length > 0 && !positional?.takesRest) {
    const words = surplus.map((word) => (isBlank(word) ? `"${word}"` : word)).join(' ');
    throw new UserError(`harness ${name}: unexpected argument ${words}; run harness ${name} --help for its usage`);
  }
  const { config, command } = await configured(new Values(argv), given, commands, io);
  const { flags } = command;
  const known = Object.keys(flags);
  refuseUnknown(argv, positional ? [...known, positional.name] : known, `harness ${name}`);
  for (const [flag, { isSwitch }] of Object.entries(flags)) {
    if (isSwitch && argv[flag] !== undefined && argv[flag] !== true) {
      throw new UserError(`--${flag} takes no value`);
    }
  }
  const typed = Object.fromEntries(known.map((flag) => [flag, argv[flag]]));
  // Reports a missing or repeated value now, because commands read some flags only after they have started to work.
  for (const flag of known) if (flags[flag]?.isSwitch !== true) new Values(typed).list(flag);
  const positionals = [...positionalsOf(command, argv), ...surplus];
  const replaced = known.filter((flag) => flags[flag]?.isReplacement === true);
  return { positional: positionals[0], positionals, values: new Values(typed, config, replaced) };
}

function positionalsOf({ name, positional }: Command, argv: Typed): readonly string[] {
  if (positional === undefined) return [];
  const given = [argv[positional.name]].flat().filter((value) => value !== undefined);
  // yargs reads a lone dash as a flag without a value.
  const words = given.map((value) => (value === true ? '-' : String(value)));
  if (!words.some(isBlank)) return words;
  const [expected = ''] = positional.describe.split(';');
  const rest = `${expected.charAt(0).toLowerCase()}${expected.slice(1)}`;
  throw new UserError(`harness ${name}: the argument ${positional.name} is empty; expected ${rest}`);
}

/** Node replaces invalid UTF-8 in arguments with this character, so a file with such a name cannot be found. */
const REPLACEMENT = '\uFFFD';

function refuseUnreadable(words: readonly string[]): void {
  const unreadable = words.find((word) => word.includes(REPLACEMENT));
  if (unreadable === undefined) return;
  throw new UserError(`${unreadable}: this argument is not valid UTF-8: rename the file, or type the argument again`);
}

interface Configured {
  readonly config: Config | undefined;
  /** The command, with a flag for each setting of the target file that the configuration names. */
  readonly command: Command;
}

/**
 * Loads the configuration file. One file serves all commands, so flags of other commands are allowed in it and ignored
 * here.
 */
async function configured(typed: Values, command: Command, commands: readonly Command[], io: Io): Promise<Configured> {
  if (!('config' in command.flags)) return { config: undefined, command };
  const file = typed.text('config');
  if (typed.isOn('no-config')) {
    if (file === undefined) return { config: undefined, command };
    throw new UserError('--config and --no-config contradict each other: use only one of them');
  }
  let extended = command;
  const config = await loadConfig({
    cwd: io.cwd,
    file,
    async known({ target }, directory) {
      if (typeof target === 'string' && isTargetFile(target) && typed.text('target') === undefined) {
        extended = withSettingsOf(await loadTargetFile(relative(io.cwd, resolve(directory, target)), io.cwd), command);
      }
      return [...new Set([...commands, extended].flatMap(({ flags }) => configurable(flags)))];
    },
  });
  if (config === undefined) return { config, command };
  const own = new Set(configurable(extended.flags));
  const values = new Map([...config.values].filter(([flag]) => own.has(flag)));
  return { config: { ...config, values }, command: extended };
}

function configurable(flags: Flags): string[] {
  return Object.keys(flags).filter((flag) => flags[flag]?.isConfigurable !== false);
}

function refuseUnknown(argv: Typed, known: readonly string[], where: string): void {
  const all = [...known, ...BUILT_IN_FLAGS];
  const unknown = Object.keys(argv).find((key) => key !== '_' && key !== '$0' && !all.includes(key));
  if (unknown === undefined) return;
  const dashes = unknown.length === 1 ? '-' : '--';
  // No suggestion for a single letter, because every name is similar to it.
  const nearest = unknown.length === 1 ? '' : didYouMean(unknown, [...known, 'help', 'version']);
  throw new UserError(
    `unknown flag ${dashes}${unknown}${nearest.replace('mean ', 'mean --')}; run ${where} --help --verbose to see all flags`,
  );
}

/** Called with the command that was typed and its arguments. */
type OnChosen = (command: Command, argv: Arguments) => void;

function addCommand(to: Argv, command: Command, drawing: Drawing, onChosen: OnChosen): void {
  // yargs has already read the parent's name, with which the name of a subcommand begins.
  const usage = usageOf(command).slice(command.name.lastIndexOf(' ') + 1);
  to.command({
    command: usage,
    // `generalHelp` shows the commands that have a group.
    describe: (drawing.isCompleting || command.group === undefined) && command.summary,
    builder: (of) => {
      drawing.onNamed(command);
      for (const subcommand of command.subcommands ?? []) addCommand(of, subcommand, drawing, onChosen);
      return describeCommand(of, command, drawing);
    },
    handler: (argv) => onChosen(command, argv),
  });
}

interface Drawing {
  /** True if the shell asks for completions, false if a person runs a command. */
  readonly isCompleting: boolean;
  /** yargs lays out the help of every command that it runs, which is slow unless the flags are hidden. */
  readonly mayShowHelp: boolean;
  readonly width: number;
  /** Called with the command that was typed, and then with its subcommand, also if only the help is shown. */
  onNamed(command: Command): void;
}

function yargsFor(version: string, width: number): Argv {
  return yargs()
    .scriptName('harness')
    .parserConfiguration({
      'parse-numbers': false,
      'parse-positional-numbers': false,
      'camel-case-expansion': false,
      'boolean-negation': false,
      'dot-notation': false,
      'short-option-groups': false,
    })
    .help('help', 'Show help; after a command, the help of that command')
    .version('version', 'Show the version', version)
    .locale('en')
    .wrap(width)
    .exitProcess(false)
    .fail((message, error) => {
      throw error ?? new UserError(message);
    });
}

/** Declares the argument and the flags of a command, so that yargs can print help and complete words in the shell. */
function describeCommand(of: Argv, command: Command, drawing: Drawing): Argv {
  const { isCompleting, width } = drawing;
  const { positional, flags } = command;
  of.usage(`harness ${usageOf(command)} [options]\n\n${command.summary}`).epilogue(examplesOf(command, width));
  if (positional !== undefined) {
    const { describe, values } = positional;
    of.positional(positional.name, {
      describe,
      // Without this the help shows the default `[]`.
      ...(positional.isList ? { default: undefined } : {}),
      ...(isCompleting && values ? { choices: values() } : {}),
    });
    of.option(positional.name, { global: false });
    // The message of yargs for a missing argument only counts arguments. The command's own message replaces it.
    of.demandCommand(0);
    of.fail((message, error) => {
      throw error ?? new UserError(/^Not enough/.test(message) ? (positional.ifMissing ?? message) : message);
    });
  }
  for (const [flag, about] of Object.entries(flags)) of.option(flag, optionOf(about, drawing));
  of.group(['help', 'version'], 'Output:');
  return of;
}

function optionOf({ group, describe, isSwitch, isHidden, fallback, values }: Flag, drawing: Drawing): Options {
  const { isCompleting, mayShowHelp } = drawing;
  return {
    group,
    describe,
    // Subcommands do not inherit the flag.
    global: false,
    ...(isSwitch ? { type: 'boolean' } : {}),
    ...((isHidden || !mayShowHelp) && !isCompleting ? { hidden: true } : {}),
    ...(fallback === undefined ? {} : { defaultDescription: String(fallback) }),
    // Only for completion. Otherwise yargs would also validate the value, with a message that suggests nothing.
    ...(isCompleting && values !== undefined ? { choices: values() } : {}),
  };
}

/**
 * The contract of a command such as `harness test`. Each command is a file in commands/ and is listed in main.ts. A
 * command declares its flags as data, receives their values, and returns the exit code.
 */

import type { Validity } from '../../checkers/checker.ts';
import { INTERRUPTIONS } from '../core/interruptions.ts';
import type { Json } from '../core/json.ts';
import type { Canvas } from '../report/layout.ts';
import type { Values } from './config.ts';
import { EXIT, INTERRUPTED, type Io } from './io.ts';

export interface Command {
  /** The words after `harness`: `campaign`, or `campaign merge` for a subcommand. */
  readonly name: string;
  readonly summary: string;
  /** Its heading in `harness --help`, which main.ts sets. */
  readonly group?: string;
  readonly positional?: Positional;
  readonly subcommands?: readonly Command[];
  readonly flags: Flags;
  /** The flags that its short help shows. Default: all that fit. */
  readonly commonFlags?: readonly string[];
  /**
   * Adds a flag for each setting of the target file that `--target` names. With `if free` it may name several, and a
   * setting that has the name of another flag is left out.
   */
  readonly takesSettings?: true | 'if free';
  /** Examples for --help. `line` is the command line without `harness <name>`. */
  readonly examples: readonly (readonly [line: string, purpose: string])[];
  run(input: Input, session: Session): Promise<number>;
}

interface Positional {
  readonly name: string;
  readonly describe: string;
  /** The error message if the argument is missing. Setting it makes the argument required. */
  readonly ifMissing?: string;
  /** Accepts several values. */
  readonly isList?: boolean;
  /** The words after `--` belong to the list, too. */
  readonly takesRest?: boolean;
  /** Suggestions for shell completion. */
  values?(): readonly string[];
}

export interface Input {
  readonly positional: string | undefined;
  /** All values of an argument that accepts several. */
  readonly positionals: readonly string[];
  readonly values: Values;
}

/** Where a command prints its results. */
export interface Session extends Canvas {
  readonly io: Io;
  readonly isJson: boolean;
  readonly isVerbose: boolean;
  /** The rows of the screen that `print` and `warn` have filled so far. */
  rowsUsed(): number;
  /** Prints text on stdout. Does nothing with --json. */
  print(text: string): void;
  /** Prints the result as one JSON object on stdout. Does nothing without --json. */
  printJson(value: Json): void;
  /** Prints a warning on stderr, with and without --json. */
  warn(text: string): void;
}

/**
 * The declaration of a flag. The argument parser passes every value on as the text that was typed, and `Values`
 * converts it. A parser that turns `abc` into NaN would lose the text that the error message has to quote.
 */
export interface Flag {
  readonly group: string;
  readonly describe: string;
  /** A switch takes no value. All other flags need one. */
  readonly isSwitch?: boolean;
  /** The default value, as --help shows it. */
  readonly fallback?: string | number;
  /** False if a configuration file cannot set this flag. */
  readonly isConfigurable?: boolean;
  /** Marks a setting of a target. A user's target may declare a setting with the same name. */
  readonly isTargetSetting?: true;
  /** This setting has the name of another flag of the command, and takes its place. */
  readonly isReplacement?: true;
  /** Left out of --help. */
  readonly isHidden?: true;
  /** Suggestions for shell completion. */
  values?(): readonly string[];
}

export type Flags = { readonly [name: string]: Flag };

/** yargs answers these flags itself, and then runs no command. */
export const BUILT_IN_FLAGS: readonly string[] = ['help', 'version', 'get-yargs-completions'];

export const OUTPUT_FLAGS = {
  json: {
    group: 'Output:',
    describe: 'Print the result as one JSON object on standard output',
    isSwitch: true,
    isConfigurable: false,
  },
  'no-color': {
    group: 'Output:',
    describe: 'Print without colours, as if NO_COLOR were set',
    isSwitch: true,
    isConfigurable: false,
  },
} as const satisfies Flags;

export const VERBOSE_FLAG = {
  verbose: {
    group: 'Output:',
    describe: 'Print all details, also if they do not fit on one screen',
    isSwitch: true,
    isConfigurable: false,
  },
} as const satisfies Flags;

export const STORE_FLAG = {
  store: { group: 'Output:', describe: 'Directory where runs are stored', fallback: './store' },
} as const satisfies Flags;

export const CONFIG_FLAGS = {
  config: {
    group: 'Configuration:',
    describe: 'Read options from this file instead of the nearest harness.config.{json,yaml,js,ts}',
    isConfigurable: false,
  },
  'no-config': {
    group: 'Configuration:',
    describe: 'Ignore configuration files',
    isSwitch: true,
    isConfigurable: false,
  },
} as const satisfies Flags;

export function exitCodeOf(valid: Validity): number {
  if (valid === 'unknown') return EXIT.unknown;
  return valid ? EXIT.valid : EXIT.invalid;
}

/** The exit code after Ctrl-C, SIGTERM or SIGHUP; undefined if the command was not interrupted. */
export function interruptedExitCode({ aborted, reason }: AbortSignal): number | undefined {
  if (!aborted) return undefined;
  return INTERRUPTED[INTERRUPTIONS.find((signal) => signal === reason) ?? 'SIGINT'];
}

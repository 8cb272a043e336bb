/** `harness export`: writes a stored run or a history file in a format that other tools read, to a file or to standard output. */
import { extname, resolve } from 'node:path';
import { historyFormats, openRun } from '../../../histories/index.ts';
import { UserError } from '../../core/errors.ts';
import { lookUp } from '../../core/input.ts';
import { type FormatName, formatNames, formats, isFile, type PlotName, plotNames } from '../../report/formats/index.ts';
import { labelledPath } from '../../report/layout.ts';
import type { Command } from '../command.ts';
import { CONFIG_FLAGS, OUTPUT_FLAGS, STORE_FLAG } from '../command.ts';
import type { Values } from '../config.ts';
import { EXIT } from '../io.ts';
import { HISTORY_FLAGS } from '../judged-source.ts';
import { assertWritable, storeOf, writeOutput } from '../output-file.ts';
import { FILE_FLAGS, INPUT_FORMAT, judgeIfFile, referencesOf } from '../shown-history.ts';

const { format: inputFormat = HISTORY_FLAGS.format, ...fileFlags } = FILE_FLAGS;

export const exportRun: Command = {
  name: 'export',
  summary: 'Export a run or history file as Jepsen EDN, JUnit XML, Markdown for a bug report, or a plot (SVG, PNG)',
  positional: {
    name: 'run',
    isList: true,
    describe: 'Run directory, its path in the store, or "latest" (the default); or a history that harness check reads',
  },
  flags: {
    format: {
      group: 'Format:',
      describe: `One of ${formatNames.join(', ')}; default: from the file extension of --out`,
      isConfigurable: false,
      values: () => formatNames,
    },
    plot: {
      group: 'Format:',
      describe: `Plot for svg and png: ${plotNames.join(', ')}`,
      fallback: 'latency',
      isConfigurable: false,
      values: () => plotNames,
    },
    node: {
      group: 'Format:',
      describe: 'Node in lockstep whose events are written; implies --format events',
      isConfigurable: false,
    },
    out: {
      group: 'Format:',
      describe: 'File to write; default: standard output',
      isConfigurable: false,
    },
    ...fileFlags,
    [INPUT_FORMAT]: inputFormat,
    ...CONFIG_FLAGS,
    ...STORE_FLAG,
    ...OUTPUT_FLAGS,
  },
  commonFlags: ['format', 'plot', 'node', 'out', 'store'],
  examples: [
    ['latest --out history.edn', 'Write a history for tools that read Jepsen, such as Knossos and Elle'],
    ['latest --out bug.md', 'Write a bug report, with versions, evidence, steps and the replay command'],
    ['history.edn --out bug.md', 'Write a bug report for a history that was recorded elsewhere'],
    ['latest --format junit', 'Print JUnit XML for CI'],
    ['latest --plot witness --out failure.svg', 'Draw the violation'],
    ['latest --node n2 --out n2.events', 'Write what a node in lockstep has read, for its own debugger'],
  ],
  async run(input, session) {
    const references = referencesOf(input);
    const [[positional], { values }] = [references, input];
    const out = values.text('out');
    const format = formatOf(values, out);
    const plot = plotOf(values, format);
    if (out === undefined && format === 'png')
      throw new UserError('a PNG cannot be printed on standard output: name a file with --out');
    if (out === undefined && session.isJson)
      throw new UserError('--json needs a file for the export: name one with --out');
    if (out !== undefined) assertWritable(resolve(session.io.cwd, out), '--out');
    const shown =
      (await judgeIfFile(references, values, session, { formatFlag: INPUT_FORMAT })) ??
      openRun(positional, storeOf(values));
    const written = await formats[format].write(shown, plot, values.text('node'));
    if (out === undefined) {
      session.io.stdout.write(String(written));
      return EXIT.valid;
    }
    const path = resolve(session.io.cwd, out);
    writeOutput(path, written, '--out');
    session.print(labelledPath('Written', path, session));
    session.printJson({
      ...(isFile(shown) ? { source: shown.name, valid: shown.valid } : { run: shown.path }),
      format,
      file: path,
    });
    return EXIT.valid;
  },
};

function formatOf(values: Values, out: string | undefined): FormatName {
  const known = Object.fromEntries(formatNames.map((name) => [name, name]));
  const named = values.text('format');
  if (values.text('node') !== undefined) {
    if (named === undefined || named === 'events') return 'events';
    throw new UserError(`--node applies only to the format events, not to ${named}`);
  }
  if (named !== 'edn' && historyFormats.some((name) => name === named))
    throw new UserError(
      `harness export cannot write ${named}: to read a file in this format, use --${INPUT_FORMAT} ${named}`,
    );
  if (named !== undefined) return lookUp<FormatName>('format', known, named);
  if (out === undefined)
    throw new UserError(
      `harness export needs a format: name one with --format (${formatNames.join(', ')}), or a file with --out`,
    );
  const extension = extname(out).toLowerCase();
  const fromExtension = formatNames.find((name) => formats[name].ending === extension);
  if (fromExtension !== undefined) return fromExtension;
  const extensions = formatNames.map((name) => `${formats[name].ending} (${name})`).join(', ');
  throw new UserError(`${out}: unknown file extension; use ${extensions}, or choose the format with --format`);
}

function plotOf(values: Values, format: FormatName): PlotName {
  const known = Object.fromEntries(plotNames.map((name) => [name, name]));
  const named = values.text('plot');
  if (named !== undefined && format !== 'svg' && format !== 'png') {
    throw new UserError(`--plot applies only to the formats svg and png, not to ${format}`);
  }
  return named === undefined ? 'latency' : lookUp<PlotName>('plot', known, named);
}

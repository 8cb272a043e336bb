/** `harness list`: lists the names that flags accept, in one line each, and the details of a name or a target. */
import { ALIASES } from '../../../nemesis/index.ts';
import { UserError } from '../../core/errors.ts';
import { didYouMean, lookUp } from '../../core/input.ts';
import type { Json } from '../../core/json.ts';
import { findTarget } from '../../definitions/loading/loaded.ts';
import { targets } from '../../definitions/names.ts';
import { paragraph } from '../../report/layout.ts';
import {
  briefly,
  type CatalogueItem,
  catalogue,
  type Kind,
  kinds,
  kindsOf,
  overview,
  RUN_CHECKERS,
} from '../catalogue.ts';
import type { Command } from '../command.ts';
import { OUTPUT_FLAGS } from '../command.ts';

export const list: Command = {
  name: 'list',
  summary: 'List targets, environments, workloads, nemeses, checkers, models, bugs or claims',
  positional: {
    name: 'kind',
    describe: `One of ${Object.keys(kinds).join(', ')}; default: all. Add a name for its details`,
    isList: true,
    values: () => Object.keys(kinds),
  },
  flags: {
    target: {
      group: 'What to list:',
      describe: 'Show only what belongs to this target: a built-in target, or your own target file',
      isConfigurable: false,
      values: () => Object.keys(targets),
    },
    ...OUTPUT_FLAGS,
  },
  examples: [
    ['nemeses', 'List the values of --nemesis'],
    ['nemeses partition', 'Show the shapes of one nemesis'],
    ['bugs raft', 'Show the planted bugs of one target'],
    ['--target ./my-target.ts', 'List the workloads, settings, nemeses and bugs of your own target'],
    ['bugs --json', 'Print the planted bugs as JSON'],
  ],
  async run({ positionals, values }, session) {
    const target = values.text('target');
    const all = target === undefined ? kinds : kindsOf(await findTarget(target, session.io.cwd));
    const { kind, name } = requestOf(positionals, all);
    const lists: Lists = mapped(kind === undefined ? all : { [kind]: lookUp<Kind>('kind', all, kind) }, (of) => of());
    // Programs may pass each checker in the JSON to `harness check`, so only the text has those of runs.
    const shown = 'checkers' in lists ? { ...lists, 'checkers of runs': RUN_CHECKERS } : lists;
    if (name !== undefined) {
      const found = named(name, shown, kind);
      session.print(catalogue(found, session));
      session.printJson(found as unknown as Json);
      return 0;
    }
    if (target !== undefined) session.print(catalogue(shown, session));
    else if (kind === undefined) session.print(overview(shown, session));
    else {
      const hint = paragraph(`For details: harness list ${kind} NAME`, session.width);
      session.print(`${briefly(shown, session)}\n\n${hint}`);
    }
    session.printJson(lists as unknown as Json);
    return 0;
  },
};

type Lists = { readonly [kind: string]: readonly CatalogueItem[] };

const mapped = <A, B>(all: { readonly [kind: string]: A }, map: (value: A) => B): { [kind: string]: B } =>
  Object.fromEntries(Object.entries(all).map(([kind, value]) => [kind, map(value)]));

/** A single word is a name if an item has it, and otherwise a kind. */
function requestOf(words: readonly string[], all: { readonly [kind: string]: Kind }) {
  const [first, name, ...surplus] = words;
  if (surplus.length > 0) {
    throw new UserError(
      `harness list: unexpected argument ${surplus.join(' ')}; run harness list --help for its usage`,
    );
  }
  if (first === undefined || name !== undefined || Object.hasOwn(all, first)) return { kind: first, name };
  const items = [...Object.values(all).flatMap((of) => of()), ...('checkers' in all ? RUN_CHECKERS : [])];
  return items.some((item) => item.name === first) ? { kind: undefined, name: first } : { kind: first, name };
}

/** The items with this name. With a kind, the name of a target stands for all its bugs or claims. */
function named(name: string, lists: Lists, kind: string | undefined): Lists {
  const fits = (item: CatalogueItem): boolean => item.name === name || (kind !== undefined && item.target === name);
  const found = Object.entries(mapped(lists, (items) => items.filter(fits))).filter(([, items]) => items.length > 0);
  if (found.length > 0) return Object.fromEntries(found);
  const meant = kind === 'nemeses' ? ALIASES.get(name) : undefined;
  if (meant !== undefined) return named(meant, lists, kind);
  const known = Object.values(lists).flatMap((items) => items.flatMap((item) => [item.name, item.target ?? item.name]));
  throw new UserError(`no ${kind} for the name ${name}${didYouMean(name, known)}; run harness list ${kind} to see all`);
}

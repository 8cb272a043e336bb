/** The page of the reference about the library: every export with its signature and comment, and the main options. */

import { code, linkTo, page, Shown, sentence, table } from '../docs/markdown.ts';
import type { Item } from '../releases/surface.ts';

export const ENTRIES = {
  library: 'consistency-harness',
  'library/checkers': 'consistency-harness/checkers',
  'library/histories': 'consistency-harness/histories',
};

/** The types whose fields most scripts use, by the heading of their table. */
const TYPES = {
  'Options of run': 'TestOptions',
  'Options of search': 'SearchOptions',
  'Options of replay': 'ReplayOptions',
  'Options of expectValid': 'ExpectOptions',
  'What open gets': 'Session',
  'What a rule gets': 'RuleContext',
  'What changeMembers gets': 'OperatorContext',
  'Options of sqlClient': 'SqlOptions',
  'What sqlClient returns': 'SqlFields',
};

export function libraryPage(surface: Item): string {
  const shown = new Shown();
  // A namespace has no comment of its own.
  surface.at('library').at('generators').about = `Builds and combines the ${linkTo('generators')} of workloads.`;
  const options = Object.entries(TYPES).flatMap(([title, type]) => [
    `## ${title}`,
    shown.table(linkTo(title, code(type)), ['field', 'type', ''], fieldRows(surface.at('library').at(`type ${type}`))),
  ]);
  const entries = Object.entries(ENTRIES).flatMap(([entry, name]) => [`## ${name}`, ...exportsOf(surface.at(entry))]);
  return page(
    'The library',
    [...Object.keys(TYPES), WORKLOAD_OPTIONS, ...Object.values(ENTRIES), 'generators']
      .map((title) => `- ${linkTo(title)}`)
      .join('\n'),
    '`run`, `search` and `replay` return a [`TestResult`](json.md#testresult). Signatures leave out type parameters, and long types are cut. Your editor shows them in full.',
    ...options,
    ...workloadOptions(surface.at('library').at('workloads')),
    ...entries,
    '## generators',
    "The members of `generators`, from `import { generators } from 'consistency-harness'`.",
    ...exportsOf(surface.at('library').at('generators')),
  );
}

const WORKLOAD_OPTIONS = 'Options of workloads';

function workloadOptions({ members }: Item): readonly string[] {
  const types = [...members].filter(([name]) => /^type \w+Options$/.test(name));
  return [
    `## ${WORKLOAD_OPTIONS}`,
    'The options of the [ready workloads](../2-basics/workloads.md#ready-to-use), as in `workloads.bank({ accounts: 5 })`.',
    ...types.flatMap(([name, type]) => [
      `### ${name.replace('type ', '')}`,
      table(['field', 'type', ''], fieldRows(type)),
    ]),
  ];
}

function exportsOf({ members }: Item): readonly string[] {
  const rows = (areTypes: boolean) =>
    [...members]
      .filter(([name]) => name.startsWith('type ') === areTypes)
      .map(([name, item]) => {
        const signature = areTypes ? shortType(item.signature, MAX_TYPE_CHARS) : shortType(item.signature, 240);
        return [code(name.replace('type ', '')), signature, sentence(item.about)];
      });
  return [table(['value', 'signature', ''], rows(false)), table(['type', 'definition', ''], rows(true))];
}

export function fieldRows(type: Item): readonly (readonly string[])[] {
  return [...(type.sameAs ?? type).members]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { signature, about }]) => [code(name), shortType(signature, MAX_TYPE_CHARS), sentence(about)]);
}

const MAX_TYPE_CHARS = 80;

function shortType(signature: string, most: number): string {
  const text = signature
    .replaceAll(/\/\*[\s\S]*?\*\/|\/\/.*|readonly |import\("[^"]*"\)\.?/g, '')
    .replaceAll(/\s+/g, ' ')
    .replace(/^ ?\| /, '')
    .trim();
  if (text === '') return '';
  // The members of a large object are in its type, and not of interest here.
  return code(text.length > most ? `${text.slice(0, MAX_TYPE_CHARS)}...` : text);
}

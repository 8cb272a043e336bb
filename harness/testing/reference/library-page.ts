/** The page of the reference about the library: the main options, each exported value, and the names of the types. */

import { RUN_OPTIONS } from '../../core/options.ts';
import { ENVIRONMENT_OPTIONS } from '../../environments/options.ts';
import { code, codes, linkTo, page, Shown, sentence, table } from '../docs/markdown.ts';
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

const FLAGS = new Map(
  Object.entries({ ...RUN_OPTIONS, ...ENVIRONMENT_OPTIONS }).map(([name, { flag }]) => [name, flag]),
);

/** The exports whose whole comment is shown. The others have their first sentence. */
const MAIN =
  /^(?:run|search|replay|expectValid|check|visualize|ask|sqlClient|modelFor|exchange|DidNotHappen|openRun|phases|sequence|mix|any)$/;

export function libraryPage(surface: Item): string {
  const shown = new Shown();
  // A namespace has no comment of its own.
  surface.at('library').at('generators').about = `Builds and combines the ${linkTo('generators')} of workloads.`;
  const typeNamed = (name: string): Item => surface.at('library').at(`type ${name}`);
  const plan = new Map(fieldsOf(typeNamed('TestPlan')));
  // An option without a comment of its own means the same as its flag.
  const aboutOf = (name: string, { about }: Item): string =>
    about === plan.get(name)?.about && FLAGS.has(name) ? `As \`--${FLAGS.get(name)}\`` : about;
  const options = Object.entries(TYPES).flatMap(([title, type]) => [
    `## ${title}`,
    shown.table(linkTo(title, code(type)), ['field', 'type', ''], fieldRows(typeNamed(type), aboutOf)),
  ]);
  const entries = Object.entries(ENTRIES).flatMap(([entry, name]) => [`## ${name}`, ...exportsOf(surface.at(entry))]);
  return page(
    'The library',
    [...Object.keys(TYPES), WORKLOAD_OPTIONS, ...Object.values(ENTRIES), 'generators']
      .map((one) => linkTo(one))
      .join(', '),
    '`run`, `search` and `replay` return a [`TestResult`](json.md#testresult). An option that names a [flag](commands.md#test) means the same as that flag. The lists of exports give the parameters and the purpose of each function, and the names of the types. Your editor shows the full declarations, with details and examples.',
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
  const rows = [...members]
    .filter(([name]) => /^type \w+Options$/.test(name))
    .flatMap(([name, type]) =>
      fieldsOf(type).map(([field, { about }]) => [code(name.slice('type '.length)), code(field), sentence(about)]),
    );
  return [
    `## ${WORKLOAD_OPTIONS}`,
    'These are the options of the [ready workloads](../2-basics/workloads.md), as in `workloads.bank({ accounts: 5 })`. Each workload also takes `name`, which replaces its usual name.',
    table(
      ['type', 'field', ''],
      rows.filter(([, field]) => field !== code('name')),
    ),
  ];
}

function exportsOf({ members }: Item): readonly string[] {
  const types = [...members.keys()].flatMap((name) => /^type (.+)/.exec(name)?.[1] ?? []);
  const rows = [...members]
    .filter(([name]) => !name.startsWith('type '))
    .map(([name, item]) => [
      code(name + parametersOf(item)),
      sentence(MAIN.test(name) ? item.about : firstOf(item.about)),
    ]);
  return [table(['export', ''], rows), `Types: ${codes(types)}.`];
}

const firstOf = (comment: string): string => comment.replace(/(?<=\.)\s+[A-Z`].*/s, '');

export const fieldsOf = (type: Item) => [...(type.sameAs ?? type).members].sort(([a], [b]) => (a < b ? -1 : 1));

const fieldRows = (type: Item, aboutOf: (name: string, field: Item) => string) =>
  fieldsOf(type).map(([name, field]) => {
    const parameters = parametersOf(field);
    return [
      code(name + parameters),
      parameters === '' ? code(typeOf(field)) : 'function',
      sentence(aboutOf(name, field)),
    ];
  });

/** The declared type without comments. `{ ... }` becomes `object`. */
function typeOf({ signature }: Item): string {
  const text = signature.replaceAll(/\/\*[\s\S]*?\*\/|\/\/.*|readonly |import\("[^"]*"\)\.?| \| undefined/g, '');
  return text.trim().startsWith('{') ? 'object' : text.trim();
}

/** `(target, options?)` for a function, and nothing for another value. */
function parametersOf(item: Item): string {
  let text = /^\(.*=>.*/s.exec(typeOf(item))?.[0].replaceAll('=>', '').slice(1);
  if (text === undefined) return '';
  // Removes nested types from the inside out, so that the next `)` ends the parameters.
  while (NESTED.test(text)) text = text.replace(NESTED, '');
  return `(${text.slice(0, text.indexOf(')')).replaceAll(/:[^,]*/g, '')})`;
}

const NESTED = /[([{<][^()[\]{}<>]*[)\]}>]/;

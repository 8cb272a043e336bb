/** Writes a translated Compose project as the text of a target file, with its notes and an example as comments. */
import { Document, isScalar, visit } from 'yaml';
import type { OwnService } from '../../../targets/definition.ts';
import { printable } from '../../core/wording.ts';
import { databasesOf } from '../databases/inspector.ts';
import type { Translation } from './translation.ts';

/** The notes below their titles. What the user has to do comes last, where it is seen. */
export const noteSections = ({ notes }: Translation): readonly (readonly [title: string, lines: readonly string[]])[] =>
  ['Not taken over, or changed:', 'Missing before it runs:'].flatMap((title, i) => {
    const own = notes.filter(({ isMissing }) => isMissing === (i === 1));
    const lines = own.map(({ place, text }) => printable(`${place}: ${text}`).replaceAll('\n', ' '));
    return lines.length === 0 ? [] : [[title, lines] as const];
  });

/** `command` is the one that runs the test. `schema` is the path of the JSON Schema for editors, if it is installed. */
export function targetText(
  translation: Translation,
  files: readonly string[],
  { command, schema }: { readonly command: string; readonly schema: string | undefined },
): string {
  const comment = (lines: readonly string[]): string =>
    lines.map((line) => `# ${printable(line).replaceAll('\n', ' ')}\n`).join('');
  return [
    comment([
      ...(schema ? [`yaml-language-server: $schema=${schema}`] : []),
      `Made from ${files.join(' and ')}. Add requests and rules, then run: ${command}`,
    ]) + servicesText(translation),
    comment(exampleOf(translation)),
    ...noteSections(translation).map(([title, notes]) => comment([title, ...notes.map((line) => `  ${line}`)])),
  ].join('\n');
}

const MAX_FLOW_LENGTH = 80;

function servicesText({ name, services, outside, contacts }: Translation): string {
  const own = Object.values(services).filter((service): service is OwnService => service.use === undefined);
  const shared = Object.entries(own[0]?.environment ?? {}).filter(
    ([variable, value]) => own.length > 1 && own.every(({ environment }) => environment?.[variable] === value),
  );
  const short = Object.entries(services).map(([service, fields]) => {
    if (fields.use !== undefined) return [service, Object.keys(fields).length === 1 ? fields.use : fields];
    const { environment = {}, ...rest } = fields;
    const variables = Object.entries(environment).filter(([variable]) => !shared.some(([other]) => other === variable));
    return [service, { ...rest, ...(variables.length > 0 && { environment: Object.fromEntries(variables) }) }];
  });
  const document = new Document(
    {
      name,
      services: Object.fromEntries(short),
      outside,
      contacts,
      ...(shared.length > 0 && { environment: Object.fromEntries(shared) }),
    },
    { aliasDuplicateObjects: false },
  );
  visit(document, {
    Collection(_key, node, parents) {
      const isInner = parents.length > 3 || node.items.every((item) => isScalar(item));
      node.flow = isInner && JSON.stringify(node).length <= MAX_FLOW_LENGTH;
    },
    Seq(_key, node) {
      node.flow = true;
    },
  });
  return document.toString({ lineWidth: 0, blockQuote: false }).replaceAll(/(?<=^\s*\w+: )\[ (.*) \]$/gm, '[$1]');
}

function exampleOf({ name, services, servers }: Translation): readonly string[] {
  const databases = databasesOf({ name, services }).flatMap((one) => (one.kind === 'sql' ? [one.name] : []));
  const rule =
    databases.length === 0
      ? [
          '    # A query needs PostgreSQL. Without it, a rule is a function in a TypeScript file: see docs/2-basics/workloads.md.',
        ]
      : databases.length > 1
        ? [`    database: ${databases[0]}          # Or ${databases.slice(1).join(', ')}.`]
        : [];
  return [
    'requests:                 # What clients send. This is an example: change it to your API.',
    '  create:',
    '    request: POST /orders',
    ...(servers.length > 1 ? [`    service: ${servers[0]}`] : []),
    '    headers: { idempotency-key: "{{key}}" }',
    '    body: { amount: 100 }',
    '    twice: 0.3            # This share is sent twice at the same time.',
    'rules:                    # Queries that must return no row.',
    '  one order for each key:',
    ...rule,
    '    never: select key from orders group by key having count(*) > 1',
  ];
}

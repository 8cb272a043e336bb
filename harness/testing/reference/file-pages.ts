/**
 * The pages of the reference about target, configuration and campaign files, and the JSON Schema of target files. A field
 * has the description of its schema, or else the comment of its type.
 */
import { z } from 'zod';
import { definitionSchema } from '../../definitions/fields/schema.ts';
import { maelstromSchema } from '../../definitions/maelstrom/maelstrom-file.ts';
import { code, codes, linkTo, merged, page, Shown, sentence, table } from '../docs/markdown.ts';
import {
  addFields,
  alternativesOf,
  elementsOf,
  type JsonSchema,
  jsonSchemaOf,
  type Subschema,
} from '../releases/fields.ts';
import { Item } from '../releases/surface.ts';
import { allCommands } from './command-pages.ts';

export function targetSchema(surface: Item): JsonSchema {
  const $schema = z.string().optional().describe('In JSON: the path of the JSON Schema, for editors.');
  const schema = jsonSchemaOf(z.union([definitionSchema.extend({ $schema }), maelstromSchema.extend({ $schema })]));
  addComments(schema, surface.at('library').at('type AnyDefinition'));
  return { title: 'A target file of consistency-harness', ...schema };
}

function addComments(schema: Subschema, typed: Item | undefined): void {
  if (typeof schema === 'boolean' || typed === undefined) return;
  const { members } = typed.sameAs ?? typed;
  for (const alternative of alternativesOf(schema)) addComments(alternative, typed);
  for (const element of elementsOf(schema)) addComments(element, members.get('[]'));
  for (const [name, field] of Object.entries(schema.properties ?? {})) {
    if (typeof field === 'boolean') continue;
    field.description ??= members.get(name)?.about.replaceAll(/\s+/g, ' ') ?? '';
    addComments(field, members.get(name));
  }
}

const SCHEMA = './node_modules/consistency-harness/docs/reference/target.schema.json';

export function targetFilesPage(schema: JsonSchema): string {
  const [definition, maelstrom] = [new Item(), new Item()];
  for (const [i, item] of [definition, maelstrom].entries()) addFields(item, alternativesOf(schema)[i] ?? false);
  for (const options of [definition.at('bugs').at('[]').at('hunt'), definition.at('claims').at('[]').at('options')]) {
    for (const field of options.members.values()) field.about = 'See the [options of `run`](library.md#options-of-run)';
  }
  const shown = new Shown();
  return page(
    'Target files',
    'A target file is YAML, JSON, or a module whose default export is `defineTarget({ ... })`. Only a module can have functions. [The first guide](../1-start/1-test-a-cluster.md) writes one step by step. Other pages explain [commands](systems.md#commands), [placeholders](systems.md#placeholders) and [statuses](../1-start/1-test-a-cluster.md#which-answers-mean-what).',
    `Editors complete and check the fields with the [JSON Schema](target.schema.json). Give its path from the target file, in JSON under the key \`$schema\`, and in YAML in the first line:`,
    `    # yaml-language-server: $schema=${SCHEMA}`,
    'The schema checks names and types. The harness checks more when it loads the file, such as placeholders, and fields that exclude each other.',
    ...sectionsOf(definition, 'Fields', shown),
    ...sectionsOf(maelstrom, 'With protocol', shown),
  );
}

const AS_FLAGS = 'See the [flags of the same name](commands.md#campaign)';

export function configurationPage(surface: Item): string {
  const readers = new Map<string, string[]>();
  for (const { name, flags } of allCommands.filter((command) => 'config' in command.flags)) {
    for (const [flag, { isConfigurable, isTargetSetting }] of Object.entries(flags)) {
      if (isConfigurable !== false && !isTargetSetting) readers.set(flag, [...(readers.get(flag) ?? []), name]);
    }
  }
  const keys = [...readers].map(([flag, names]) => [code(flag), names.join(', ')]);
  const campaign = surface.at('campaign files');
  const flags = allCommands.find(({ name }) => name === 'campaign')?.flags;
  for (const [name, field] of campaign.at('entries').at('[]').members) {
    if (field.about !== '' && flags?.[name]?.describe.startsWith(field.about)) field.about = AS_FLAGS;
  }
  return page(
    'Configuration and campaign files',
    '## Configuration files',
    'Commands read the nearest `harness.config.json` (or `.yaml`, `.yml`, `.js`, `.mjs`, `.cjs`, `.ts`, `.mts`), from the working directory up to the folder with `package.json`. `--config` names another file, and `--no-config` ignores it.',
    'Its keys are [flags](commands.md), as `time-limit` or `timeLimit`, and the settings of the target. A switch is `true` or `false`. Paths begin at the folder of the file. A typed flag overrides the file, and an unknown key is refused. `$import` names other files, which are read first.',
    table(['keys', 'the commands that read them'], merged(keys)),
    ...sectionsOf(campaign, 'Campaign files', new Shown()),
    '`harness campaign FILE` reads a campaign file in YAML or JSON ([example](../1-start/3-run-every-night.md)). Names can be one name or a list. In the row of `nodes`, a value can be a number, a list such as `[3, 5]`, or a range such as `3..7`.',
  );
}

const fieldsOf = ({ members }: Item) => [...members].filter(([name]) => name !== '[]' && !name.startsWith('"'));

/** The object that a field is or contains, with its heading: `ready`, `bugs[]`, `services.NAME`. */
function objectIn(item: Item, path: string): { readonly item: Item; readonly path: string } | undefined {
  if (fieldsOf(item).length > 0) return { item, path };
  const element = item.members.get('[]');
  return element && objectIn(element, `${path}${item.type.includes('object') ? '.NAME' : '[]'}`);
}

const contentOf = (item: Item): string => String(fieldsOf(item).map(([name, one]) => [name, typeOf(one), one.about]));

/** One table for each distinct object. Breadth first, so that a shared field is described at its shortest path. */
function sectionsOf(root: Item, title: string, shown: Shown): readonly string[] {
  const open = [{ item: root, path: '', order: '' }];
  const paths = new Map<string, string>();
  const sections: { readonly order: string; readonly text: string }[] = [];
  for (const { item, path, order } of open) {
    const rows = fieldsOf(item).map(([name, field], i) => {
      const inner = objectIn(field, path === '' ? name : `${path}.${name}`);
      const first = inner && paths.getOrInsert(contentOf(inner.item), inner.path);
      if (inner && first === inner.path) open.push({ ...inner, order: `${order}${String(i).padStart(3, '0')}` });
      const label = first === undefined ? code(name) : linkTo(first, code(name));
      return [label, `${typeOf(field)}${field.isRequired ? ' (required)' : ''}`, sentence(field.about)];
    });
    const heading = path === '' ? `## ${title}` : `### ${path}`;
    sections.push({ order, text: `${heading}\n\n${shown.table(linkTo(path || title), ['field', 'type', ''], rows)}` });
  }
  return sections.sort((a, b) => (a.order < b.order ? -1 : 1)).map(({ text }) => text);
}

/** Longer lists of values would fill the table; `harness list` has them. */
const MOST_VALUES = 6;

function typeOf({ type, members }: Item): string {
  const values = [...members.keys()].filter((name) => name.startsWith('"')).map((name) => name.slice(1, -1));
  const text = values.length > 0 && values.length <= MOST_VALUES ? codes(values) : 'string';
  return type === '' ? 'any' : type.replace('array', 'list').replaceAll(' | ', ', ').replace('string', text);
}

/**
 * Checks of `requests`, `rules` and `databases` that the schema cannot express: placeholders without a value, requests that
 * wait for each other, and rules without a database. PostgreSQL checks the queries themselves, at the start of a run.
 */

import { kindNamed } from '../../../histories/finding.ts';
import type { AnyRule, ApiRequests } from '../../../targets/api-definition.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { Settings } from '../../../targets/settings.ts';
import { didYouMean } from '../../core/input.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { isSecret } from '../../core/secret-variables.ts';
import { servicesOf } from '../../placeholders/named-services.ts';
import { hasInvalidPlaceholder, NodePlaceholders, placeholdersIn } from '../../placeholders/placeholders.ts';
import { callNames, MAIL } from '../../placeholders/stand-ins.ts';
import { CANDIDATES } from '../../workloads/api/guessed-values.ts';
import { COLUMNS, columnsOfCalls, tablesIn } from '../../workloads/api/rule-query.ts';
import { BUILT_IN_INPUTS, namedBy, type RequestShape, shapeOf, shapesOf, textsOf } from '../../workloads/api/shapes.ts';
import { isHeaderText } from '../clients/api-client.ts';
import { standInAddresses, withConstantAddresses } from '../clients/stand-in-addresses.ts';
import { databaseFor, databasesOf } from '../databases/inspector.ts';
import type { Problem } from './problems.ts';

/** Placeholders and tables of requests have these names already. */
const RESERVED = [...Object.keys(COLUMNS), 'headers', 'settings', 'secret'];

export function* apiProblems(definition: AnyDefinition): Generator<Problem> {
  const { rules = {} } = definition;
  const requests = definition.requests && withConstantAddresses(definition.requests, definition.outside);
  if (requests === undefined) {
    const field = (['rules', 'databases', 'ignore'] as const).find((name) => definition[name] !== undefined);
    if (field !== undefined)
      yield { path: [field], text: `${field} needs requests: add the requests that clients send` };
    return;
  }
  for (const field of ['operations', 'open', 'workloads'] as const) {
    if (definition[field] === undefined) continue;
    yield { path: [field], text: `requests has its own client and workload: remove either requests or ${field}` };
  }
  const shapes = Object.entries(requests).map(([name, request]) => shapeOf(name, request, requests));
  for (const shape of shapes) yield* nameProblems(shape, requests);
  for (const shape of shapes) {
    yield* textProblems(shape, definition, shapes);
    yield* serviceProblems(shape, definition);
    yield* stepProblems(shape, shapes);
  }
  if (shapes.every((shape) => shape.definition.once))
    yield { path: ['requests'], text: 'all requests run once, so there is no load: add one without once' };
  const ordered = shapesOf(requests).map(({ name }) => name);
  const stuck = shapes.find(({ name }) => !ordered.includes(name));
  if (stuck !== undefined) {
    const awaited = namedBy(stuck)
      .filter((name) => !ordered.includes(name))
      .join(' and ');
    const what = stuck.after.length === 0 ? 'one of the placeholders' : 'it from after, or one of the placeholders';
    const text = `it waits for an answer to ${awaited}, which can never be sent first: remove ${what}`;
    yield { path: ['requests', stuck.name], text };
  }
  if (Object.keys(rules).length === 0 && !servicesOf(definition)?.some(({ use }) => use !== undefined)) {
    const text =
      'without a rule, no answer can be wrong: add rules, such as one row for each key: { never: select ... }, or a service such as db: postgres, at which races are found without rules';
    yield { path: ['requests'], text };
  }
  yield* ignoreProblems(definition);
  yield* databaseProblems(definition);
  for (const [name, rule] of Object.entries(rules)) yield* ruleProblems(name, rule, definition);
}

function* nameProblems({ name, definition, placeholders }: RequestShape, requests: ApiRequests): Generator<Problem> {
  const path = ['requests', name];
  if (RESERVED.includes(name) || BUILT_IN_INPUTS.has(name)) {
    yield { path, text: `the name ${name} is reserved: choose another one` };
  }
  for (const input of Object.keys(definition.inputs ?? {})) {
    const at = [...path, 'inputs', input];
    if (RESERVED.includes(input)) yield { path: at, text: `the name ${input} is reserved: choose another one` };
    if (Object.hasOwn(requests, input)) yield { path: at, text: `${input} is also a request: rename one of them` };
    if (placeholders.some((one) => one.split('.')[0] === input)) continue;
    yield { path: at, text: `the request does not use it: write {{${input}}} into its path, headers or body` };
  }
}

function* stepProblems(shape: RequestShape, shapes: readonly RequestShape[]): Generator<Problem> {
  const { name, definition, after, uses } = shape;
  const path = ['requests', name];
  const names = shapes.map((one) => one.name);
  for (const unknown of after.filter((one) => !names.includes(one))) {
    const others = names.filter((one) => one !== name);
    const text = `unknown request ${unknown}${didYouMean(unknown, others)}; available: ${others.join(', ') || 'none'}`;
    yield { path: [...path, 'after'], text };
  }
  if (definition.once) {
    for (const field of (['shared', 'twice', 'weight', 'timeoutMs'] as const).filter((one) => definition[one])) {
      yield { path: [...path, field], text: `${field} is for requests of the load: remove either ${field} or once` };
    }
    for (const used of uses) {
      yield { path, text: `it runs before the load, so it cannot wait for ${used}: give ${used} once: true, too` };
    }
  } else if (definition.shared && !shapes.some(({ foreign }) => foreign.includes(name))) {
    const text = `no other user takes a value from it: write {{${name}.body.FIELD}} into a request without after: ${name}`;
    yield { path: [...path, 'shared'], text };
  }
}

function* textProblems(
  shape: RequestShape,
  { settings = {}, outside, requests = {} }: AnyDefinition,
  shapes: readonly RequestShape[],
): Generator<Problem> {
  const others = shapes.filter((other) => other !== shape).map(({ name }) => `${name}.body.FIELD`);
  const ofSettings = Object.keys(settings).map((name) => `settings.${name}`);
  const known = [
    ...new Set([
      ...shape.inputs.keys(),
      ...BUILT_IN_INPUTS.keys(),
      ...ofSettings,
      ...standInAddresses(requests, outside).keys(),
    ]),
  ];
  for (const [place, text] of textsOf(shape.definition)) {
    const path = ['requests', shape.name, ...place];
    if (hasInvalidPlaceholder(text)) {
      yield { path, text: 'invalid placeholder: write a name between {{ and }}, such as {{key}}' };
    }
    if (place[0] === 'headers' && !(isHeaderText(text) && /^[\w!#$%&'*+.^`|~-]+$/.test(place[1] ?? ''))) {
      yield { path, text: 'expected a header with a name such as x-user, and one line of plain ASCII' };
    }
    for (const placeholder of placeholdersIn(text)) {
      const [head = '', ...steps] = placeholder.split('.');
      if (known.includes(placeholder) || isSecret(placeholder) || Array.isArray(shape.inputs.get(head))) continue;
      const earlier = shapes.find(({ name }) => name === head);
      if (callNames(outside).includes(head)) {
        const text = `say which request causes it, such as {{${shapes[0]?.name}.${placeholder}}}`;
        yield { path, text: `{{${placeholder}}} could be that of any user: ${text}` };
      }
      const problem =
        earlier === undefined
          ? `${didYouMean(placeholder, known)}; available: ${[...known, ...others].join(', ')}`
          : referenceProblem(earlier, steps, { shapes, calls: callNames(outside) });
      if (problem !== undefined) yield { path, text: `unknown placeholder {{${placeholder}}}${problem}` };
    }
  }
}

/** `steps` follow the name of the earlier request: `body`, `id`. */
function referenceProblem(
  earlier: RequestShape,
  [step = '', ...rest]: readonly string[],
  known: { readonly shapes: readonly RequestShape[]; readonly calls: readonly string[] },
): string | undefined {
  const { shapes, calls } = known;
  const { name, inputs } = earlier;
  const uses = namedBy(earlier);
  if (step === 'body' || step === 'cookies' || (step === 'headers' && rest.length === 1)) return undefined;
  if (inputs.has(step) && (rest.length === 0 || Array.isArray(inputs.get(step)))) return undefined;
  if (calls.includes(step)) {
    const columns = Object.keys(columnsOfCalls(step)).filter((column) => column !== 'at_ms');
    // No columns, because a rule may join a table that has one of these names.
    columns.push(
      ...Object.values(CANDIDATES).filter(
        (list) => !columns.includes(list) && (step === MAIL || list !== CANDIDATES.code),
      ),
    );
    return columns.includes(rest[0] ?? '') ? undefined : `; ${name}.${step} has: ${columns.join(', ')}`;
  }
  const next = uses.includes(step) ? shapes.find((shape) => shape.name === step) : undefined;
  if (next !== undefined) return referenceProblem(next, rest, known);
  const fields = ['body.FIELD', 'headers.NAME', ...inputs.keys(), ...uses.map((used) => `${used}.body.FIELD`)];
  fields.push(...calls.map((call) => `${call}.FIELD`));
  return `; available: ${fields.map((field) => `${name}.${field}`).join(', ')}`;
}

function* serviceProblems({ name, definition: { service } }: RequestShape, definition: AnyDefinition) {
  const servers = (servicesOf(definition) ?? []).filter(({ role }) => role === 'server').map((one) => one.name);
  if (service === undefined ? servers.length < 2 : servers.includes(service)) return;
  const text =
    service === undefined
      ? `clients contact ${servers.join(' and ')}: say which one gets this request, such as service: ${servers[0]}`
      : `clients contact no service ${service}${didYouMean(service, servers)}; available: ${servers.join(', ') || 'none'}`;
  yield { path: ['requests', name, ...(service === undefined ? [] : ['service'])], text };
}

const IGNORE_FORMS = [
  { list: 'statuses', form: /^(.+)\.(?:\d{3}|\d*\*|none)$/, example: 'close.204' },
  { list: 'pending', form: /^(.+?)\.(?:body(?:$|[.*])|\*)/, example: 'view.body.state' },
  { list: 'extraRows', form: /^.+\..+=/, example: 'payments.state=declined' },
] as const;

function* ignoreProblems(definition: AnyDefinition): Generator<Problem> {
  const { ignore = {}, requests = {} } = definition;
  for (const [field, kind] of [
    ['tables', 'sql'],
    ['extraRows', 'sql'],
    ['keys', 'redis'],
  ] as const) {
    if (ignore[field] === undefined || databasesOf(definition).some((one) => one.kind === kind)) continue;
    yield { path: ['ignore', field], text: `the target has no ${kind === 'sql' ? 'PostgreSQL' : 'Redis'}: remove it` };
  }
  const names = Object.keys(requests);
  for (const { list, form, example } of IGNORE_FORMS) {
    for (const entry of ignore[list] ?? []) {
      const [match, request = '*'] = form.exec(entry) ?? [];
      if (match === undefined)
        yield { path: ['ignore', list], text: `expected a name such as ${example}, got ${entry}` };
      else if (!request.includes('*') && !names.includes(request))
        yield { path: ['ignore', list], text: `unknown request ${request}${didYouMean(request, names)}` };
    }
  }
  for (const field of ignore.fields ?? []) {
    const [, request] = /^([\w-]+)\.body\./.exec(field) ?? [];
    // A table may have a column `body` with JSON, so only a near miss is a mistake.
    if (request === undefined || names.includes(request) || didYouMean(request, names) === '') continue;
    yield { path: ['ignore', 'fields'], text: `unknown request ${request}${didYouMean(request, names)}` };
  }
}

function* databaseProblems(definition: AnyDefinition): Generator<Problem> {
  const known = new NodePlaceholders(definition, '').names.filter(
    (name) => name === 'first' || /^first\.|^settings\.|\.(?:address|host|port)$/.test(name),
  );
  for (const [name, url] of Object.entries(definition.databases ?? {})) {
    const unknown = placeholdersIn(url).find((one) => !known.includes(one) && !isSecret(one));
    if (unknown === undefined && !hasInvalidPlaceholder(url)) continue;
    yield {
      path: ['databases', name],
      text: `unknown placeholder {{${unknown ?? ''}}}; available: ${known.join(', ')}`,
    };
  }
}

/** Rules would pass on a database that the run does not write to. */
export function foreignDatabase({ databases = {} }: AnyDefinition, env: string): Problem | undefined {
  const isOfRun = (url: string) => placeholdersIn(url).some((name) => /^first\b|\.(?:address|host)$/.test(name));
  const [name] = Object.entries(databases).find(([, url]) => !isOfRun(url)) ?? [];
  if (name === undefined || kindOfRun({ env }).nodes === 'running') return undefined;
  const text = `environment ${env} starts its own database: write {{first}} or {{SERVICE.address}} in place of the address`;
  return { path: ['databases', name], text };
}

function* ruleProblems(
  name: string,
  { never, database, settings = {} }: AnyRule,
  definition: AnyDefinition,
): Generator<Problem> {
  const path = ['rules', name];
  yield* settingProblems([...path, 'settings'], settings, definition);
  const first = Object.keys(definition.rules ?? {}).find((other) => kindNamed(other) === kindNamed(name));
  if (first !== name) yield { path, text: `its name has the same words as "${first}": rename one of them` };
  const databases = databasesOf(definition);
  const names = databases.filter(({ kind }) => kind === 'sql' || typeof never !== 'string').map((one) => one.name);
  if (database !== undefined && !names.includes(database)) {
    const text = `unknown database ${database}${didYouMean(database, names)}; available: ${names.join(', ') || 'none'}`;
    yield { path: [...path, 'database'], text };
  }
  if (typeof never !== 'string') return;
  const found = databaseFor(databases, 'sql', database);
  if (typeof found === 'string') yield { path, text: found };
  const tables = [...Object.keys(definition.requests ?? {}), ...callNames(definition.outside)].flatMap((request) => [
    request,
    `${request}.sent`,
  ]);
  for (const table of tablesIn(never).filter((one) => !tables.includes(one))) {
    const text = `unknown table {{${table}}}${didYouMean(table, tables)}; available: ${tables.join(', ')}`;
    yield { path: [...path, 'never'], text };
  }
}

/** A rule for a value that no run can have would never be checked. */
function* settingProblems(
  path: Problem['path'],
  wanted: Settings,
  { settings = {} }: AnyDefinition,
): Generator<Problem> {
  const names = Object.keys(settings);
  for (const [name, value] of Object.entries(wanted)) {
    const setting = names.includes(name) ? settings[name] : undefined;
    if (setting === undefined) {
      yield {
        path,
        text: `unknown setting ${name}${didYouMean(name, names)}; available: ${names.join(', ') || 'none'}`,
      };
    } else if ('low' in setting) {
      const { kind, low, high } = setting;
      const fits = typeof value === 'number' && value >= low && value <= high && (kind === 'share' || value % 1 === 0);
      if (!fits) yield { path, text: `${name} is never ${value}: choose a number from ${low} to ${high}` };
    } else {
      const values: readonly unknown[] = 'kind' in setting ? setting.values : setting;
      if (!values.includes(value))
        yield { path, text: `${name} is never ${value}: choose one of the texts ${values.join(', ')}` };
    }
  }
}

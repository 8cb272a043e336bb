/**
 * The schema of definitions: which fields there are, and the type of each. checks.ts has the checks that a schema
 * cannot express, such as unknown placeholders.
 */

import { z } from 'zod';
import { levelNames } from '../../../checkers/isolation/levels.ts';
import type {
  AnyDefinition,
  NemesisDefinition,
  OperatorDefinition,
  TraitorDefinition,
} from '../../../targets/definition.ts';
import type { Binary } from '../../../targets/target.ts';
import { excerptOf } from '../../core/errors.ts';
import { RUN_OPTIONS, rowsIn, valuesOf } from '../../core/options.ts';
import { strictFields } from '../../core/strict-fields.ts';
import { isCallName } from '../../environments/sim/binaries/call-names.ts';
import { WRITTEN_FOR } from '../../old-formats/target-files.ts';
import { apiFields } from './api-schema.ts';
import { outsideField } from './outside-schema.ts';
import type { FieldPath, Problem } from './problems.ts';
import { typeGuard } from './type-guard.ts';
import { workloadEntry } from './workload-schema.ts';

const text = z.string('expected text');
const nonEmptyText = text.min(1, 'expected text that is not empty');
const flag = z.boolean('expected true or false');
const whole = (low: number, high: number) => {
  const expected = `expected a whole number from ${low} to ${high}`;
  return z.int(expected).min(low, expected).max(high, expected);
};

/** An object with any names and with values of one type. */
const byName = <T extends z.ZodType>(value: T, expected: string) => z.record(z.string(), value, expected);
/** A function, which only files in TypeScript or JavaScript can have. Its parameters cannot be checked. */
const code = <T>() => typeGuard<T>((value) => typeof value === 'function', 'expected a function');
type CodeOf<T> = Extract<T, (...parameters: never[]) => unknown>;
type Code<F extends keyof AnyDefinition> = CodeOf<AnyDefinition[F]>;

const NAME = /^[a-z][a-z0-9]*(?:-[a-z0-9]+)*$/;
const WORD = /^[A-Za-z][\w-]*$/;
const name = text.regex(NAME, 'expected a name in lower case such as my-store');
const path = text.regex(/^\//, 'expected a path such as /health, which begins with a slash');
const words = z.union([nonEmptyText, z.array(text).min(1, 'expected at least the name of a program')], {
  error: 'expected a command, as text or as a list of words',
});

const commands = z.union([words, byName(words, 'expected a command for each process, by its name')], {
  error: 'expected a command, as text or as a list of words, or several such as { web: ..., worker: ... }',
});

const founding = z
  .union([words, byName(words, 'expected arguments for each process, by its name')], {
    error: 'expected arguments, as text or as a list of words, such as --bootstrap',
  })
  .optional();

const port = whole(1, 65_535);
const ports = z.union(
  [
    port,
    byName(port, 'expected ports such as { http: 8080 }')
      .refine((all) => Object.keys(all).length > 0, 'expected at least one port')
      .refine((all) => Object.keys(all).every((one) => WORD.test(one)), 'expected names of letters, digits and dashes'),
  ],
  { error: 'expected a port such as 8080, or several such as { http: 8080, raft: 9090 }' },
);

const STATUS = 'expected a status such as 204, or a class such as 2xx';
const status = z.union([z.int(STATUS).min(100, STATUS).max(599, STATUS), text.regex(/^[1-5]xx$/, STATUS)], {
  error: STATUS,
});
const statuses = z.union([status, z.array(status).min(1, STATUS)], { error: `${STATUS}, or a list of them` });

/** The path of a value in an answer. */
const IN_BODY = /^body(?:\.[\w-]+)*$/;
const BODY = 'expected body, or a field in it such as body.value';
const inBody = text.regex(IN_BODY, BODY);
const PATTERN = 'expected a regular expression with a group, such as Mode: (\\w+)';

/** The number of groups of a regular expression, or undefined if the text is none. */
function groupsOf(pattern: string): number | undefined {
  try {
    return (new RegExp(`${pattern}|`).exec('')?.length ?? 1) - 1;
  } catch {
    return undefined;
  }
}
const isPattern = (text: string): boolean => (groupsOf(text) ?? 0) > 0;

const LINE_PATTERN = 'expected a regular expression for a line of a log, such as checksum mismatch';
const CALL_OR_PATH = 'expected the name of a system call, such as io_uring_setup, or a path in /proc, /sys or /dev';
const callOrPath = z
  .string(CALL_OR_PATH)
  .refine((text) => isCallName(text) || /^\/(?:proc|sys|dev)(?:\/[^/]+)*$/.test(text), CALL_OR_PATH);

const linePatterns = z.array(
  nonEmptyText.refine((pattern) => groupsOf(pattern) !== undefined, LINE_PATTERN),
  'expected a list of regular expressions, such as ["checksum mismatch"]',
);

const checkHeaders = byName(text, 'expected headers such as { accept: text/plain }')
  .describe('Headers of the request in http; they may contain {{secret.NAME}}')
  .optional();

const readyFields = {
  check: code<() => boolean>().optional().describe('A function that returns true when it is ready. Only in code.'),
  http: path.optional(),
  status: statuses.optional(),
  tcp: nonEmptyText.optional(),
  answer: nonEmptyText.optional(),
  port: text.optional(),
  within: whole(1, 3_600).optional(),
  headers: checkHeaders,
};

const readyOf = (fields: z.ZodType<{ readonly [field in keyof typeof readyFields]?: unknown }>) =>
  fields
    .refine(
      ({ check, http, tcp, port, headers }) => check === undefined || (http ?? tcp ?? port ?? headers) === undefined,
      {
        path: ['check'],
        error: 'the function check sends its own requests: remove http, tcp, port and headers',
      },
    )
    .refine(({ http, status: answers }) => http !== undefined || answers === undefined, {
      path: ['status'],
      error: 'status works only together with http: add the path to request, such as http: /health',
    })
    .refine(({ tcp, answer }) => tcp !== undefined || answer === undefined, {
      path: ['answer'],
      error: 'answer works only together with tcp: add the text to send, such as tcp: ruok',
    });

const ready = readyOf(strictFields(readyFields));

const leader = strictFields({
  http: path.optional(),
  tcp: nonEmptyText.optional(),
  role: nonEmptyText,
  primary: nonEmptyText,
  term: nonEmptyText.optional(),
  shards: nonEmptyText.optional(),
  port: text.optional(),
  headers: checkHeaders,
})
  .refine(({ http, tcp }) => (http === undefined) !== (tcp === undefined), {
    error: 'expected either http (a path that returns the role) or tcp (a text that the node answers with its role)',
  })
  .refine(({ http, shards = 'body' }) => http === undefined || IN_BODY.test(shards), { path: ['shards'], error: BODY })
  .refine(({ http, role }) => http === undefined || IN_BODY.test(role), { path: ['role'], error: BODY })
  .refine(({ http, term = 'body' }) => http === undefined || IN_BODY.test(term), { path: ['term'], error: BODY })
  .refine(({ tcp, role }) => tcp === undefined || isPattern(role), { path: ['role'], error: PATTERN })
  .refine(({ tcp, term = '()' }) => tcp === undefined || isPattern(term), { path: ['term'], error: PATTERN });

const VALUE_TEST = 'expected a value, a list of values, { not: VALUE } or { contains: TEXT }';
const plainValue = z.union([text, z.number(), z.boolean(), z.null()]);
const plainValues = z.union([plainValue, z.array(plainValue).min(1)]);
const valueTest = z.union([
  plainValues,
  z.strictObject({ not: plainValues }),
  z.strictObject({ contains: nonEmptyText }),
]);

const bodyTest = z.record(z.string(), z.unknown()).superRefine((fields, context) => {
  const refuse = (message: string, ...path: string[]) => context.addIssue({ code: 'custom', path, message });
  for (const [name, value] of Object.entries(fields)) {
    if (name === 'status') {
      if (!statuses.optional().safeParse(value).success) refuse(`${STATUS}, or a list of them`, name);
    } else if (name !== 'page' && !IN_BODY.test(name))
      refuse('expected status, page, body, or a field in it such as body.code', name);
    else if (!valueTest.safeParse(value).success) refuse(`${VALUE_TEST}; a field in it is ${name}.FIELD`, name);
  }
  if (Object.keys(fields).every((name) => name === 'status')) refuse('expected a test such as { body.ok: true }');
});

function answersOf(pattern: z.ZodType, expected: string) {
  const one = z.union([pattern, bodyTest], { error: expected });
  return z.union([one, z.array(one).min(1, expected)], { error: expected });
}

const answers = answersOf(status, `${STATUS}, a test such as { body.ok: true }, or a list of them`);

const request = {
  request: text.regex(
    /^(?:GET|HEAD|POST|PUT|PATCH|DELETE) \/\S*$/,
    'expected a method and a path such as PUT /kv/{{key}}',
  ),
  headers: byName(text, 'expected headers such as { accept: text/plain }').optional(),
  body: z.json('expected text, or a structure to send as JSON').optional(),
  ok: answers.optional(),
  fail: answers.optional(),
  unknown: answers.optional(),
  port: text.optional(),
};

const ABSENT =
  'expected a status such as 404, a class such as 4xx, the word empty, a test such as { body.found: false }, or a list of them';
const absence = z.union([status, z.literal('empty')], { error: ABSENT });
const absent = answersOf(absence, ABSENT);

const operationsSchema = strictFields({
  read: strictFields({ ...request, value: inBody.optional(), absent: absent.optional() }),
  write: strictFields(request),
  remove: strictFields(request).optional(),
  cas: strictFields({
    ...request,
    refused: answers.optional(),
    applied: inBody.optional(),
    creates: z.boolean().optional(),
  }).optional(),
});

const environment = byName(
  z.union([z.string(), z.number(), z.boolean()], { error: 'expected text, a number, true or false' }),
  'expected variables such as { LOG_LEVEL: debug }',
);

const { body: _body, ...withoutBody } = request;
const ACTIONS = 'expected a list of transfer, snapshot or changeMembers';

const wrapper = strictFields({
  ...withoutBody,
  request: text.regex(/^(?:POST|PUT) \/\S*$/, 'expected POST or PUT and a path, such as POST /invoke'),
  operator: z
    .array(z.enum(['transfer', 'snapshot', 'changeMembers'], ACTIONS), ACTIONS)
    .min(1, ACTIONS)
    .optional(),
  command: words.optional(),
  environment: environment.optional(),
});

const lockstep = strictFields({
  command: words,
  version: z.literal(1, 'expected 1, the only version of the protocol that this release speaks').optional(),
  operator: wrapper.shape.operator,
  newProcesses: flag.optional(),
  stepSeconds: whole(1, 3_600).optional(),
});

const setting = z.union(
  [
    z.array(nonEmptyText).min(1, 'expected at least one value'),
    strictFields({
      kind: z.literal('choice').describe('`choice`: one of `values`.'),
      describe: nonEmptyText.describe('One line for --help.'),
      values: z
        .array(nonEmptyText)
        .min(1)
        .describe('The allowed values. This list alone is the short form of a setting.'),
      fallback: nonEmptyText.describe('The default.'),
    }),
    strictFields({
      kind: z.literal('whole').describe('`whole`: a whole number from `low` to `high`.'),
      describe: nonEmptyText.describe('One line for --help.'),
      low: z.number().describe('The lowest number.'),
      high: z.number().describe('The highest number.'),
      fallback: z.number().describe('The default.'),
    }),
  ],
  { error: 'expected a list of values, the default first, such as [low, high]' },
);

const local = strictFields({
  command: commands,
  nodes: byName(commands, 'expected commands by node, such as { n1: node database.js }').optional(),
  prepare: words.optional(),
  workingDirectory: nonEmptyText.optional(),
  user: nonEmptyText.optional(),
  requires: z
    .custom<readonly Binary[]>(Array.isArray, 'expected a list of programs')
    .meta({ type: 'array' })
    .optional(),
});

const docker = strictFields({
  image: nonEmptyText,
  command: commands.optional(),
  entrypoint: commands.optional(),
  directory: text.regex(/^\/./, 'expected an absolute path in the image such as /data').optional(),
  user: nonEmptyText.optional(),
});

const LEVEL = `expected an isolation level: ${levelNames.join(', ')}`;
const level = z.enum(levelNames, LEVEL);
const number = z.number('expected a number');
const chosen = byName(
  z.union([z.string(), z.number()], { error: 'expected text or a number' }),
  'expected settings such as { isolation: serializable }',
);
const OPTION_KINDS = {
  number,
  text,
  switch: flag,
  'on-off': flag,
  repeated: z.array(text),
  limits: z.record(text, number),
};
const hunt = {
  ...valuesOf<object>(rowsIn('hunts'), ({ kind }) => OPTION_KINDS[kind].optional()),
  nodes: whole(1, 64).optional(),
  level: level.optional(),
};

const named = text.regex(NAME, 'expected a name in lower case such as lost-write');

const bug = strictFields({
  name: named,
  rule: nonEmptyText,
  expect: nonEmptyText.optional(),
  kind: z.enum(['safety', 'liveness'], 'expected safety or liveness').optional(),
  hiddenBecause: nonEmptyText.optional(),
  hunt: strictFields({
    ...hunt,
    workload: text.optional(),
    settings: chosen.optional(),
    nemesis: text.optional(),
  }).optional(),
});

const claim = strictFields({
  name: named,
  claim: nonEmptyText,
  workload: nonEmptyText,
  nemesis: nonEmptyText,
  settings: chosen.optional(),
  bug: text.optional(),
  options: strictFields(hunt).optional(),
  expect: z.union(
    [
      strictFields({ verdict: z.literal('holds').describe('`holds`: every run is valid.') }),
      strictFields({
        verdict: z.literal('violated').describe('`violated`: some run is invalid.'),
        checker: nonEmptyText.describe('The checker that has to find the violation.'),
      }),
    ],
    { error: "expected { verdict: 'holds' }, or { verdict: 'violated', checker }" },
  ),
});

const variant = strictFields({
  workloads: z.array(text),
  settings: byName(
    z.array(z.union([z.string(), z.number()])),
    'expected settings with lists of values, such as { isolation: [serializable] }',
  ),
  faults: z.array(text).optional(),
  nodes: z.array(whole(1, 64)).optional(),
  needsZones: flag.optional(),
  weight: number.optional(),
  isExtreme: flag.optional(),
  limits: z.record(text, number).optional(),
});

const nemesis = strictFields({
  summary: nonEmptyText.optional(),
  invoke: code<NemesisDefinition['invoke']>(),
  heal: code<NonNullable<NemesisDefinition['heal']>>().optional(),
});

const files = byName(
  z.union([z.string(), code<(node: never) => string>()], { error: 'expected text' }),
  'expected files such as { config/app.json: ... }',
);

const lists = byName(
  strictFields({
    each: nonEmptyText,
    of: z.enum(['nodes', 'peers'], 'expected nodes or peers').optional(),
    join: text.optional(),
  }),
  'expected lists such as { cluster: { each: "{{node}}={{address}}" } }',
);

const DATABASE = 'expected postgres, redis or valkey';
const databaseName = z.enum(['postgres', 'redis', 'valkey'], DATABASE);
const replicas = whole(1, 64).optional();
const restart = z
  .enum(['no', 'on-failure', 'always'], 'expected no, on-failure or always')
  .optional()
  .describe(
    'A process that ends by itself is a violation by default. With `always`, or with `on-failure` and an exit code other than 0, it starts again after 0.1 to 2 s. An exit code other than 0 is excused only during the start and after a fault, and the summary then names it.',
  );

const databaseService = strictFields({
  use: databaseName.describe('The installed server: postgres, redis or valkey. It starts before your own services.'),
  options: byName(
    z.union([z.string(), z.number(), z.boolean()], { error: 'expected text, a number, true or false' }),
    'expected settings of the server such as { max_connections: 20 }',
  )
    .optional()
    .describe('Settings of the server. Without them, a kill loses nothing that was acknowledged.'),
  database: z
    .union([nonEmptyText, z.array(nonEmptyText).min(1)], {
      error: 'expected the name of a database, or a list of them',
    })
    .optional()
    .describe('For postgres: the databases to create. The URL and schema use the first; rules read others as db.NAME.'),
  user: nonEmptyText
    .optional()
    .describe(
      'For postgres: the superuser to create, which the URL, schema and rules use. For a role of your schema, write the URL yourself: `postgres://reader@{{db.address}}/shop`.',
    ),
  schema: z
    .union([nonEmptyText, z.array(nonEmptyText)], { error: 'expected a file of SQL, or a list of them' })
    .optional()
    .describe(
      "For postgres: files of plain SQL such as the output of pg_dump, or folders of migrations in SQL, that run first; paths begin at the target file. The SQL runs as one transaction, which only `create database` and `\\connect NAME` divide. The files of a folder run in the order of their numbers, without a `*.down.sql` beside an `*.up.sql`, and without parts such as `-- migrate:down` and `-- +goose Down`. The tool's own table of versions is not written.",
    ),
  replicas: replicas.describe('For redis and valkey: the number of independent servers.'),
  image: nonEmptyText.optional().describe('The image for --env docker, in place of the official one.'),
  restart,
});

const ownService = strictFields({
  use: z.undefined().optional().describe('Your own services leave it out.'),
  command: commands.optional().describe('What each replica runs. In a container, the entry point receives it.'),
  prepare: words.optional().describe('Runs once for each replica before its first start, except in containers.'),
  founding: founding.describe('Arguments that only the first replica gets, and only at its first start.'),
  image: nonEmptyText.optional().describe('The image for --env docker.'),
  docker: strictFields(docker.omit({ image: true }).shape)
    .optional()
    .describe('What differs in a container: command, entrypoint, directory, user.'),
  replicas: replicas.describe('The number of nodes, named api-1, api-2 and so on. Default: one, named api.'),
  port: ports.optional().describe('The port, or several by name. A worker has none.'),
  ready: z
    .union([
      readyOf(strictFields({ ...readyFields, log: nonEmptyText.optional().describe('A text that it has to print.') })),
      code<() => boolean>(),
    ])
    .optional()
    .describe('When a replica is ready. Default: it accepts connections, or without a port, it was started.'),
  status: z.union([leader, code<Code<'status'>>()]).optional().describe('How to find out which replica leads.'),
  dependsOn: z
    .array(nonEmptyText, 'expected a list of services such as [migrate]')
    .optional()
    .describe('The services that have to be ready, or finished, before its first start.'),
  once: flag.optional().describe('It runs once before the load, and must exit with code 0, as a migration does.'),
  restart,
  environment: environment
    .optional()
    .describe(
      'Its variables, in addition to those of the target. A service without a port does not get those of the target that use `{{port}}`.',
    ),
  workingDirectory: nonEmptyText.optional().describe('Where it runs. Default: the folder of the target file.'),
  files: files.optional().describe('Files that are written into the {{directory}} of each replica.'),
  lists: lists.optional().describe('Own placeholders, which join a text for each replica.'),
  user: nonEmptyText
    .optional()
    .describe(
      'For programs that refuse to run as root: the user that they see. With --env ssh they really run as this user.',
    ),
});

const services = byName(
  z.union([databaseName, z.discriminatedUnion('use', [databaseService, ownService], DATABASE)], {
    error: `${DATABASE}, or fields such as { command: node api.js, port: 8080 }`,
  }),
  'expected services by name, such as { db: postgres, api: { command: node api.js, port: 8080 } }',
);

const operator = strictFields({
  founders: code<NonNullable<OperatorDefinition['founders']>>().optional(),
  joining: strictFields({
    local: local.optional(),
    docker: docker.optional(),
    environment: environment.optional(),
    files: files.optional(),
  }).optional(),
  changeMembers: code<NonNullable<OperatorDefinition['changeMembers']>>().optional(),
  transfer: code<NonNullable<OperatorDefinition['transfer']>>().optional(),
  snapshot: code<NonNullable<OperatorDefinition['snapshot']>>().optional(),
});

const traitor = strictFields({
  conducts: byName(nonEmptyText, 'expected conducts with a summary, such as { mute: "sends nothing" }').refine(
    (all) => Object.keys(all).length > 0 && Object.keys(all).every((one) => NAME.test(one)),
    'expected at least one name, in lower case with dashes',
  ),
  turn: code<TraitorDefinition['turn']>(),
});

const RECOVERY = RUN_OPTIONS.recoverySeconds.range;
const SECONDS = `expected a number of seconds from ${RECOVERY.low} to ${RECOVERY.high}`;
const LOST_SECONDS = 'expected seconds above 0 and up to 3600, or those for a setting, as in { sync: { everysec: 2 } }';
const lostSeconds = z.number(LOST_SECONDS).positive(LOST_SECONDS).max(3_600, LOST_SECONDS);

export const definitionSchema = strictFields({
  name,
  summary: nonEmptyText.optional(),
  workloads: z.array(workloadEntry, 'expected a list of workloads').min(1, 'expected at least one workload').optional(),
  nodes: z
    .union([whole(1, 64), z.tuple([whole(1, 64), whole(1, 64)]).refine(([lowest, highest]) => lowest <= highest)], {
      error: 'expected the minimum number of nodes, or the minimum and the maximum such as [1, 3]',
    })
    .optional(),
  settings: byName(setting, 'expected settings such as { isolation: [serializable, snapshot] }')
    .refine((all) => Object.keys(all).every((one) => NAME.test(one)), 'expected names in lower case, with dashes')
    .optional(),
  waivesMajority: code<Code<'waivesMajority'>>().optional(),
  refuse: code<Code<'refuse'>>().optional(),
  services: services.optional().describe('The parts of a system whose nodes have roles, by name.'),
  outside: outsideField,
  ports: ports.optional(),
  contacts: z
    .array(nonEmptyText, 'expected a list such as [api] or [n2, n3]')
    .min(1, 'expected at least one node')
    .optional(),
  followsLeader: flag.optional(),
  sharesFiles: flag.optional(),
  fileSystem: z.enum(['posix', 'ext4'], 'expected ext4, or posix for any other file system').optional(),
  proto: z
    .union([nonEmptyText, z.array(nonEmptyText).min(1, 'expected at least one path')], {
      error: 'expected the path of a .proto file or of a folder, or a list of such paths',
    })
    .optional(),
  local: local.optional(),
  docker: docker.optional(),
  environment: environment.optional(),
  founding,
  files: files.optional(),
  logs: z.array(nonEmptyText, 'expected a list of files or folders').optional(),
  worksWithout: z.array(callOrPath, 'expected a list of system calls, such as [io_uring_setup]').optional(),
  unchangedServer: flag.optional(),
  lists: lists.optional(),
  sharesAddresses: flag.optional(),
  ready: z.union([ready, code<Code<'ready'>>()]).optional(),
  setup: code<Code<'setup'>>().optional(),
  status: z.union([leader, code<Code<'status'>>()]).optional(),
  upgrade: strictFields({
    local: local.optional(),
    docker: docker.optional(),
    environment: environment.optional(),
  }).optional(),
  operations: operationsSchema.optional(),
  wrapper: wrapper.optional(),
  ...apiFields(request),
  open: code<Code<'open'>>().optional(),
  start: code<Code<'start'>>().optional(),
  lockstep: lockstep.optional(),
  monitor: code<Code<'monitor'>>().optional(),
  messageName: code<Code<'messageName'>>().optional(),
  decodeMessage: code<Code<'decodeMessage'>>().optional(),
  attemptOf: code<Code<'attemptOf'>>().optional(),
  writtenFor: z.enum(WRITTEN_FOR, `expected ${WRITTEN_FOR.join(' or ')}`).optional(),
  toleratesDuplicates: flag.optional(),
  operator: operator.optional(),
  traitor: traitor.optional(),
  nemeses: byName(nemesis, 'expected nemeses such as { vacuum: { invoke: ... } }').optional(),
  scenarios: byName(
    z.array(
      z.string('expected a step as text, such as kill:n1, wait 2 or heal kill, with no space after a colon'),
      'expected a list of steps',
    ),
    "expected scenarios such as { outage: ['kill:all', 'wait 5'] }",
  ).optional(),
  promises: z
    .union(
      [
        z.literal('consensus'),
        strictFields({
          risingTerms: z.boolean('expected true or false').optional(),
          oneLeaderPerTerm: z.boolean('expected true or false').optional(),
          majorityServes: z.boolean('expected true or false').optional(),
          survivesRestart: z.boolean('expected true or false').optional(),
          survivesPowerFailure: z.boolean('expected true or false').optional(),
          powerFailureLosesSeconds: z
            .union([lostSeconds, byName(byName(lostSeconds, LOST_SECONDS), LOST_SECONDS)], LOST_SECONDS)
            .optional(),
          survivesBrokenConnections: z.boolean('expected true or false').optional(),
          nodesReturn: z.boolean('expected true or false').optional(),
          survivesFailedSync: z.boolean('expected true or false').optional(),
        }),
      ],
      'expected consensus, or promises such as { majorityServes: true, survivesRestart: false }',
    )
    .optional(),
  recovery: z.number(SECONDS).min(RECOVERY.low, SECONDS).max(RECOVERY.high, SECONDS).optional(),
  isolation: z
    .union([level, byName(level, LEVEL)], { error: `${LEVEL}, or one for each value of the setting isolation` })
    .optional(),
  bugs: z.array(bug, 'expected a list of bugs, each with a name and a rule').optional(),
  claims: z.array(claim, 'expected a list of claims').optional(),
  situations: byName(
    nonEmptyText,
    "expected situations such as { 'split vote': 'No candidate gets a majority.' }",
  ).optional(),
  forbiddenLogs: linePatterns.optional(),
  allowedLogs: linePatterns.optional(),
  variants: z.array(variant, 'expected a list of variants').optional(),
});

/** Returns the definition, or the first problem that the schema finds. */
export function checkShape(value: unknown): { readonly definition: AnyDefinition } | { readonly problem: Problem } {
  const parsed = parsedBy(definitionSchema, value);
  // The schema does not keep the types of functions, so a cast is necessary.
  return 'problem' in parsed ? parsed : { definition: parsed.value as AnyDefinition };
}

export function parsedBy<T>(
  schema: z.ZodType<T>,
  value: unknown,
): { readonly value: T } | { readonly problem: Problem } {
  const parsed = schema.safeParse(value, { reportInput: true });
  if (parsed.success) return { value: parsed.data };
  // A misspelt field is also a missing one. The unknown name is the more helpful message.
  const { issues } = parsed.error;
  const issue = issues.find(({ code: kind }) => kind === 'unrecognized_keys') ?? issues[0];
  const problem = problemOf(issue, []);
  const others = issue !== undefined && isMissing(issue) ? missingBeside(issue, issues) : [];
  const text = others.length === 0 ? problem.text : `${problem.text}; also missing: ${others.join(', ')}`;
  return { problem: { ...problem, text } };
}

const isMissing = ({ code: kind, input }: z.core.$ZodIssue): boolean => kind !== 'custom' && input === undefined;

/** The other required fields that the same object lacks, so that the user need not find them one by one. */
function missingBeside(first: z.core.$ZodIssue, issues: readonly z.core.$ZodIssue[]): readonly string[] {
  const parentOf = ({ path }: z.core.$ZodIssue): string => path.slice(0, -1).map(String).join('.');
  return issues
    .filter((issue) => issue !== first && isMissing(issue) && parentOf(issue) === parentOf(first))
    .map(({ path }) => String(path.at(-1)));
}

/**
 * The problem for an issue of the schema. If a value matches no branch of a union, this reports the branch that the
 * user probably meant: the first one that fails at a field inside the value, not at the value itself.
 */
function problemOf(issue: z.core.$ZodIssue | undefined, above: FieldPath): Problem {
  if (issue === undefined) throw new Error('the schema refused a definition without an issue');
  const path = [...above, ...issue.path.map((step) => (typeof step === 'symbol' ? String(step) : step))];
  if (issue.code === 'unrecognized_keys') {
    return { path: [...path, issue.keys[0] ?? ''], text: issue.message, isUnknown: true };
  }
  if (issue.code === 'invalid_union') {
    const intended = issue.errors.find(([first]) => first !== undefined && !concernsWholeValue(first));
    if (intended !== undefined) return problemOf(intended[0], path);
    if ('discriminator' in issue && issue.discriminator !== undefined) {
      return { path, text: `${issue.message}, got ${excerptOf(Object(issue.input)[issue.discriminator])}` };
    }
  }
  // A message that is no expectation says what to do, and the value would only distract.
  const isExpectation = issue.code !== 'custom' || issue.message.startsWith('expected');
  return { path, text: isExpectation ? `${issue.message}, got ${excerptOf(issue.input)}` : issue.message };
}

const concernsWholeValue = ({ path, code: kind }: z.core.$ZodIssue): boolean =>
  path.length === 0 && kind !== 'unrecognized_keys';

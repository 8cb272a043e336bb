/** The schema of the fields `requests`, `rules`, `databases` and `ignore`. api-checks.ts has the checks that it cannot express. */
import { z } from 'zod';
import { strictFields } from '../../core/strict-fields.ts';
import { rangeOf } from '../../workloads/api/shapes.ts';

const number = (low: number, high: number, what: string) => {
  const expected = `expected ${what} from ${low} to ${high}`;
  return z.number(expected).min(low, expected).max(high, expected);
};

/** Names become columns in PostgreSQL, whose names have at most 63 bytes. */
const NAME = /^[A-Za-z][\w-]{0,49}$/;

function named<T extends z.ZodType>(value: T, expected: string) {
  return z.record(z.string(), value, expected).superRefine((all, context) => {
    for (const name of Object.keys(all).filter((one) => !NAME.test(one) || one in Object.prototype)) {
      const message = 'choose another name, of at most 50 letters, digits and dashes, such as cancel-order';
      context.addIssue({ code: 'custom', path: [name], message });
    }
  });
}

function namesOf(example: string) {
  const expected = `expected a list of names such as ${example}`;
  return z.array(z.string(expected).min(1, expected), expected).optional();
}

function isInput(value: unknown): boolean {
  if (Array.isArray(value)) return value.length > 0 && z.json().safeParse(value).success;
  const [low, high] = rangeOf(value) ?? [1, 0];
  return low <= high || value === 'unique' || value === 'uuid' || value === 'pool';
}

const input = z
  .custom(isInput, 'expected a range such as 1..100, a list of values, unique, uuid or pool')
  .meta({ anyOf: [{ type: 'string' }, { type: 'array', minItems: 1 }] });
const REQUEST = 'expected a method and a path such as PUT /kv/{{key}}';
const SETTINGS = 'expected settings such as { isolation: serializable }';
const TWICE = 'expected true, or a share from 0 to 1';

const rule = strictFields({
  never: z
    .custom(
      (value) => typeof value === 'function' || (typeof value === 'string' && value.trim() !== ''),
      'expected a SQL query that must return no row, or in TypeScript a function that must return an empty list',
    )
    .meta({ type: 'string' })
    .describe('What must not exist: a SQL query that must return no row, or a function that must return an empty list'),
  when: z
    .enum(['always', 'in the end'], 'expected always, or: in the end')
    .optional()
    .describe(
      '`always` (the default): checked twice a second and at the end; a rule that reads the requests is checked less often as their number grows. `in the end`: checked after the last request, until it holds',
    ),
  within: number(0, 86_400, 'seconds')
    .optional()
    .describe(
      'Seconds after the last request; default: `--recovery`. A rule `in the end` is broken if its rows have not become fewer for this time, and unknown if they still become fewer after ten times as long. After a fault, a rule `always` is watched for this time, because a job may run again',
    ),
  database: z.string('expected a name').optional().describe('The database that it reads, if there are several'),
  settings: z
    .record(z.string(), z.union([z.string(), z.number()], SETTINGS), SETTINGS)
    .optional()
    .describe("Checks it only in runs with these values of the target's settings"),
});

/** `http` are the fields that every HTTP request of a definition has. */
export const apiFields = (http: z.ZodRawShape) => ({
  requests: named(
    strictFields({
      ...http,
      request: z
        .string(REQUEST)
        .regex(/^(?:GET|HEAD|POST|PUT|PATCH|DELETE) (?:\/|\{\{[\w-]+\.)\S*$/, REQUEST)
        .describe('The method and the path, which may begin with a link from an earlier answer'),
      after: z
        .union([z.string(), z.array(z.string()).min(1)], {
          error: 'expected the name of a request, or a list of names',
        })
        .optional()
        .describe('The requests that the same user sends first, with success; it gets their cookies'),
      shared: z
        .boolean('expected true or false')
        .optional()
        .describe(
          'Other users use the object that it makes, such as a coupon. They get neither the earlier steps nor the cookies of its user. A request that names it in `after` belongs to the user who made the object',
        ),
      once: z
        .boolean('expected true or false')
        .optional()
        .describe(
          'Sends it once in each cluster, before the load, the episodes and the faults. All requests can use its answer, so a session that it opens has to outlast the run. If it does not succeed, the run is unknown. A reproduction leaves it out, and each replay sends it again',
        ),
      inputs: named(input, 'expected inputs such as { amount: 1..100 }')
        .optional()
        .describe(
          'Drawn values of placeholders: a range such as `1..100`, a list, `unique` (a new number), `uuid`, or `pool` (one of `--key-count` keys, which are replaced after a few uses). `{{key}}` (a pool), `{{unique}}` and `{{uuid}}` need no entry',
        ),
      service: z.string('expected a name').optional().describe('The service that gets it, if clients contact several'),
      weight: number(0.001, 1_000_000, 'a number').optional().describe('How often it is drawn; default: 1'),
      twice: z
        .union([z.boolean(), z.number().min(0, TWICE).max(1, TWICE)], { error: TWICE })
        .optional()
        .describe('Sends it to two replicas at the same time: true, or a share such as 0.3'),
      retry: number(0, 10, 'a whole number')
        .int('expected a whole number')
        .optional()
        .describe('How often it is sent again after an unknown outcome'),
      timeoutMs: number(1, 1_000_000, 'milliseconds')
        .optional()
        .describe('Under load, clients give up after this time'),
    }),
    'expected requests such as { pay: { request: POST /payments } }',
  )
    .refine((all) => Object.keys(all).length > 0, 'expected at least one request')
    .optional()
    .describe('The HTTP requests that clients send, by name'),
  rules: z
    .record(z.string(), rule, 'expected rules such as { one row for each key: { never: select ... } }')
    .optional()
    .describe('What must hold for the requests, each under a name that says it in words'),
  databases: named(
    z
      .string()
      .regex(/^(?:postgres|postgresql|rediss?):\/\/\S+$/, 'expected a URL that begins with postgres:// or redis://'),
    'expected URLs such as { db: "postgres://postgres@{{first}}/postgres" }',
  )
    .optional()
    .describe(
      'The URLs of the databases that rules read, which `--env existing` needs; services that are PostgreSQL or Redis need none',
    ),
  ignore: strictFields({
    tables: namesOf('[activity, billing.*]').describe('Tables of PostgreSQL'),
    fields: namesOf('[position, orders.note, pay.body.balance]').describe(
      'Columns, and fields of answers or of values: `position` everywhere, `orders.note` in one table, `pay.body.balance` in one answer',
    ),
    keys: namesOf('["views:*"]').describe('Keys of Redis'),
    calls: namesOf('[track, mail]').describe('Calls to stand-ins, by their names under `outside`'),
    statuses: namesOf('[close.204, pay.503]').describe(
      'Statuses that a request may get in a race although no serial order gives them: `close.204`, or `pay.none` for no answer',
    ),
    pending: namesOf('[view.body.state]').describe(
      'Fields of answers that may show unfinished work of another request: `view.body.state`, or `view.*`',
    ),
    extraRows: namesOf('[payments.state=declined]').describe(
      'Rows that a race may add to those of a serial order, by one of their values: `payments.state=declined`',
    ),
    missing: namesOf('["cache:*"]').describe(
      'Keys and tables whose entries may be missing after a race, but not wrong: `cache:*`',
    ),
  })
    .optional()
    .describe('What may differ between a race and the same requests one after the other; * stands for any text'),
});

/** The schema of the field `outside`. outside-checks.ts has the checks that it cannot express. */
import { z } from 'zod';
import { strictFields } from '../../core/strict-fields.ts';

const REQUEST = 'expected a method and a path without a query, such as POST /v1/charges/:id';
const request = z.string(REQUEST).regex(/^(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|\*) \/[^\s?]*$/, REQUEST);
const STATUS = 'expected a status from 200 to 599';
const KEY = 'expected a place in the call, such as headers.idempotency-key or body.reference';

const cannedAnswer = strictFields({
  request: request.describe('The method and the path; :id is one part of the path, and * any text or method'),
  status: z.int(STATUS).min(200, STATUS).max(599, STATUS).optional().describe('The status of the answer; default: 200'),
  headers: z
    .record(z.string(), z.string('expected text'), 'expected headers such as { location: /v1/charges/1 }')
    .optional()
    .describe('The headers of the answer'),
  answer: z
    .json('expected text, or a structure to send as JSON')
    .optional()
    .describe(
      'The body of the answer; default: {}. `{{unique}}` and `{{uuid}}` are new for each call. `{{body.FIELD}}`, `{{query.NAME}}`, `{{headers.NAME}}` and `{{params.NAME}}` repeat values of the call',
    ),
  idempotencyKey: z
    .string(KEY)
    .regex(/^(?:headers|body|query|params)(?:\.[\w-]+)+$/, KEY)
    .optional()
    .describe(
      'Where a call has its key, such as headers.idempotency-key; a call with a known key gets the first answer again, and has no effect',
    ),
});

const STAND_IN = 'expected mail, or answers by name such as { charge: { request: POST /charges, answer: { id: 1 } } }';
const answers = z
  .record(z.string(), z.union([cannedAnswer, request], { error: `${REQUEST}, or the fields request and answer` }))
  .refine((all) => Object.keys(all).length > 0, STAND_IN);

export const outsideField = z
  .record(
    z.string(),
    z.union([z.literal('mail'), answers], { error: STAND_IN }),
    'expected stand-ins by host name, such as { smtp.example.com: mail }',
  )
  .optional()
  .describe('Stand-ins for the hosts that the system calls, by host name: mail, or canned HTTP answers by name');

/**
 * The field `outside` of a definition: stand-ins for the hosts that a system calls, such as a payment provider or a mail
 * server. This file contains only types.
 */
import type { BodyTemplate } from './api-definition.ts';

/** By host name: `mail` for a sink that accepts all mails, or canned HTTP answers by name. Both answer on any port. */
export type Outside = { readonly [host: string]: StandIn };

/** `mail`, or canned answers by name. A method and a path alone are answered with 200 and `{}`. */
export type StandIn = 'mail' | { readonly [name: string]: string | CannedAnswer };

/**
 * What a stand-in answers to the calls that match `request`. Texts may contain `{{unique}}` and `{{uuid}}`, which are new
 * for each call, and values of the call: `{{body.amount}}`, `{{params.id}}`, `{{query.page}}`, `{{headers.x-user}}`.
 */
export interface CannedAnswer {
  /** The method and the path: `POST /v1/charges/:id/refund`. `:id` is one part of the path, and `*` any text or method. */
  readonly request: string;
  /** The status of the answer. The default is 200. */
  readonly status?: number | undefined;
  /** The headers of the answer. */
  readonly headers?: { readonly [name: string]: string } | undefined;
  /** The body of the answer: a text, or a structure that is sent as JSON. The default is `{}`. */
  readonly answer?: BodyTemplate | undefined;
  /**
   * Where a call has its key, such as `headers.idempotency-key` or `body.reference`. A call with a known key gets the
   * first answer again, and has no effect.
   */
  readonly idempotencyKey?: string | undefined;
}

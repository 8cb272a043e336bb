/**
 * The calls of a system to the stand-ins of its target, such as a payment provider or a mail server. Each is one event of
 * the history, from the moment at which the stand-in took it. It belongs to no client.
 */
import type { Json } from '../harness/core/json.ts';
import type { Op } from './op.ts';

export const CALL_EVENT = 'outside-call';

type Texts = { readonly [name: string]: string };

/** What a stand-in has received: an HTTP request or a mail. It has only the fields of its kind. */
export type OutsideCall = {
  /** Counted from 1 in each run. */
  readonly call: number;
  /** The name of its canned answer, or `mail`. Null if the stand-in has no answer for it. */
  readonly name: string | null;
  readonly host: string;
  /** The node that has called. */
  readonly node: string;
  /** `ok`: it took effect. `repeated`: its idempotency key was known. `fail`: a fault has refused it, or it has no answer. */
  readonly outcome: 'ok' | 'repeated' | 'fail';
  /** The shape of the nemesis `outside` that has hit it, such as `lose`. */
  readonly fault?: string;
  /** The status of the answer, of HTTP or of SMTP. */
  readonly status?: number;
  /** Why the stand-in did not understand it, as a clause. */
  readonly problem?: string;

  readonly method?: string;
  /** Without the query. */
  readonly path?: string;
  /** The parts of the path that `request` names, such as `:id`. */
  readonly params?: Texts;
  /** With names in lower case. */
  readonly headers?: Texts;
  /** The JSON, the fields of a form, or else the text. */
  readonly body?: Json;
  /** The body of the answer. */
  readonly answer?: Json;
  /** The query of the call. For a mail, that of its links. */
  readonly query?: { readonly [name: string]: Json | undefined };

  readonly sender?: string;
  /** The first of `recipients`. */
  readonly recipient?: string;
  /** All addresses of the envelope, also those of Cc and Bcc. */
  readonly recipients?: readonly string[];
  readonly subject?: string;
  /** The decoded text, or that of the HTML. */
  readonly text?: string;
  readonly html?: string;
  /** The first number of 4 to 8 digits that is alone in its line, or else the first one in the text or the subject. */
  readonly code?: string;
  /** All candidates for `code`, in the order of the text and then of the subject. */
  readonly codes?: readonly string[];

  /** The URLs in a mail, or in the body of a call. */
  readonly links?: readonly string[];
  /** The one with `token`, or else the first one. */
  readonly link?: string;
  /** Of the links: a parameter with `token` in its name, or else the longest value or part of a path with 16 characters. */
  readonly token?: string;
  /** All candidates for `token`, in the order of the links. */
  readonly tokens?: readonly string[];
};

/** A call with its place in the history. */
export type RecordedCall = OutsideCall & {
  /** The index of its event. */
  readonly operation: number;
  /** Since the start of the run. */
  readonly atMs: number;
};

export const isCallEvent = ({ process, f }: Pick<Op, 'process' | 'f'>): boolean =>
  process === 'nemesis' && f === CALL_EVENT;

export const callOf = ({ value, index, time }: Op): RecordedCall => ({
  ...(value as OutsideCall),
  operation: index,
  atMs: time / 1e6,
});

export const callsIn = (history: readonly Op[]): readonly RecordedCall[] => history.filter(isCallEvent).map(callOf);

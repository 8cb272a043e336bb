/** What a run makes of the calls to its stand-ins: their events without credentials, their counts, and those without an answer. */
import type { Verdict } from '../../../checkers/checker.ts';
import type { Op } from '../../../histories/op.ts';
import { CALL_EVENT, callsIn, type OutsideCall } from '../../../histories/outside-calls.ts';
import type { Json } from '../../core/json.ts';
import { merged } from '../../core/lists.ts';
import { printable } from '../../core/wording.ts';
import { CREDENTIAL_HEADER, hideToken } from '../../workloads/api/answer-tokens.ts';

const CREDENTIAL_FIELD = /token|secret|password|api[-_]?key/i;
/** A shorter credential, such as `test`, would also be hidden in other texts of the run. */
const MIN_LENGTH = 8;

/** Rules and later requests need the tokens, so these are hidden only where the run is stored or shown. */
export function eventOfCall(call: OutsideCall): { readonly f: string; readonly value: Json } {
  const { headers, token, tokens = [], query, body, answer } = call;
  const credentials = Object.entries(headers ?? {}).filter(([name]) => CREDENTIAL_HEADER.test(name));
  const all = [...credentials.map(([, text]) => withoutScheme(text)), ...credentialsIn({ token, query, body, answer })];
  // A target may choose any candidate. Words such as `email-verification` are parts of a path.
  all.push(...tokens.filter((one) => !/^[a-z]+(?:[-_.][a-z]+)+$/.test(one)));
  for (const text of all) if (text.length >= MIN_LENGTH) hideToken(text);
  return { f: CALL_EVENT, value: call };
}

const withoutScheme = (text: string): string => text.replace(/^[a-z]+ +/i, '');

const credentialsIn = (value: Json | undefined): readonly string[] =>
  Object.entries(typeof value === 'object' ? (value ?? {}) : {}).flatMap(([name, one]) =>
    typeof one === 'string' && CREDENTIAL_FIELD.test(name) ? [one] : credentialsIn(one),
  );

const OUTCOMES = { ok: 'took effect', repeated: 'repeated by key', fail: 'refused' };

/** By the name of the calls, and by what became of them. */
export function callCounts(history: readonly Op[]): {
  readonly [name: string]: { readonly [outcome: string]: number };
} {
  const each = callsIn(history).map(({ name, host, outcome }) => ({
    [name ?? host]: { [name === null ? 'no answer' : OUTCOMES[outcome]]: 1 },
  }));
  return merged(each, (a, b) => merged([a, b], (one, other) => one + other));
}

const MAX_SHOWN = 5;

/** Clauses such as `GET /v1/# at pay.example, which has no answer for it`. */
export function unansweredCalls(history: readonly Op[]): readonly string[] {
  const clauses = callsIn(history)
    .filter(({ name }) => name === null)
    .map(({ host, node, method, path = '', problem }) =>
      problem === undefined
        ? `${method} ${path.replaceAll(/\/(?!v\d+\b)[^/]*\d[^/]*/g, '/*').slice(0, 200)} at ${host}, which has no answer for it`
        : `a call of ${node} to ${host}, which was refused because ${problem}`,
    );
  return [...new Set(clauses)].slice(0, MAX_SHOWN).map(printable);
}

/** The system did not get what the real host would have answered, so its work after the call was not tested. */
export function unansweredVerdicts(history: readonly Op[]): { readonly outside?: Verdict } {
  const calls = unansweredCalls(history);
  if (calls.length === 0) return {};
  const [line] = /^[A-Z-]+ \S+(?= at )/.exec(calls[0] ?? '') ?? [];
  const advice =
    line === undefined
      ? 'Let the system use plain HTTP/1.1, or SMTP for a mail sink.'
      : `Add an answer to this host under outside, such as other: { request: ${line}, answer: {} }.`;
  const because = `A stand-in could not answer: ${calls.join('; ')}. ${advice}`;
  return { outside: { valid: 'unknown', because, evidence: { calls } } };
}

/** The line for a host that was looked up in vain. Its port is not known, so its name suggests the protocol. */
export function standInAdvice(host: string): string {
  const isMail = /smtp|mail/.test(host) && !/^api\./.test(host);
  return `add outside: { ${host}: ${isMail ? 'mail' : '{ call: "* /*" }'} } to the target`;
}

/**
 * The workload `requests` of a target file with named requests and rules. `load.ts` draws the requests, this module fills
 * in the values of earlier answers, `rule-watch.ts` checks the rules during the run, and `verdicts.ts` judges what they
 * have recorded.
 */

import { isRequestInput, type RequestAnswer, requestLabel } from '../../../histories/api-requests.ts';
import type { Invocation } from '../../../histories/op.ts';
import type { AcknowledgedRequest, ApiRequests, Inspector } from '../../../targets/api-definition.ts';
import { type AnyClient, ClientDefect, DidNotHappen } from '../../../targets/client.ts';
import type { Settings } from '../../../targets/settings.ts';
import { excerptOf, UNEXPLAINED } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { isSecret } from '../../core/secret-variables.ts';
import type { AnyWorkload, Companion, CompanionHost } from '../workload.ts';
import { RuleTokens } from './answer-tokens.ts';
import { CausedCalls } from './caused-calls.ts';
import { type Cookie, cookieValue, Jars } from './cookies.ts';
import type { NamedRule } from './evaluation.ts';
import { lastRequests } from './last-requests.ts';
import { Ledger, NOT_SENT, placeholderValue } from './ledger.ts';
import { requestLoad } from './load.ts';
import { withRefusalsAsService } from './recovery.ts';
import { RuleWatch } from './rule-watch.ts';
import { sendSetup } from './setup.ts';
import { drawnOf, namedBy, onceIn, type RequestShape, shapesOf } from './shapes.ts';
import { requestsChecker, ruleChecker } from './verdicts.ts';
import { withoutWrongPaths } from './wrong-paths.ts';

/** What the client of the target gets: the value of each placeholder. */
export type FilledRequest = {
  readonly values: { readonly [placeholder: string]: Json };
  readonly timeoutMs?: number;
  /** Those of the user that have not expired. */
  readonly cookies?: readonly Cookie[];
};

/** What it returns. The cookies that were set stay out of the history. */
export type ClientAnswer = RequestAnswer & { readonly cookies?: readonly Cookie[] };

export const API_WORKLOAD = 'requests';
const NO_RULE = 'no rule applies with these settings, so no answer can be wrong: choose others, or add a rule';

interface ApiOptions {
  /** The names of the calls to stand-ins. */
  readonly calls?: readonly string[];
  /** The share of requests that draw each reference by itself, and not from one chain. */
  readonly mixedShare?: number;
}

export function apiWorkload(
  requests: ApiRequests,
  rules: readonly NamedRule[],
  { calls = [], mixedShare = 0 }: ApiOptions = {},
): AnyWorkload {
  const shapes = shapesOf(requests);
  const drawn = drawnOf(shapes);
  const rulesWith = (chosen: Settings) =>
    rules.filter(({ settings = {} }) => Object.entries(settings).every(([name, value]) => chosen[name] === value));
  return {
    name: API_WORKLOAD,
    summary: 'Clients send the named requests of the target file, and its rules must hold.',
    // Without reads, a visitor takes its request from the load, so that each number stands for one request.
    independent: { reads: [] },
    awaited: [...new Set(drawn.flatMap(({ uses }) => uses))],
    generator: (options) => requestLoad(drawn, { ...options, mixedShare }, onceIn(requests).length + 1),
    finalGenerator: (options) => lastRequests(drawn, options),
    checkers: ({ settings }) => [
      ...rulesWith(settings).map(({ name }) => ruleChecker(name, shapes)),
      requestsChecker(shapes),
    ],
    adjust(checker, options) {
      if (checker.name === 'liveness') return withRefusalsAsService(checker, drawn, options);
      return checker.name === 'stats' || checker.name === 'exceptions' ? withoutWrongPaths(checker, shapes) : checker;
    },
    requests,
    companion: (host) => companionOf({ requests, rules: rulesWith(host.settings), callNames: calls }, host),
    refuse: (settings) => (rules.length > 0 && rulesWith(settings).length === 0 ? NO_RULE : undefined),
  };
}

interface Described {
  readonly requests: ApiRequests;
  readonly rules: readonly NamedRule[];
  readonly callNames: readonly string[];
}

function companionOf({ requests, rules, callNames }: Described, host: CompanionHost): Companion {
  const shapes = shapesOf(requests);
  let jars = new Jars(shapes, host.clock);
  const ledger = new Ledger(host.history);
  const tokens = new RuleTokens();
  const inspector: Inspector = {
    ask(question) {
      if (question.kind === 'get') tokens.noteHeaders(question.headers, ledger.requests);
      return host.inspector.ask(question);
    },
    close: () => host.inspector.close(),
  };
  let calls = new CausedCalls(callNames, { shapes, ledger, host });
  const watch = new RuleWatch(rules, shapes, ledger, { ...host, inspector, calls: () => calls.byName() });
  const cookieSetters = new Set<string>();
  return {
    cookieSetters,
    invoke: (client, invocation) =>
      send(client, invocation, { shapes, ledger, tokens, jars, calls, settings: host.settings, cookieSetters }),
    ...(onceIn(requests).length > 0 && {
      prepare: (perform, { keyPrefix }) => sendSetup(requests, perform, { clock: host.clock, keyPrefix }),
    }),
    mustWait: ({ value }) =>
      isRequestInput(value) && Object.values(value.uses ?? {}).some((request) => ledger.isAwaited(request)),
    forgetSystem() {
      jars = new Jars(shapes, host.clock);
      calls = new CausedCalls(callNames, { shapes, ledger, host });
      watch.reopen();
    },
    start: () => watch.start(),
    findsViolation: (options) => watch.findsViolation(options),
    finish: () => watch.finish(),
    stop: () => watch.stop(),
  };
}

interface Known {
  readonly shapes: readonly RequestShape[];
  readonly ledger: Ledger;
  readonly tokens: RuleTokens;
  readonly jars: Jars;
  readonly calls: CausedCalls;
  readonly settings: Settings;
  readonly cookieSetters: Set<string>;
}

async function send(
  client: AnyClient,
  { f, value }: Invocation,
  { shapes, ledger, tokens, jars, calls, settings, cookieSetters }: Known,
): Promise<Json> {
  const shape = shapes.find(({ name }) => name === f);
  if (shape === undefined || !isRequestInput(value)) throw new ClientDefect(`the target has no request ${f}`);
  const { inputs, uses = {}, timeoutMs } = value;
  const [lacking] = [...shape.inputs.keys(), ...namedBy(shape)].filter((name) => !(name in inputs || name in uses));
  if (lacking !== undefined) throw new ClientDefect(`the request ${f} needs ${lacking}, which was not recorded`);
  const earlier: { [name: string]: AcknowledgedRequest } = {};
  for (const [name, request] of Object.entries(uses)) {
    const answer = ledger.answerTo(request);
    if (answer?.name !== name) throw new DidNotHappen(`${NOT_SENT} ${requestLabel(name, request)} has no answer`);
    earlier[name] = answer;
  }
  const values: { [placeholder: string]: Json } = {};
  // Secrets are filled in where the request is sent.
  for (const placeholder of shape.placeholders.filter((one) => !isSecret(one))) {
    if (calls.isNamedBy(placeholder)) {
      values[placeholder] = await calls.valueOf(placeholder, earlier);
      continue;
    }
    const [head = '', name = ''] = placeholder.split('.');
    const found =
      head === 'settings'
        ? settings[name]
        : (placeholderValue({ inputs, earlier }, placeholder) ?? cookieValue(placeholder, earlier, jars));
    if (found === undefined) {
      const answer = `the answer to ${head} was ${excerptOf(earlier[head]?.body)}`;
      throw new DidNotHappen(
        `${UNEXPLAINED} not sent, because {{${placeholder}}} has no value (${answer}): correct it`,
      );
    }
    values[placeholder] = found;
  }
  const jar = jars.before(shape, value);
  const cookies = jars.cookiesIn(jar);
  const filled: FilledRequest = {
    values,
    ...(timeoutMs !== undefined && { timeoutMs }),
    ...(cookies.length > 0 && { cookies }),
  };
  const { cookies: received = [], ...answer } = (await client.invoke({ f, value: filled })) as ClientAnswer;
  jars.keep(value.request, jar, received);
  if (received.length > 0) cookieSetters.add(f);
  tokens.noteAnswer(f, answer);
  return { ...value, ...answer };
}

/** Checks of the field `outside` that the schema cannot express: names, placeholders, and what an environment can do. */
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { CannedAnswer } from '../../../targets/outside-definition.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { serviceNamed } from '../../placeholders/named-services.ts';
import { hasInvalidPlaceholder, placeholdersIn } from '../../placeholders/placeholders.ts';
import { answersOf, callNames, MAIL } from '../../placeholders/stand-ins.ts';
import { bodyTexts } from '../../workloads/api/shapes.ts';
import type { FieldPath, Problem } from './problems.ts';

const HOST = /^(?=.{1,253}$)(?:[a-z\d][a-z\d_-]*\.)*[a-z][a-z\d_-]*$/;
const NAME = /^[A-Za-z][\w-]{0,49}$/;
/** They follow the name of a request in a placeholder, as the name of a call does. */
const RESERVED = [MAIL, 'body', 'headers', 'cookies', 'key', 'unique', 'uuid'];

export function* outsideProblems(definition: AnyDefinition): Generator<Problem> {
  const { outside = {}, requests = {} } = definition;
  if (definition.outside !== undefined && definition.nemeses?.outside !== undefined) {
    yield { path: ['nemeses', 'outside'], text: 'stand-ins have a nemesis of this name: choose another one' };
  }
  const names = new Set<string>();
  for (const [host, standIn] of Object.entries(outside)) {
    const path = ['outside', host];
    if (host === 'localhost' || /^[\d.]+$/.test(host)) {
      yield { path, text: 'a stand-in needs a name of its own, such as smtp.test: give the system {{smtp.test.host}}' };
    }
    if (!HOST.test(host))
      yield { path, text: 'expected a host name in lower case without a port, such as api.pay.example' };
    if (serviceNamed(definition, host) || /^(?:[cn]\d+|client|harness|nemesis|secret|settings)$/.test(host)) {
      yield { path, text: `the run has another use for the name ${host}: choose another one` };
    }
    for (const [name, canned] of answersOf(standIn)) {
      const at = [...path, name];
      if (!NAME.test(name) || RESERVED.includes(name) || name in Object.prototype) {
        yield { path: at, text: 'choose another name for these calls, such as charge: { request: POST /charges }' };
      }
      if (names.has(name)) yield { path: at, text: `another host has calls named ${name}: rename one of them` };
      names.add(name);
      yield* answerProblems(at, canned);
    }
  }
  for (const [request, { inputs = {} }] of Object.entries(requests)) {
    const taken = callNames(outside).find((name) => name === request || Object.hasOwn(inputs, name));
    if (taken !== undefined)
      yield { path: ['requests', request], text: `calls under outside are also named ${taken}: rename it` };
  }
}

function* answerProblems(path: FieldPath, { request, headers = {}, answer, idempotencyKey }: CannedAnswer) {
  const params = [...request.matchAll(/\/:(\w+)/g)].map(([, name]) => `params.${name}`);
  const isKnown = (name: string): boolean =>
    params.includes(name) || /^(?:unique|uuid|body|(?:body|query|headers)\..+)$/.test(name);
  const available = ['unique', 'uuid', 'body.FIELD', 'query.NAME', 'headers.NAME', ...params].join(', ');
  for (const [place, text] of [...bodyTexts(['headers'], headers), ...bodyTexts(['answer'], answer)]) {
    const unknown = placeholdersIn(text).find((name) => !isKnown(name));
    if (unknown === undefined && !hasInvalidPlaceholder(text)) continue;
    yield { path: [...path, ...place], text: `unknown placeholder {{${unknown ?? ''}}}; available: ${available}` };
  }
  for (const header of Object.keys(headers).filter((name) => !/^[\w-]+$/.test(name))) {
    yield { path: [...path, 'headers', header], text: 'expected the name of a header, such as x-request-id' };
  }
  if (idempotencyKey !== undefined && !isKnown(idempotencyKey)) {
    yield {
      path: [...path, 'idempotencyKey'],
      text: `the path has no such part; available: ${params.join(', ') || 'none'}`,
    };
  }
}

/** A real process that uses the true name of a host would not reach its stand-in, and rules would see no call. */
export function unreachableStandIn(definition: AnyDefinition, env: string): Problem | undefined {
  const { outside = {}, ...rest } = definition;
  const hosts = Object.keys(outside);
  const { standIns } = kindOfRun({ env });
  if (standIns === 'by name' || hosts.length === 0) return undefined;
  if (standIns === 'none') {
    return { path: ['outside'], text: `environment ${env} has no stand-ins: choose --env sim, local or docker` };
  }
  const all = JSON.stringify(rest);
  const isIn = (part: string, one: string): boolean => placeholdersIn(part).some((name) => name.startsWith(`${one}.`));
  // As a proxy, one stand-in answers for all hosts of HTTP.
  const proxies = all.match(/"http_proxy":"[^"]*"/gi)?.join() ?? '';
  const hasProxy = hosts.some((one) => isIn(proxies, one));
  const host = hosts.find((one) => !isIn(all, one) && (outside[one] === MAIL || !hasProxy));
  if (host === undefined) return undefined;
  const example = outside[host] === MAIL ? `{{${host}.host}} and {{${host}.port}}` : `{{${host}.url}}`;
  const text = `with --env ${env}, the name ${host} does not lead to its stand-in: pass ${example} to the system, or choose --env sim`;
  return { path: ['outside', host], text };
}

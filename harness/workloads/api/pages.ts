/**
 * Finds the requests whose successes are in doubt. A page that loads after a redirect says nothing about the request before
 * it: many servers accept with one page and refuse with another, or with the form itself.
 */

import type { RequestAnswer } from '../../../histories/api-requests.ts';
import { isFreshStart } from '../../../histories/episodes.ts';
import type { Op } from '../../../histories/op.ts';
import { joinNames, printable } from '../../core/wording.ts';
import type { RequestShape } from './shapes.ts';

/** The path with `*` for each id or token: `/orders/*?new=1`. */
export const kindOfPage = (path: string): string =>
  path.replaceAll(/([^/?&=]*)([/=])([^/?&=]+)/g, (_all, name: string, mark: string, part: string) => {
    const isFlag = mark === '=' && /^[01]$/.test(part) && !/id$/i.test(name);
    const isId = /\d/.test(part.replaceAll(/^v\d+$|%20/g, '')) || /[A-Za-z]{20}/.test(part);
    return `${name}${mark}${isId && !isFlag ? '*' : part}`;
  });

export const pathIn = (page: string): string => page.replace(/\/?(?:\?.*)?$/, '');

export const pathOfRead = ({ definition }: RequestShape): string | undefined =>
  /^(?:GET|HEAD) (.*)/.exec(definition.request)?.[1];

const NO_REDIRECT = 'no redirect';
const SHOWN_PAGES = 4;

/** The event before the requests of runner/phases/page-probe.ts, with the value null, and the one with what it has found. */
export const PAGE_PROBE = 'page-probe';

export type PageDoubt = {
  readonly request: string;
  readonly page: string;
  /** Whether the request was watched alone, and changed nothing. Otherwise its effect could not be watched. */
  readonly wasWatched: boolean;
};

const isProbeEvent = ({ process, f }: Op): boolean => process === 'nemesis' && f === PAGE_PROBE;

/** The run without the fresh starts and the probe after its end. */
export function beforeProbe(history: readonly Op[]): readonly Op[] {
  const end = history.findIndex((op) => isProbeEvent(op) || isFreshStart(op));
  return end < 0 ? history : history.slice(0, end);
}

/** The kind of page to which each request has always led, if the target does not list it. */
export const onlyPages = (history: readonly Op[]): ReadonlyMap<string, string> =>
  new Map(
    [...pagesIn(history)].flatMap(([name, [page = NO_REDIRECT, other]]) =>
      page === NO_REDIRECT || other !== undefined ? [] : [[name, page] as const],
    ),
  );

/** Sentences about the first request whose successes may be refusals. */
export const doubtAboutPages = (history: readonly Op[]): string | undefined =>
  differentPages(history) ?? pageWithoutEffect(history);

function pageWithoutEffect(history: readonly Op[]): string | undefined {
  const doubt = history.findLast(isProbeEvent)?.value as PageDoubt | null | undefined;
  if (!doubt) return undefined;
  const { request, page, wasWatched } = doubt;
  const seen = wasWatched
    ? 'wrote nothing of its own when it was sent alone'
    : 'no database showed whether it had an effect';
  return printable(
    `The request ${request} always led to the page ${page}, and ${seen}, so that page may be a refusal. If it needs the cookie of a login, name that under after. If the page is a success, write ok: { page: '${page}' }.`,
  );
}

function pagesIn(history: readonly Op[]): ReadonlyMap<string, ReadonlySet<string>> {
  const pages = new Map<string, Set<string>>();
  for (const { type, process, f, value } of history) {
    if (type !== 'ok' || process === 'nemesis') continue;
    const { page = NO_REDIRECT } = value as RequestAnswer;
    pages.set(f, (pages.get(f) ?? new Set<string>()).add(page));
  }
  return pages;
}

function differentPages(history: readonly Op[]): string | undefined {
  const [name, kinds = []] = [...pagesIn(history)].find(([, { size }]) => size > 1) ?? [];
  if (name === undefined) return undefined;
  const sorted = [...kinds].sort();
  const shown = joinNames(sorted.length > SHOWN_PAGES ? [...sorted.slice(0, SHOWN_PAGES), 'others'] : sorted);
  return printable(
    `The request ${name} led to different pages (${shown}), and some may be refusals. List each under requests.${name}.ok or fail, as in { page: '${sorted[0]}' }.`,
  );
}

/** The state that all views share, requests to the API, and the mapping between views and URLs. */
import { createContext } from 'preact';
import { useContext, useEffect, useState } from 'preact/hooks';
import { Observable, useObservable } from '../../report/app/store.ts';
import type { Scheme } from '../../report/app/theme.ts';
import { type RunRef, runPath, runText } from '../api.ts';
import { type Client, type Live, withToken } from './client.ts';

export interface Page {
  readonly address: Address;
  readonly client: Client;
  readonly live: Live;
  readonly scheme: Observable<Scheme>;
  /** The runs that are marked for a comparison: at most two. */
  readonly marked: Observable<readonly RunRef[]>;
}

const Context = createContext<Page | undefined>(undefined);
export const PageProvider = Context.Provider;

export function usePage(): Page {
  const page = useContext(Context);
  if (page === undefined) throw new Error('usePage needs a PageProvider');
  return page;
}

/** The response to a request: still empty, the data, or the error message. */
interface Answer<T> {
  readonly data?: T;
  readonly problem?: string;
}

/**
 * Requests a path of the API, again whenever the path or the version changes. Returns the old data until the new one
 * arrives. A request that has failed is repeated when the connection is back.
 */
export function useAnswer<T>(path: string, version = 0): Answer<T> {
  const { client, live } = usePage();
  const [answer, setAnswer] = useState<Answer<T>>({});
  const isWaiting = useObservable(live.connection) !== 'open' && answer.problem !== undefined;
  useEffect(() => {
    const request = new AbortController();
    client.get<T>(path, request.signal).then(
      // Equal data keeps the old object, so that nothing is rendered again.
      (data) => setAnswer((known) => (isSame(known, { data }) ? known : { data })),
      (error: unknown) => {
        if (request.signal.aborted) return;
        setAnswer({ problem: error instanceof Error ? error.message : String(error) });
      },
    );
    return () => request.abort();
  }, [client, path, version, isWaiting]);
  return answer;
}

/** The error of an action, which is forgotten when the connection is back. */
export function useRefusal(): readonly [problem: string | undefined, set: (problem: string | undefined) => void] {
  const connection = useObservable(usePage().live.connection);
  const [problem, setProblem] = useState<string>();
  useEffect(() => {
    if (connection === 'open') setProblem(undefined);
  }, [connection]);
  return [problem, setProblem];
}

const isSame = <T>(a: Answer<T>, b: Answer<T>): boolean => JSON.stringify(a) === JSON.stringify(b);

/** What the page shows. It is completely determined by the URL, so links and the back button work. */
export type View =
  | { readonly kind: 'list'; readonly query: URLSearchParams }
  | { readonly kind: 'run'; readonly ref: RunRef }
  | { readonly kind: 'compare'; readonly a: string; readonly b: string }
  | { readonly kind: 'trends'; readonly campaign: string | undefined }
  | { readonly kind: 'start'; readonly query: URLSearchParams }
  | { readonly kind: 'nowhere' };

type Address = Observable<View>;

export function addressOfPage(): Address {
  const address = new Observable(viewAt(location));
  addEventListener('popstate', () => address.set(viewAt(location)));
  return address;
}

/** Shows another view without loading the document again. `isSamePlace` keeps the scroll position. */
export function go(address: Address, to: string, { isSamePlace = false } = {}): void {
  history.pushState(undefined, '', withToken(to));
  address.set(viewAt(location));
  if (!isSamePlace) scrollTo(0, 0);
}

/** The URL of the list with some query parameters changed. An empty value removes a parameter. */
export function withQuery(query: URLSearchParams, changes: { readonly [name: string]: string }): string {
  const next = new URLSearchParams(query);
  for (const [name, value] of Object.entries(changes)) {
    if (value === '') next.delete(name);
    else next.set(name, value);
  }
  const text = next.toString();
  return text === '' ? '/' : `/?${text}`;
}

export const runAddress = (ref: RunRef): string => `/run/${runPath(ref)}`;
export const reportAddress = (ref: RunRef): string => fileAddress(ref, 'report.html');
export const fileAddress = (ref: RunRef, file: string): string => withToken(`/runs/${runPath(ref)}/${file}`);
export const compareAddress = (a: RunRef, b: RunRef): string =>
  `/compare?${new URLSearchParams({ a: runText(a), b: runText(b) })}`;
/** The trends, with the course of this campaign. */
export const trendsAddress = (campaign: string): string => `/trends?${new URLSearchParams({ campaign })}`;

function viewAt({ pathname, search }: { readonly pathname: string; readonly search: string }): View {
  const query = new URLSearchParams(search);
  const [, _token, first = '', ...rest] = pathname.split('/').map(decoded);
  const [test = '', name = ''] = rest;
  if (first === '' && rest.length === 0) return { kind: 'list', query };
  if (first === 'run' && rest.length === 2) return { kind: 'run', ref: { test, name } };
  if (first === 'compare') return { kind: 'compare', a: query.get('a') ?? '', b: query.get('b') ?? '' };
  if (first === 'trends') return { kind: 'trends', campaign: query.get('campaign') ?? undefined };
  return first === 'start' ? { kind: 'start', query } : { kind: 'nowhere' };
}

function decoded(word: string): string {
  try {
    return decodeURIComponent(word);
  } catch {
    return word;
  }
}

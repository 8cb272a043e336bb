/**
 * The client for the server's API, and its event stream. A cookie lets it read. Starting a run needs the token, which
 * the server puts behind the # of the first address, or which the user pastes. All tabs of this origin share it.
 */
import { Observable } from '../../report/app/store.ts';
import type { ErrorBody, Job, JobRequest, ServerEvents } from '../api.ts';

/** An error message from the server, or a missing response. */
class Refused extends Error {
  override readonly name = 'Refused';
}

const TOKEN_KEY = 'harness-token';
const stored = (): string => localStorage.getItem(TOKEN_KEY) ?? '';

export class Client {
  /** Empty if the page has no token. */
  readonly token: Observable<string>;

  constructor() {
    const [, fromUrl] = /^#token=([\w-]+)$/.exec(location.hash) ?? [];
    this.token = new Observable(stored());
    this.token.subscribe(() => localStorage.setItem(TOKEN_KEY, this.token.value));
    addEventListener('storage', () => this.token.set(stored()));
    if (fromUrl === undefined) return;
    this.token.set(fromUrl);
    // Removes the token from the URL, so that it is neither in the browser history nor in a copied link.
    history.replaceState(undefined, '', location.pathname + location.search);
  }

  /** The response is not validated, because the page and the server are built together. */
  async get<T>(path: string, signal?: AbortSignal): Promise<T> {
    return (await answerOf(await reached(fetch(path, signal === undefined ? {} : { signal })))) as T;
  }

  start(request: JobRequest): Promise<Job> {
    return this.#post('/api/jobs', request) as Promise<Job>;
  }

  async cancel(id: string): Promise<void> {
    await this.#post(`/api/jobs/${encodeURIComponent(id)}/cancel`, {});
  }

  /** Whether the server accepts this token. */
  async check(token: string): Promise<boolean> {
    const response = await reached(this.#send('/api/token', {}, token));
    return response.ok;
  }

  async #post(path: string, body: object): Promise<unknown> {
    const response = await reached(this.#send(path, body, this.token.value));
    // The token belongs to an earlier server at this address.
    if (response.status === 401) this.token.set('');
    return answerOf(response);
  }

  #send(path: string, body: object, token: string): Promise<Response> {
    const headers = { 'Content-Type': 'application/json', Authorization: `Bearer ${token}` };
    return fetch(path, { method: 'POST', headers, body: JSON.stringify(body) });
  }
}

async function reached(response: Promise<Response>): Promise<Response> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof DOMException && error.name === 'AbortError') throw error;
    throw new Refused('The server does not respond: is `harness serve` still running?');
  }
}

async function answerOf(response: Response): Promise<unknown> {
  const answer: unknown = await response.json().catch(() => undefined);
  if (response.ok) return answer;
  const { error } = (answer ?? {}) as Partial<ErrorBody>;
  throw new Refused(error ?? `The server responded with status ${response.status}.`);
}

/** State that the server updates through its event stream. */
export interface Live {
  /** Increases whenever the store has changed. */
  readonly version: Observable<number>;
  /** The latest first. */
  readonly jobs: Observable<readonly Job[]>;
  /** `refused`: the server was started again, with another token. */
  readonly connection: Observable<'open' | 'lost' | 'refused'>;
}

const RECONNECT_MS = 2_000;

/** What the tab with the event stream tells all tabs. */
type News =
  | { readonly kind: 'store' }
  | { readonly kind: 'job'; readonly job: Job }
  | { readonly kind: Live['connection']['value'] };

const SHARED = 'harness-events';

/**
 * A browser opens at most six connections to a server, and an event stream holds one. So only the tab that has the lock
 * listens, and passes the events on. When it closes, another tab gets the lock.
 */
export function listen(client: Client): Live {
  const live: Live = {
    version: new Observable(0),
    jobs: new Observable<readonly Job[]>([]),
    connection: new Observable<'open' | 'lost' | 'refused'>('open'),
  };
  const readJobs = (): void => {
    client.get<readonly Job[]>('/api/jobs').then(
      (jobs) => live.jobs.set(jobs),
      () => undefined,
    );
  };
  const take = (news: News): void => {
    if (news.kind === 'job') live.jobs.set(withJob(live.jobs.value, news.job));
    else if (news.kind !== 'store') live.connection.set(news.kind);
    // Events are lost while no tab is connected, so everything is requested again.
    if (news.kind === 'store' || news.kind === 'open') live.version.set(live.version.value + 1);
    if (news.kind === 'open') readJobs();
  };
  const tabs = new BroadcastChannel(SHARED);
  tabs.addEventListener('message', ({ data }) => take(data as News));
  void navigator.locks.request(SHARED, () => {
    connect((news) => {
      take(news);
      tabs.postMessage(news);
    });
    return new Promise(() => {});
  });
  readJobs();
  return live;
}

function connect(tell: (news: News) => void): void {
  const source = new EventSource('/api/events');
  source.addEventListener('store', () => tell({ kind: 'store' }));
  source.addEventListener('job', ({ data }) => tell({ kind: 'job', job: JSON.parse(data) as ServerEvents['job'] }));
  source.addEventListener('open', () => tell({ kind: 'open' }));
  source.addEventListener('error', () => {
    // After a refusal the browser gives up, but another tab may soon bring the new cookie.
    const isRefused = source.readyState === EventSource.CLOSED;
    tell({ kind: isRefused ? 'refused' : 'lost' });
    if (isRefused) setTimeout(() => connect(tell), RECONNECT_MS);
  });
}

function withJob(jobs: readonly Job[], job: Job): readonly Job[] {
  const isKnown = jobs.some(({ id }) => id === job.id);
  return isKnown ? jobs.map((known) => (known.id === job.id ? job : known)) : [job, ...jobs];
}

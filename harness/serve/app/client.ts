/** The client for the server's API, and its event stream. */
import { Observable } from '../../report/app/store.ts';
import type { ErrorBody, Job, JobRequest, ServerEvents } from '../api.ts';

/** An error message from the server, or a missing response. */
class Refused extends Error {
  override readonly name = 'Refused';
}

/** The address of the page begins with the token, and each other address needs it there, too. */
export const withToken = (path: string): string => `/${location.pathname.split('/')[1]}${path}`;

export class Client {
  /** The response is not validated, because the page and the server are built together. */
  async get<T>(path: string, signal?: AbortSignal): Promise<T> {
    return (await answerOf(await reached(fetch(withToken(path), signal === undefined ? {} : { signal })))) as T;
  }

  start(request: JobRequest): Promise<Job> {
    return this.#post('/api/jobs', request) as Promise<Job>;
  }

  async cancel(id: string): Promise<void> {
    await this.#post(`/api/jobs/${encodeURIComponent(id)}/cancel`, {});
  }

  async #post(path: string, body: object): Promise<unknown> {
    const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
    return answerOf(await reached(fetch(withToken(path), request)));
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

/** What the tab with the event stream tells all tabs. */
type News =
  | { readonly kind: 'store' }
  | { readonly kind: 'job'; readonly job: Job }
  | { readonly kind: Live['connection']['value'] };

/** Also names the lock and the channel, so that the tabs of an earlier server on this port have their own. */
const EVENTS = withToken('/api/events');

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
  const tabs = new BroadcastChannel(EVENTS);
  tabs.addEventListener('message', ({ data }) => take(data as News));
  void navigator.locks.request(EVENTS, () => {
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
  const source = new EventSource(EVENTS);
  source.addEventListener('store', () => tell({ kind: 'store' }));
  source.addEventListener('job', ({ data }) => tell({ kind: 'job', job: JSON.parse(data) as ServerEvents['job'] }));
  source.addEventListener('open', () => tell({ kind: 'open' }));
  source.addEventListener('error', () => tell({ kind: source.readyState === EventSource.CLOSED ? 'refused' : 'lost' }));
}

function withJob(jobs: readonly Job[], job: Job): readonly Job[] {
  const isKnown = jobs.some(({ id }) => id === job.id);
  return isKnown ? jobs.map((known) => (known.id === job.id ? job : known)) : [job, ...jobs];
}

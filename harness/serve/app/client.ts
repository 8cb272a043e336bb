/**
 * The client for the server's API, and its event stream. The token comes from the part behind the # of the printed URL,
 * or from the user. It is stored for this tab only, and is sent only in a header.
 */
import { Observable } from '../../report/app/store.ts';
import type { ErrorBody, Job, JobRequest, ServerEvents } from '../api.ts';

/** An error message from the server, or a missing response. */
class Refused extends Error {
  override readonly name = 'Refused';
}

const TOKEN_KEY = 'harness-token';

export class Client {
  /** Empty if the page has no token. */
  readonly token: Observable<string>;

  constructor() {
    const [, fromUrl] = /^#token=([\w-]+)$/.exec(location.hash) ?? [];
    this.token = new Observable(fromUrl ?? sessionStorage.getItem(TOKEN_KEY) ?? '');
    this.token.subscribe(() => sessionStorage.setItem(TOKEN_KEY, this.token.value));
    if (fromUrl === undefined) return;
    sessionStorage.setItem(TOKEN_KEY, fromUrl);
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
  readonly isConnected: Observable<boolean>;
}

export function listen(client: Client): Live {
  const live: Live = {
    version: new Observable(0),
    jobs: new Observable<readonly Job[]>([]),
    isConnected: new Observable(true),
  };
  const source = new EventSource('/api/events');
  const on = <K extends keyof ServerEvents>(event: K, take: (data: ServerEvents[K]) => void): void => {
    source.addEventListener(event, ({ data }) => take(JSON.parse(data) as ServerEvents[K]));
  };
  on('store', () => live.version.set(live.version.value + 1));
  on('job', (job) => live.jobs.set(withJob(live.jobs.value, job)));
  source.addEventListener('open', () => {
    live.isConnected.set(true);
    // Events are lost while the page is disconnected, so everything is requested again.
    live.version.set(live.version.value + 1);
    client.get<readonly Job[]>('/api/jobs').then(
      (jobs) => live.jobs.set(jobs),
      () => undefined,
    );
  });
  source.addEventListener('error', () => live.isConnected.set(false));
  return live;
}

function withJob(jobs: readonly Job[], job: Job): readonly Job[] {
  const isKnown = jobs.some(({ id }) => id === job.id);
  return isKnown ? jobs.map((known) => (known.id === job.id ? job : known)) : [job, ...jobs];
}

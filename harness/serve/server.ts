/**
 * The web server of `harness serve`, which shows the runs of a store in a browser. It listens only on 127.0.0.1.
 * Each request needs the token that is printed at the start.
 */
import { randomBytes } from 'node:crypto';
import { realpathSync, statSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createAdaptorServer, type ServerType } from '@hono/node-server';
import { codeOf } from '../../histories/runs/json-file.ts';
import { HISTORY } from '../campaign/database.ts';
import { UserError } from '../core/errors.ts';
import { JobQueue, type RunStarter } from './jobs.ts';
import { type PageFiles, pageFiles } from './page-files.ts';
import { Events, routesOf } from './routes.ts';
import { StoreIndex } from './store-index.ts';

interface ServeOptions {
  readonly store: string;
  /** 0 selects any free port. */
  readonly port: number;
  /** Creates the object that starts runs in this store. */
  starter(store: string): RunStarter;
  /** The file of a user's target that can be started from the page. */
  readonly targetFile?: string | undefined;
  readonly page?: PageFiles;
}

export interface RunningServer {
  /** The absolute path, with symbolic links resolved. */
  readonly store: string;
  readonly origin: string;
  readonly port: number;
  readonly token: string;
  /** Ends the runs that were started from the page, and then the server. */
  close(): Promise<void>;
}

const HOST = '127.0.0.1';
/** These are the 24 characters by which guard.ts finds a token in a path. */
const TOKEN_BYTES = 18;
/** How often the server looks for new runs while a page is open. */
const REFRESH_INTERVAL_MS = 1_000;

export async function serve({
  store: named,
  port,
  starter,
  targetFile,
  page = pageFiles(),
}: ServeOptions): Promise<RunningServer> {
  const store = realStore(named);
  const token = randomBytes(TOKEN_BYTES).toString('base64url');
  const sendStoreEvent = (): void => events.send('store', { total: index.runs.length, read: index.readCount });
  const index = new StoreIndex(store, sendStoreEvent);
  let timer: NodeJS.Timeout | undefined;
  const haveCampaignsChanged = campaignWatch(store);
  const refresh = (): void => {
    index.refresh();
    if (haveCampaignsChanged()) sendStoreEvent();
  };
  const events = new Events(
    () => {
      timer = setInterval(refresh, REFRESH_INTERVAL_MS);
    },
    () => clearInterval(timer),
  );
  const jobs = new JobQueue(starter(store), (job) => events.send('job', job));
  const server = createAdaptorServer({
    fetch: routesOf({ store, token, index, jobs, events, page, targetFile }).fetch,
  });
  const bound = await listen(server, port);
  index.refresh();
  return {
    store,
    origin: `http://${HOST}:${bound}`,
    port: bound,
    token,
    async close() {
      await jobs.close();
      index.close();
      clearInterval(timer);
      await stopped(server);
    },
  };
}

function realStore(named: string): string {
  let path: string;
  try {
    path = realpathSync(named);
  } catch (cause) {
    const reason = codeOf(cause) === 'EACCES' ? 'permission denied' : 'no such directory';
    throw new UserError(`${named}: ${reason}; choose the directory of a store with --store, or run a test first`);
  }
  if (statSync(path).isDirectory()) return path;
  throw new UserError(`${named}: this is a file, not the directory of a store; choose a directory with --store`);
}

/**
 * Returns whether the campaign database has changed since the last call. Campaigns without a failure change no other
 * file.
 */
function campaignWatch(store: string): () => boolean {
  let known = stampOf(store);
  return () => {
    const before = known;
    known = stampOf(store);
    return known !== before;
  };
}

const stampOf = (store: string): number | undefined =>
  statSync(join(store, HISTORY), { throwIfNoEntry: false })?.mtimeMs;

function listen(server: ServerType, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', (cause) => reject(refusalOf(cause, port)));
    server.listen(port, HOST, () => resolve((server.address() as AddressInfo).port));
  });
}

function refusalOf(cause: unknown, port: number): unknown {
  const code = codeOf(cause);
  if (code === 'EADDRINUSE') {
    return new UserError(`--port ${port} is in use on ${HOST}: choose another port, or 0 for any free port`);
  }
  if (code !== 'EACCES') return cause;
  return new UserError(
    `--port ${port} needs more privileges than this user has: choose a port above 1023, or 0 for any free port`,
  );
}

/** Closes open connections too, because event streams never end on their own. */
function stopped(server: ServerType): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    if ('closeAllConnections' in server) server.closeAllConnections();
  });
}

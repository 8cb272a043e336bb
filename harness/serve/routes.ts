/**
 * The HTTP routes of the server: the page, the files of runs, and the JSON API. Each needs the token, but for the
 * script and the style of the page. Only `run-place.ts` converts names from a URL into paths on the disk.
 */
import { lstatSync, type Stats, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { ReadableStream as FileStream } from 'node:stream/web';
import { type Context, Hono, type MiddlewareHandler } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { html } from 'hono/html';
import { HTTPException } from 'hono/http-exception';
import { streamSSE } from 'hono/streaming';
import { z } from 'zod';
import { historyFile, type OpenedRun, planFile, reportFile, resultsFile } from '../../histories/index.ts';
import { UserError } from '../core/errors.ts';
import { duration, number, wordsOf } from '../core/wording.ts';
import { differenceIfReadable } from '../explain/difference.ts';
import { planDifferences } from '../explain/plan-fields.ts';
import { writeReport } from '../report/html/index.ts';
import {
  type CampaignCourse,
  type CampaignTrends,
  type Comparison,
  type Difference,
  type ErrorBody,
  EVENT_WORDS,
  type JobRequest,
  type RunDetails,
  type RunPage,
  type RunRef,
  type ServerEvents,
} from './api.ts';
import { campaignPage, withPages } from './campaigns.ts';
import {
  errorBody,
  FILE_POLICY,
  keyIn,
  pathWithoutKey,
  REPORT_POLICY,
  requireLocalHost,
  requireOwnPage,
  requireOwnScript,
  requireToken,
  securityHeaders,
  withReadingKey,
} from './guard.ts';
import type { JobQueue } from './jobs.ts';
import type { PageFiles } from './page-files.ts';
import { campaignDirectory, campaignFolders, fileOf, isPlainName, regressionOf, runDirectory } from './run-place.ts';
import { detailsOf, runPage } from './runs.ts';
import { startOptions } from './start-options.ts';
import type { StoreIndex } from './store-index.ts';
import { openStoredRun, optionalField, problemText } from './store-index.ts';

interface ServerContext {
  /** The absolute path, with symbolic links resolved. */
  readonly store: string;
  readonly token: string;
  readonly index: StoreIndex;
  readonly jobs: JobQueue;
  readonly events: Events;
  readonly page: PageFiles;
  readonly targetFile?: string | undefined;
}

/** Maximum size of a request body. */
const LARGEST_REQUEST = 64 * 1024;

/** The URLs of the page's views. All of them get the same document, whose script reads the URL. */
const VIEWS = ['/', '/run/:test/:name', '/compare', '/trends', '/start'];

/** The list of runs links to so many campaigns, and the trends to all. */
const LISTED_CAMPAIGNS = 3;

const AS_TEXT = { type: 'text/plain; charset=utf-8', policy: FILE_POLICY };

export function routesOf(served: ServerContext): Hono {
  const { store, token, index, jobs, events, page } = served;
  const app = new Hono({ getPath: pathWithoutKey });
  app.use(securityHeaders, requireLocalHost);
  app.get('/assets/:file', (context) => page.asset(context, context.req.param('file')) ?? context.notFound());
  app.use(requireToken(token), errorsAsPages);
  app.onError((error, context) => {
    if (error instanceof HTTPException) return context.json(errorBody(error.message), error.status);
    return context.json(errorBody(problemText(error, store)), error instanceof UserError ? 400 : 500);
  });
  app.notFound((context) => context.json(errorBody('there is no page at this address'), 404));

  for (const view of VIEWS) app.get(view, (context) => page.document(context));
  app.on('GET', ['/runs/*', '/campaigns/*'], withReadingKey(token));
  app.get('/runs/:test/:name/:file{.+}', (context) => runFile(context, store));
  app.get('/campaigns/:name/report.html', (context) => {
    const html = campaignPage(store, context.req.param('name'));
    return html === undefined
      ? context.notFound()
      : context.html(html, 200, { 'Content-Security-Policy': REPORT_POLICY });
  });
  app.get('/campaigns/:name/regressions/:file', (context) => {
    const directory = campaignDirectory(store, context.req.param('name'));
    const path = directory && regressionOf(directory, context.req.param('file'));
    return path === undefined ? context.notFound() : sentFile(path, AS_TEXT);
  });

  app.use('/api/*', requireOwnPage);
  app.get('/api/runs', (context) => {
    const campaigns = campaignFolders(store).slice(0, LISTED_CAMPAIGNS);
    return context.json({ ...runPage(index, new URL(context.req.url).searchParams), campaigns } satisfies RunPage);
  });
  app.get('/api/runs/:test/:name', (context) => {
    const opened = openStoredRun(store, refOf(context));
    if ('problem' in opened) return context.json(errorBody(opened.problem), 404);
    return context.json(detailsOf(opened.run, store));
  });
  app.get('/api/compare', (context) => compare(context, store));
  app.get('/api/trends', async (context) => context.json(await campaignTrends(store)));
  app.get('/api/trends/course', async (context) => {
    const course = await campaignCourse(store, context.req.query('campaign') ?? '');
    return course === undefined ? context.json(errorBody('there is no such campaign'), 404) : context.json(course);
  });
  app.get('/api/options', (context) => context.json(startOptions(served.targetFile)));
  app.get('/api/jobs', (context) => context.json(jobs.jobs));
  app.get('/api/events', (context) => events.stream(context));

  const small = bodyLimit({ maxSize: LARGEST_REQUEST });
  app.on('POST', '/api/*', requireOwnScript, small);
  app.post('/api/token', (context) => context.json({}));
  app.post('/api/jobs', async (context) => {
    return context.json(await jobs.add(jobRequestOf(await bodyOf(context))), 202);
  });
  app.post('/api/jobs/:id/cancel', (context) => {
    const job = jobs.cancel(context.req.param('id'));
    return job === undefined ? context.json(errorBody('there is no such run'), 404) : context.json(job);
  });
  return app;
}

/** A browser that has followed a link, such as to a deleted run, gets a page in place of JSON. */
const errorsAsPages: MiddlewareHandler = async (context, next) => {
  await next();
  const { status } = context.res;
  if (status < 400 || context.req.header('sec-fetch-mode') !== 'navigate') return;
  const { error } = (await context.res.json()) as ErrorBody;
  const page = await html`<!doctype html>
    <html lang="en">
      <meta name="viewport" content="width=device-width" />
      <meta name="color-scheme" content="light dark" />
      <link rel="icon" href="data:," />
      <title>This page cannot be shown: harness</title>
      <main>
        <h1>This page cannot be shown</h1>
        <p>${error}</p>
        <p><a href="/${keyIn(context.req.raw)}">All runs</a></p>
      </main>
    </html>`;
  // Otherwise the new response would inherit the headers of the old one.
  context.res = undefined;
  context.res = new Response(String(page), { status, headers: { 'Content-Type': 'text/html; charset=utf-8' } });
};

function refOf(context: Context): RunRef {
  return { test: context.req.param('test') ?? '', name: context.req.param('name') ?? '' };
}

function compare(context: Context, store: string): Response {
  const found = ['a', 'b'].map((side) => {
    const [test = '', name = '', ...more] = (context.req.query(side) ?? '').split('/');
    const opened =
      more.length > 0 ? { problem: `${side} must be the name of a run` } : openStoredRun(store, { test, name });
    return 'problem' in opened ? opened : { run: opened.run, details: detailsOf(opened.run, store) };
  });
  const problem = found.flatMap((one) => ('problem' in one ? [one.problem] : []))[0];
  if (problem !== undefined) return context.json(errorBody(problem), 404);
  const [a, b] = found.flatMap((one) => ('problem' in one ? [] : [one]));
  if (a === undefined || b === undefined) throw new Error('a comparison has two sides');
  return context.json(comparisonOf(a, b));
}

/** Sends a file of a run as text, or its report, which is written again if it is missing or older than the run. */
function runFile(context: Context, store: string): Response | Promise<Response> {
  const directory = runDirectory(store, refOf(context));
  const name = context.req.param('file') ?? '';
  if (directory === undefined) return context.json(errorBody('there is no such run in the store'), 404);
  if (name === reportFile) {
    const opened = openStoredRun(store, refOf(context));
    if ('problem' in opened) return context.json(errorBody(opened.problem), 404);
    return sentFile(currentReport(opened.run), { type: 'text/html; charset=utf-8', policy: REPORT_POLICY });
  }
  const path = fileOf(directory, name);
  return path === undefined ? context.notFound() : sentFile(path, AS_TEXT);
}

async function bodyOf(context: Context): Promise<unknown> {
  try {
    return await context.req.json();
  } catch {
    throw new UserError('expected JSON');
  }
}

const text = z.string().max(500);
const name = z.string().refine(isPlainName);

const requests = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('test'), options: z.record(text, z.union([text, z.literal(true)])) }),
  z.strictObject({ kind: z.literal('replay'), run: z.strictObject({ test: name, name }) }),
]);

function jobRequestOf(body: unknown): JobRequest {
  const { data } = requests.safeParse(body);
  if (data !== undefined) return data;
  throw new UserError(
    'expected a test with options named like the flags of harness test, or a replay of a run in this store',
  );
}

const CHUNK_BYTES = 64 * 1024;

/**
 * Streams a file as the response. The file can change while it is sent, because a run may still be writing it: the
 * response has the length that the file had at the start.
 */
function sentFile(path: string, { type, policy }: { readonly type: string; readonly policy: string }): Response {
  const stat = statSync(path);
  const headers = {
    'Content-Type': type,
    'Content-Security-Policy': policy,
    'Content-Length': String(stat.size),
  };
  if (stat.size === 0) return new Response(null, { headers });
  return new Response(FileStream.from(contentOf(path, stat)) as ReadableStream<Uint8Array>, { headers });
}

/** Opens the file only when the first chunk is read, because the body of a HEAD response is neither read nor closed. */
async function* contentOf(path: string, { size, ino }: Stats): AsyncGenerator<Uint8Array> {
  const file = await open(path);
  try {
    // An error aborts the response, so the browser never gets parts of two different files.
    if ((await file.stat()).ino !== ino) throw new Error(`${path} was replaced while it was sent`);
    for (let position = 0; position < size;) {
      const chunk = new Uint8Array(Math.min(CHUNK_BYTES, size - position));
      const { bytesRead } = await file.read(chunk, 0, chunk.length, position);
      if (bytesRead === 0) throw new Error(`${path} became shorter while it was sent`);
      position += bytesRead;
      yield chunk.subarray(0, bytesRead);
    }
  } finally {
    await file.close();
  }
}

async function campaignTrends(store: string): Promise<CampaignTrends> {
  const { campaigns, remarks } = await trendsIn(store);
  const listed = campaigns.map(({ course: _course, ...campaign }) => campaign);
  return { campaigns: withPages(store, listed), remarks };
}

/** Undefined if the store has no campaign with this id. */
async function campaignCourse(store: string, wanted: string): Promise<CampaignCourse | undefined> {
  const { campaigns } = await trendsIn(store);
  const found = campaigns.find(({ id }) => id === wanted);
  return found && { course: found.course };
}

/**
 * Reads the database again for each request, because campaigns write to it. The database package is loaded on first
 * use.
 */
async function trendsIn(store: string) {
  const { trendsOf } = await import('../campaign/trends.ts');
  return trendsOf(store);
}

/** The path of the run's report, which is written first if it is missing or older than the files of the run. */
function currentReport(run: OpenedRun): string {
  const path = join(run.path, reportFile);
  const madeMs = changedMs(path);
  const isCurrent = [planFile, historyFile, resultsFile].every((file) => changedMs(join(run.path, file)) <= madeMs);
  return madeMs > 0 && isCurrent ? path : writeReport(run, path);
}

const changedMs = (path: string): number => lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

interface Compared {
  readonly run: OpenedRun;
  readonly details: RunDetails;
}

/**
 * Compares two runs line by line, in the order of the first run. Equal fields of the plans are left out; verdicts,
 * counts and latencies are all shown.
 */
function comparisonOf(a: Compared, b: Compared): Comparison {
  const both = [a.details, b.details] as const;
  return {
    a: a.details,
    b: b.details,
    ...optionalField('sameHistory', sameHistory(a.run, b.run)),
    plan: planDifferences(a.run.plan, b.run.plan),
    ...optionalField('difference', differenceIfReadable(a.run, b.run)),
    checkers: sideBySide(both, ({ checkers }) => checkers.map(({ checker, verdict }) => [checker, verdict])),
    counts: sideBySide(both, numbersOf),
    latency: sideBySide(both, ({ latencyMs }) =>
      latencyMs.flatMap(({ f, p50, p95, p99, max }) => [
        [`${f}, median`, duration(p50)],
        [`${f}, p95`, duration(p95)],
        [`${f}, p99`, duration(p99)],
        [`${f}, longest`, duration(max)],
      ]),
    ),
  };
}

type Named = readonly (readonly [what: string, value: string])[];

function sideBySide([a, b]: readonly [RunDetails, RunDetails], of: (run: RunDetails) => Named): readonly Difference[] {
  const [left, right] = [new Map(of(a)), new Map(of(b))];
  const all = new Set([...left.keys(), ...right.keys()]);
  return [...all].map((what) => ({
    what,
    ...optionalField('a', left.get(what)),
    ...optionalField('b', right.get(what)),
  }));
}

function numbersOf({ row, ops, faults, counts, virtualMs, wallMs }: RunDetails): Named {
  return [
    ...some('operations', row.operations, number),
    ...ops.flatMap(({ f, counts }) =>
      Object.entries(counts).map(([type, n]) => [`${f}, ${EVENT_WORDS[type] ?? type}`, number(n)] as const),
    ),
    ...faults.map(({ nemesis, decisions, bites }) => [nemesis, `${decisions}, ${bites}`] as const),
    ...Object.entries(counts).map(([name, n]) => [wordsOf(name), number(n)] as const),
    ...some('duration of the run', virtualMs, duration),
    ...some('real time', wallMs, duration),
  ];
}

const some = (what: string, value: number | undefined, format: (value: number) => string): Named =>
  value === undefined ? [] : [[what, format(value)]];

function sameHistory(a: OpenedRun, b: OpenedRun): boolean | undefined {
  try {
    return a.historyText() === b.historyText();
  } catch {
    return undefined;
  }
}

type Listener = <K extends keyof ServerEvents>(event: K, data: ServerEvents[K]) => void;

/** Pushes events to all open pages as server-sent events. */
export class Events {
  readonly #listeners = new Set<Listener>();
  readonly #onFirst: () => void;
  readonly #onLast: () => void;

  /** `onFirst` is called when the first page connects, and `onLast` when the last one disconnects. */
  constructor(onFirst: () => void, onLast: () => void) {
    this.#onFirst = onFirst;
    this.#onLast = onLast;
  }

  send: Listener = (event, data) => {
    for (const listener of this.#listeners) listener(event, data);
  };

  /** The event stream for one page. It ends when the page disconnects. */
  stream(context: Context): Response {
    // The body of a HEAD response is never read, so the stream would never end.
    if (context.req.method === 'HEAD') return context.body(null, 200, { 'Content-Type': 'text/event-stream' });
    return streamSSE(context, async (stream) => {
      await new Promise<void>((resolve) => {
        const listener: Listener = (event, data) => {
          stream.writeSSE({ event, data: JSON.stringify(data) }).catch(() => resolve());
        };
        if (this.#listeners.size === 0) this.#onFirst();
        this.#listeners.add(listener);
        stream.onAbort(() => {
          this.#listeners.delete(listener);
          if (this.#listeners.size === 0) this.#onLast();
          resolve();
        });
      });
    });
  }
}

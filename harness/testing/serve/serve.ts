/** Test helpers: a temporary store, the routes of a server without a socket, and fake runs without a process. */

import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Hono } from 'hono';
import { afterAll } from 'vitest';
import { runAndReport } from '../../actions/test.ts';
import type { StoredCampaign } from '../../campaign/database.ts';
import { type Json, UserError } from '../../index.ts';
import { DEFAULTS, type PlanOptions } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import type { JobProgress, JobRequest, RunRef, ServerEvents } from '../../serve/api.ts';
import type { RunEnd } from '../../serve/jobs.ts';
import { JobQueue, type PreparedRun, type RunStarter } from '../../serve/jobs.ts';
import type { PageFiles } from '../../serve/page-files.ts';
import { Events, routesOf } from '../../serve/routes.ts';
import { StoreIndex } from '../../serve/store-index.ts';

export const TOKEN = 'the-token-of-these-tests';
export const ORIGIN = 'http://127.0.0.1:7357';

/** A temporary store that is deleted after the tests of a file. `outside` is for files that must not be served. */
export class TestStore {
  readonly outside = realpathSync(mkdtempSync(join(tmpdir(), 'harness-serve-')));
  readonly path = join(this.outside, 'store');

  constructor() {
    mkdirSync(this.path);
    afterAll(() => rmSync(this.outside, { recursive: true, force: true }));
  }

  /** Runs a test in the simulation and stores it. */
  async run(options: Partial<PlanOptions>): Promise<RunRef> {
    const plan = planOf({ ...DEFAULTS, timeLimitSeconds: 2, seed: 1, ...options });
    const { run } = await runAndReport(plan, { store: this.path });
    return refOf(run ?? '');
  }

  /** Creates a directory with these files, which need not be a valid run. */
  make(ref: RunRef, files: { readonly [name: string]: string | Json }): string {
    const directory = join(this.path, ref.test, ref.name);
    mkdirSync(directory, { recursive: true });
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(join(directory, name), typeof content === 'string' ? content : JSON.stringify(content));
    }
    return directory;
  }

  copy(from: RunRef, to: RunRef): string {
    const directory = join(this.path, to.test, to.name);
    cpSync(join(this.path, from.test, from.name), directory, { recursive: true });
    return directory;
  }
}

function refOf(path: string): RunRef {
  const [name = '', test = ''] = path.split('/').reverse();
  return { test, name };
}

/** A run that ends when the test calls `end`. */
class FakeRun implements PreparedRun {
  readonly command: string;
  readonly signals: string[] = [];
  isStarted = false;
  report: (progress: JobProgress) => void = () => {};
  #end: (end: RunEnd) => void = () => {};

  constructor(command: string) {
    this.command = command;
  }

  start(onProgress: (progress: JobProgress) => void) {
    this.isStarted = true;
    this.report = onProgress;
    const ended = new Promise<RunEnd>((resolve) => {
      this.#end = resolve;
    });
    return {
      ended,
      interrupt: () => void this.signals.push('interrupt'),
      kill: () => {
        this.signals.push('kill');
        this.end({ code: undefined, output: undefined, errors: '' });
      },
    };
  }

  end(end: RunEnd): void {
    this.#end(end);
  }
}

export class FakeStarter implements RunStarter {
  readonly runs: FakeRun[] = [];

  async prepare(request: JobRequest): Promise<FakeRun> {
    if (request.kind === 'test' && request.options.nodes === 'many') {
      throw new UserError('--nodes must be a number, got many');
    }
    const run = new FakeRun(`harness ${request.kind} ${this.runs.length + 1}`);
    this.runs.push(run);
    return run;
  }
}

/** A stored campaign in which raft ran at 50 times real time, multiplied by `speed`. */
export function storedNight(night: number, speed = 1): StoredCampaign {
  const failure = { checker: 'linearizable', shape: 'stale read', because: 'A stale read.' };
  return {
    id: `night-${night}/1of1`,
    name: `night-${night}`,
    endedAtMs: Date.UTC(2026, 9, night, 2),
    plan: 'p',
    machine: 'm',
    jobs: 2,
    runs: 100,
    failures: night,
    crashes: 0,
    faults: 300,
    virtualMs: 500_000,
    elapsedMs: 10_000,
    reached: 15,
    situations: 19,
    pairs: 40,
    causes: 1,
    targets: [{ target: 'raft', runs: 100, virtualMs: 500_000 * speed, wallMs: 10_000 }],
    failing: [{ row: { target: 'raft', ...failure, times: 2, run: null }, failure, plan: undefined }],
    samples: [
      { atMs: 5_000, runs: 60, failures: 0, reached: 12 },
      { atMs: 10_000, runs: 100, failures: night, reached: 15 },
    ],
  };
}

const emptyPage: PageFiles = {
  document: (context) => context.html('<!doctype html><title>page</title>'),
  asset: (context, name) => (name === 'app.mjs' ? context.text('script') : undefined),
};

export interface TestServer {
  readonly app: Hono;
  readonly index: StoreIndex;
  readonly starter: FakeStarter;
  /** The events that were sent to pages. */
  readonly sent: (readonly [event: string, data: ServerEvents[keyof ServerEvents]])[];
}

/** A server without a socket. */
export function serverOf(store: string): TestServer {
  const events = new Events(
    () => {},
    () => {},
  );
  const sent: [string, ServerEvents[keyof ServerEvents]][] = [];
  const index = new StoreIndex(store, () => sent.push(['store', { total: index.runs.length, read: index.readCount }]));
  const starter = new FakeStarter();
  const jobs = new JobQueue(starter, (job) => sent.push(['job', job]));
  return { app: routesOf({ store, token: TOKEN, index, jobs, events, page: emptyPage }), index, starter, sent };
}

/** The headers of a request from the server's own page. */
export const fromPage = { Host: '127.0.0.1:7357', 'Sec-Fetch-Site': 'same-origin', Authorization: `Bearer ${TOKEN}` };

export function posted(body: unknown, headers: { readonly [name: string]: string } = {}): RequestInit {
  return {
    method: 'POST',
    headers: {
      ...fromPage,
      Origin: ORIGIN,
      'Content-Type': 'application/json',
      ...headers,
    },
    body: typeof body === 'string' ? body : JSON.stringify(body),
  };
}

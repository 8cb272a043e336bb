/**
 * Follows the incoming requests of a service through promises, timers and callbacks, together with the lines of the
 * user's code that began each of them. It only observes: it schedules nothing, and leaves AsyncLocalStorage alone.
 */
import { createHook, executionAsyncResource, type HookCallbacks } from 'node:async_hooks';
import diagnostics from 'node:diagnostics_channel';
import { findSourceMap } from 'node:module';
import { dirname, isAbsolute } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promiseHooks } from 'node:v8';
import type { Frame, Origin, ProcessRecord } from '../../../service-records.ts';
import type { Kernel } from './kernel.ts';
import { isTypeScript } from './typescript-modules.ts';

export interface IncomingRequest {
  readonly id: number;
  isAnswered: boolean;
  /** Where its code last began something asynchronous. */
  lastFrames: readonly Frame[];
  lastRanNs: number;
}

export interface Context {
  readonly request: IncomingRequest | undefined;
  readonly frames: readonly Frame[];
  readonly wait?: number;
  /** The stack of the last call that a package has made, if it is no driver, ORM or framework. */
  readonly packageSites?: readonly NodeJS.CallSite[] | undefined;
}

export const UNKNOWN: Context = { request: undefined, frames: [] };

export const originOf = ({ request, frames }: Context): Origin => ({ request: request?.id, frames });

/** These outlive the request that has created them, and serve others. */
const SHARED_RESOURCE = /^(?:(?:TCP|TLS|UDP|PIPE)\w*WRAP|HTTP2\w+|HTTPINCOMINGMESSAGE|JSSTREAM|MESSAGEPORT)$/;
/** Their promises wait for a connection or an answer. A request that settles one does no work for its owner. */
const DRIVER =
  /\/node_modules\/(?:pg|pg-pool|postgres|tarn|generic-pool|ioredis|iovalkey|@redis\/client|@valkey\/client)\//;
/** They build statements, so their lines are the same for all that an application does. */
const ORM =
  /\/node_modules\/(?:knex|typeorm|kysely|drizzle-orm|sequelize|objection|bookshelf|slonik|pg-promise|redis|bluebird|tslib|@(?:prisma|mikro-orm|sequelize|opentelemetry)\/[^/]+|(?:@[^/]+\/)?(?:kysely|drizzle|prisma)-adapter)\//;
/** They only pass a request on to the code that handles it. */
const FRAMEWORK =
  /\/node_modules\/(?:express|router|connect|koa|koa-compose|@koa\/router|fastify|hono|h3|@hapi\/hapi|@nestjs\/(?:core|common|graphql|apollo|platform-\w+)|rxjs|graphql|graphql-yoga|@apollo\/server|@graphql-tools\/[^/]+|@trpc\/server|dataloader)\//;
const MAX_PACKAGE_FRAMES = 8;
/** Frameworks put dozens of their own frames between those of the user. */
const STACK_LIMIT = 100;

type Owner = 'user' | 'package' | 'other';

export class RequestContexts {
  /** Removes the hooks of all recorders. What they replace in the objects of Node.js is left to the snapshot. */
  readonly hooks = new DisposableStack();
  readonly #kernel: Kernel;
  readonly #programFolder: string;
  readonly #contexts = new WeakMap<object, Context>();
  readonly #ofDrivers = new WeakSet<object>();
  readonly #handovers = new Set<string>();
  /** By file. The innermost frame of each stack is in the bundle of the harness. */
  readonly #owners = new Map<string, Owner>([[callSites()[0]?.getFileName() ?? '', 'other']]);
  #lastCall: { readonly key: string; readonly frames: readonly Frame[] } = { key: '', frames: [] };
  #requests = 0;
  #waits = 0;

  constructor(kernel: Kernel, program: string, stacksAfterNs: number) {
    this.#kernel = kernel;
    const stacksFromNs = this.#nowNs + stacksAfterNs;
    this.#programFolder = `${dirname(program)}/`;
    this.watchResources({
      init: (_id, type, _trigger, resource) => {
        if (this.#nowNs < stacksFromNs || SHARED_RESOURCE.test(type)) return;
        const sites = callSites();
        this.#contexts.set(resource, this.#suspended(type, sites));
        if (DRIVER.test(callerOf(sites))) this.#ofDrivers.add(resource);
      },
      before: () => this.#resumed(),
    });
    this.watchPromises({
      settled: (promise) => {
        if (!this.#ofDrivers.has(promise)) this.serve(this.#contexts.get(promise)?.request);
      },
    });
  }

  watchResources(callbacks: HookCallbacks): void {
    this.hooks.adopt(createHook(callbacks).enable(), (hook) => hook.disable());
  }

  watchPromises(callbacks: Parameters<typeof promiseHooks.createHook>[0]): void {
    this.hooks.adopt(promiseHooks.createHook(callbacks), (stop) => stop());
  }

  subscribe(channel: string, listener: (message: unknown) => void): void {
    diagnostics.subscribe(channel, listener);
    this.hooks.defer(() => diagnostics.unsubscribe(channel, listener));
  }

  record(record: ProcessRecord): void {
    this.#kernel.emit('record', record);
  }

  newRequest(socket: number): Context & { readonly request: IncomingRequest } {
    const request = { id: ++this.#requests, isAnswered: false, lastFrames: [], lastRanNs: this.#nowNs };
    this.record({ kind: 'request', socket, request: request.id });
    return { request, frames: [] };
  }

  /** The present request, with the lines that run now. Inside a package, these are the lines that have called it. */
  here(sites = callSites()): Context {
    return this.#withPackage(this.#ofUser(sites), sites);
  }

  /** The inherited context itself, unless the user's code is on the stack. */
  #ofUser(sites: readonly NodeJS.CallSite[]): Context {
    const inherited = this.#current;
    const frames = this.#userFrames(sites);
    if (frames === undefined) return inherited;
    // One call such as `new Worker(…)` makes many promises. They share one list, by which the call is recognized.
    const key = `${this.#nowNs} ${JSON.stringify(frames)}`;
    if (key !== this.#lastCall.key) this.#lastCall = { key, frames };
    return { request: inherited.request, frames: this.#lastCall.frames };
  }

  #withPackage(context: Context, all: readonly NodeJS.CallSite[]): Context {
    const sites = ownPart(all).filter((site) => this.#ownerOf(site.getFileName() ?? '') !== 'other');
    const [first] = sites;
    if (first === undefined || first.isAsync()) return context;
    const end = sites.findIndex((site) => this.#isUsers(site.getFileName() ?? ''));
    return end === 0 ? context : { ...context, packageSites: end < 0 ? sites : sites.slice(0, end) };
  }

  /** The context in which a promise was made. */
  of(promise: object): Context {
    return this.#contexts.get(promise) ?? UNKNOWN;
  }

  /** Whether the user's code has called Node.js itself, without a package in between. */
  isDirect(): boolean {
    return this.#isUsers(callerOf(callSites()));
  }

  /** The same, but only if the user's code is on the stack, and runs for a request. */
  caller(): Context | undefined {
    const inherited = this.#current;
    const context = inherited.request === undefined ? inherited : this.#ofUser(callSites());
    return context === inherited ? undefined : context;
  }

  /** Until the next call for the same resource: the parser of a connection keeps it for the body of a request. */
  enter(context: Context): void {
    this.#contexts.set(executionAsyncResource(), context);
  }

  run<T>(context: Context, work: () => T): T {
    const resource = executionAsyncResource();
    const before = this.#contexts.get(resource) ?? UNKNOWN;
    this.#contexts.set(resource, context);
    if (context.request !== undefined) context.request.lastRanNs = this.#nowNs;
    try {
      return work();
    } finally {
      this.#contexts.set(resource, before);
    }
  }

  /** Runs a callback of another request. The lines that are on the stack now are not its callers. */
  continueWith<T>(context: Context, work: () => T): T {
    return this.run(context, work);
  }

  /** The present code does something for this request. */
  serve(other: IncomingRequest | undefined): void {
    const { request } = this.#current;
    if (request === undefined || other === undefined || request === other) return;
    const key = `${request.id} ${other.id}`;
    if (!this.#handovers.has(key)) this.record({ kind: 'handover', request: request.id, to: other.id });
    this.#handovers.add(key);
  }

  get #nowNs(): number {
    return this.#kernel.now.monotonicNs;
  }

  get #current(): Context {
    const resource = executionAsyncResource();
    // An interval works for all requests, even if one of them has started it.
    if (Reflect.get(resource, '_repeat')) return UNKNOWN;
    return this.#contexts.get(resource) ?? UNKNOWN;
  }

  #suspended(resource: string, sites: readonly NodeJS.CallSite[]): Context {
    const context = this.#ofUser(sites);
    const { request, frames } = context;
    if (request === undefined || context === this.#current) return this.#withPackage(context, sites);
    request.lastFrames = frames;
    const wait = ++this.#waits;
    this.record({ kind: 'suspended', wait, resource, ...originOf(context) });
    return this.#withPackage({ request, frames, wait }, sites);
  }

  #resumed(): void {
    const { request, wait } = this.#current;
    if (request === undefined || request.lastRanNs === this.#nowNs) return;
    request.lastRanNs = this.#nowNs;
    if (wait !== undefined) this.record({ kind: 'resumed', wait });
  }

  /**
   * Undefined unless the user's code is on the real stack. The functions that only await the present one are callers,
   * but their lines need not contain the call: `const sent = send()` may be awaited much later.
   */
  #userFrames(all: readonly NodeJS.CallSite[]): readonly Frame[] | undefined {
    const sites = ownPart(all);
    const own = sites.filter((site) => this.#isUsers(site.getFileName() ?? ''));
    if (own[0] === undefined || own[0].isAsync()) return undefined;
    // The line with `new Promise` only wraps the call in its executor.
    const isWrapper = (site: NodeJS.CallSite): boolean =>
      sites[sites.indexOf(site) - 1]?.getFunctionName() === 'Promise';
    return own.filter((site, at) => at === 0 || !isWrapper(site)).flatMap(frameOf);
  }

  #isUsers(name: string): boolean {
    return this.#ownerOf(name) === 'user';
  }

  #ownerOf(name: string): Owner {
    const owner = this.#owners.get(name) ?? ownerOf(name, this.#programFolder);
    this.#owners.set(name, owner);
    return owner;
  }
}

/** The program itself may be inside of a package, as the examples of the harness are. */
function ownerOf(name: string, programFolder: string): Owner {
  if (!name.startsWith('file:') && !isAbsolute(name)) return 'other';
  const path = pathOf(name).replace(programFolder, '/');
  if (!path.includes('/node_modules/')) return 'user';
  return [DRIVER, ORM, FRAMEWORK].some((names) => names.test(path)) ? 'other' : 'package';
}

/** Without the callers of `continueWith`, which belong to another request. */
function ownPart(all: readonly NodeJS.CallSite[]): readonly NodeJS.CallSite[] {
  const ownFile = all[0]?.getFileName();
  const end = all.findIndex((site) => site.getFileName() === ownFile && site.getFunctionName() === 'continueWith');
  return end < 0 ? all : all.slice(0, end);
}

/** The lines are those of the installed files, because packages seldom contain the sources that their maps name. */
export function packageFramesOf({ packageSites = [] }: Context): readonly Frame[] {
  return packageSites
    .filter((site, at) => packageSites.findIndex((one) => one.getFileName() === site.getFileName()) === at)
    .slice(0, MAX_PACKAGE_FRAMES)
    .flatMap(frameOf)
    .map((frame) => ({ ...frame, isMapped: true, isOfPackage: true }));
}

const pathOf = (name: string): string => (name.startsWith('file:') ? fileURLToPath(name) : name);

/** The innermost file on the stack that is neither of Node.js nor of the harness. */
function callerOf(sites: readonly NodeJS.CallSite[]): string {
  const own = sites[0]?.getFileName();
  const site = sites.find((one) => one.getFileName() !== own && !/^node:|^$/.test(one.getFileName() ?? ''));
  return site?.getFileName() ?? '';
}

function callSites(): readonly NodeJS.CallSite[] {
  const { stackTraceLimit, prepareStackTrace } = Error;
  const holder: { stack?: readonly NodeJS.CallSite[] } = {};
  Error.stackTraceLimit = STACK_LIMIT;
  Error.prepareStackTrace = (_error, sites) => sites;
  Error.captureStackTrace(holder);
  const { stack = [] } = holder;
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  return stack;
}

function frameOf(site: NodeJS.CallSite): readonly Frame[] {
  const [name, line, column] = [site.getFileName() ?? '', site.getLineNumber(), site.getColumnNumber()];
  if (line === null || column === null) return [];
  const file = pathOf(name);
  // JavaScript is mapped later, from its files.
  if (!isTypeScript(file)) return [{ file, line, column, isMapped: false }];
  const map = findSourceMap(name);
  // Type stripping keeps each position, and makes no map.
  if (map === undefined) return [{ file, line, column, isMapped: true }];
  const entry = map.findEntry(line - 1, column - 1);
  if (!('originalLine' in entry)) return [];
  return [{ file, line: entry.originalLine + 1, column: entry.originalColumn + 1, isMapped: true }];
}

/**
 * Removes the containers, networks and volumes of runs from the engine, and starts the watchdog that does this for
 * killed runs. Containers are removed first, because they use the networks and volumes.
 */

import { spawn } from 'node:child_process';
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { UserError } from '../../core/errors.ts';
import { compiledFile } from '../real/closure.ts';
import type { Leftover } from '../real/leftovers.ts';
import { type Engine, type EngineRun, findEngine, isAbandoned, type Labels, labelFilter, runOf } from './engine.ts';

interface EngineResource {
  readonly run: string;
  readonly kind: 'container' | 'network' | 'volume';
  readonly name: string;
  readonly labels: Labels;
  remove(): Promise<unknown>;
}

const MAX_ATTEMPTS = 20;
const RETRY_DELAY_MS = 100;
/** Far more than a busy engine needs to remove a large volume. */
const ANSWER_WITHIN_MS = 120_000;

export class SilentEngine extends UserError {
  constructor() {
    super(`the container engine did not answer for ${ANSWER_WITHIN_MS / 1000} s: restart it, and run harness clean`);
  }
}

/** Aborts a request that gets no answer, because its open connection would keep this process alive. */
async function ask<T>(request: (options: { abortSignal: AbortSignal }) => Promise<T>): Promise<T> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), ANSWER_WITHIN_MS);
  try {
    return await request({ abortSignal: late.signal });
  } catch (error) {
    throw late.signal.aborted ? new SilentEngine() : error;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Removes everything of one run. Tries again, because a resource may just be created or removed. Rejects if the engine
 * keeps refusing.
 */
export async function removeRun(docker: Docker, run: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const resources = await findResources(docker, run);
    if (resources.length === 0) return;
    const refusals = await removeAll(resources);
    if (attempt === MAX_ATTEMPTS)
      throw (
        refusals[0] ??
        new Error(`${resources[0]?.name} of run ${run} still exists after ${MAX_ATTEMPTS} attempts to remove it`)
      );
    if (refusals.length > 0) await sleep(RETRY_DELAY_MS);
  }
}

/** Removes everything of runs whose owner is gone. Returns the removed resources. */
export async function removeAbandoned(docker: Docker): Promise<readonly EngineResource[]> {
  const resources = (await findResources(docker)).filter(({ labels }) => isAbandoned(labels));
  for (const run of new Set(resources.map((resource) => resource.run))) await removeRun(docker, run);
  return resources;
}

/** One at a time: Docker 20.10 can deadlock if two containers leave a network at once (moby/moby#42545). */
async function removeAll(resources: readonly EngineResource[]): Promise<readonly unknown[]> {
  const refusals: unknown[] = [];
  for (const resource of resources) {
    try {
      await resource.remove();
    } catch (error) {
      if (error instanceof SilentEngine) throw error;
      if (!isGone(error)) refusals.push(error);
    }
  }
  return refusals;
}

/** The containers, networks and volumes of one run or of all runs, in this order. */
export async function findResources(docker: Docker, run?: string): Promise<readonly EngineResource[]> {
  const filters = { label: [labelFilter(run)] };
  const [containers, networks, { Volumes: volumes }] = await Promise.all([
    ask((options) => docker.listContainers({ ...options, all: true, filters })),
    ask((options) => docker.listNetworks({ ...options, filters })),
    ask((options) => docker.listVolumes({ ...options, filters })),
  ]);
  return [
    ...containers.map(({ Id, Names: [name = Id], Labels: labels }): EngineResource => {
      const remove = () => ask((options) => docker.getContainer(Id).remove({ ...options, force: true, v: true }));
      return { run: runOf(labels) ?? '', kind: 'container', name: name.replace(/^\//, ''), labels, remove };
    }),
    ...networks.map(({ Id, Name: name, Labels: labels = {} }): EngineResource => {
      const remove = () => ask((options) => docker.getNetwork(Id).remove(options));
      return { run: runOf(labels) ?? '', kind: 'network', name, labels, remove };
    }),
    ...(volumes ?? []).map(({ Name: name, Labels: labels }): EngineResource => {
      const remove = () => ask((options) => docker.getVolume(name).remove(options));
      return { run: runOf(labels) ?? '', kind: 'volume', name, labels, remove };
    }),
  ];
}

const isGone = (error: unknown): boolean => (error as { readonly statusCode?: number }).statusCode === 404;

/** Starts the watchdog of a run. Returns a function that ends it when everything has been removed. */
export function startWatchdog({ address }: Pick<Engine, 'address'>, { name }: EngineRun): () => void {
  const watchdog = spawn(process.execPath, [compiledFile('harness/environments/docker/watchdog.js'), address, name], {
    // Its own process group, so that a signal to the group of the runner does not reach it.
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  // The watchdog and its pipe must not keep this process alive.
  watchdog.unref();
  if (watchdog.stdin instanceof Socket) watchdog.stdin.unref();
  // If it cannot be started, `harness clean` can still clean up.
  watchdog.on('error', () => undefined);
  return () => watchdog.kill('SIGKILL');
}

/** Removes what killed runs left in the engine. Returns an empty list if no engine is running. */
export async function removeEngineLeftovers(): Promise<readonly Leftover[]> {
  const found = await findEngine();
  if (!found.ok) return [];
  const removed = await removeAbandoned(found.engine.docker);
  return removed.map(({ run, kind, name }) => ({ run, kind, what: name }));
}

/** What one simulated node runs, from the time when it has no data until its data is deleted. It starts nothing. */
import { posix } from 'node:path';
import type { NodeId } from '../../../../targets/runtime.ts';
import type { NodeStart, Service, ServiceContext, ServiceProcess } from '../../../../targets/target.ts';
import { processesAt } from '../../launch/founding.ts';

export class Installation {
  /** That of its next start. */
  version: 'given' | 'other' = 'given';
  /** The paths of the files that the target has given it. */
  readonly givenFiles = new Set<string>();
  /** Whether its last start still runs `local.prepare`, and whether it had `founding`. No later start repeats them. */
  isPreparing = false;
  isFounding = false;
  readonly #service: Service;
  #context: ServiceContext;
  #joining: NodeStart | undefined;
  #isPrepared = false;
  /** Processes that have run before. They may have changed their files. */
  readonly #started = new Set<string>();

  constructor(service: Service, context: ServiceContext) {
    this.#service = service;
    this.#context = context;
  }

  /** From now on it runs as a node that has joined these members. */
  join(members: readonly NodeId[]): void {
    this.#joining = this.#service.joining ?? this.#service;
    this.#context = { ...this.#context, members };
    this.#started.clear();
  }

  /** Call this once for each start. */
  nextStart(): { readonly preparation: ServiceProcess | undefined; readonly processes: readonly ServiceProcess[] } {
    const [start, context, isNew] = [this.#joining ?? this.#service, this.#context, !this.#isPrepared];
    const upgraded = this.version === 'other' ? this.#service.upgraded?.(context) : undefined;
    const installed = upgraded?.map((process) => ({ ...process, files: [] })) ?? start.processes(context);
    this.#isPrepared = true;
    const processes = processesAt(isNew && this.#joining === undefined ? 'first' : 'later', installed);
    const preparation = isNew ? start.prepare?.(context) : undefined;
    this.isPreparing = preparation !== undefined;
    this.isFounding = processes.some(({ founding }) => founding !== undefined);
    return { processes, preparation };
  }

  /** The files to write before this start of the process. */
  takeFiles({ name, files }: ServiceProcess): ServiceProcess['files'] {
    if (this.#started.has(name)) return [];
    this.#started.add(name);
    for (const { path } of files) this.givenFiles.add(posix.normalize(path));
    return files;
  }
}

/** Takes the snapshot of a run. It only reads, and needs no event of its own, so the run stays the same. */
import type { NodeId } from '../../../targets/runtime.ts';
import { type DiskEntry, type DiskFiles, HOME, type NodeSnapshot, type SnapshotRequest } from '../snapshot.ts';
import type { Host } from './host.ts';
import type { NodeHost } from './node.ts';
import type { Scheduler } from './scheduler.ts';
import { SparseBuffer } from './sparse-buffer.ts';

interface Cluster {
  readonly scheduler: Scheduler;
  readonly hosts: ReadonlyMap<NodeId, NodeHost>;
  filesOf(host: Host): DiskFiles;
}

export class Snapshots {
  readonly #request: SnapshotRequest;
  readonly #cluster: Cluster;
  /** The files that nodes have found at a restart just before the snapshot. */
  readonly #found = new Map<Host, DiskFiles>();
  #isTaken = false;

  constructor(request: SnapshotRequest, cluster: Cluster) {
    this.#request = request;
    this.#cluster = cluster;
    request.onRun();
  }

  beforeRestart(host: Host): void {
    const { fromNs, wantsFiles } = this.#request;
    if (wantsFiles && !this.#isTaken && this.#cluster.scheduler.now >= fromNs)
      this.#found.set(host, this.#cluster.filesOf(host));
  }

  betweenEvents(): void {
    if (!this.#isTaken && this.#cluster.scheduler.nextNs > this.#request.atNs) this.#take(this.#request.atNs);
  }

  beforeStop(): void {
    if (!this.#isTaken) this.#take(this.#cluster.scheduler.now);
  }

  #take(timeNs: number): void {
    this.#isTaken = true;
    const hosts = [...this.#cluster.hosts.values()].filter(({ id }) => this.#request.nodes.includes(id));
    const nodes = hosts.flatMap((host) => [
      this.#snapshotOf(host, host.id),
      ...(host.copy ? [this.#snapshotOf(host.copy, `${host.id}.twin`)] : []),
    ]);
    this.#request.onTaken({ timeNs, nodes });
  }

  #snapshotOf(host: NodeHost, node: string): NodeSnapshot {
    const found = host.up ? this.#found.get(host) : undefined;
    if (found !== undefined) return { node, state: 'down', files: found, processes: [] };
    return {
      node,
      state: !host.up ? 'down' : host.paused ? 'paused' : 'running',
      files: this.#request.wantsFiles ? this.#cluster.filesOf(host) : new Map(),
      processes: host.incarnation?.node?.stacks?.() ?? [],
    };
  }
}

export const USUAL_DIRECTORY: DiskEntry = { type: 'directory', mode: 0o755 };

/**
 * The names of a protocol's files are any texts. One such as `wal/1` gets its folder. One that is no plain path, such as
 * `../x`, or `a/b` beside the file `a`, is escaped as in a URL.
 */
export function filesOfProtocol(contents: ReadonlyMap<string, Uint8Array>): DiskFiles {
  const files = new Map<string, DiskEntry>([[HOME, USUAL_DIRECTORY]]);
  const foldersOf = (name: string): string[] => [...name.matchAll(/\//g)].map(({ index }) => name.slice(0, index));
  const isPlain = (name: string): boolean =>
    name.split('/').every((part) => !/^\.{0,2}$|\0/.test(part)) && !foldersOf(name).some((one) => contents.has(one));
  for (const [name, bytes] of [...contents].sort(([one], [other]) => Number(isPlain(other)) - Number(isPlain(one)))) {
    let path = isPlain(name) ? name : encodeURIComponent(name.toWellFormed()).replace(/^\.?\.?$/, '%$&');
    while (files.has(`${HOME}/${path}`)) path += '~';
    for (const folder of foldersOf(path)) files.set(`${HOME}/${folder}`, USUAL_DIRECTORY);
    files.set(`${HOME}/${path}`, { type: 'file', mode: 0o644, content: SparseBuffer.of(bytes) });
  }
  return files;
}

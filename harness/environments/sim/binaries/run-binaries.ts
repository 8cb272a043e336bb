/** What the nodes with unchanged programs share in one run: the compiled layer, the trace of calls, and the gaps. */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { Service } from '../../../../targets/target.ts';
import type { DeployRequest } from '../../environment.ts';
import { BinaryNode, type NodeOptions } from './binary-node.ts';
import { compiledLayer } from './compiled-layer.ts';
import { fileHash, processorName } from './fingerprints.ts';
import { HostPaths, PROJECT, RANDOM_DEVICE, TEMPORARY } from './host-paths.ts';
import type { Inode } from './inode.ts';
import { NodeCommands } from './node-commands.ts';
import { type FileUse, SharedFiles } from './shared-files.ts';
import { RecordedCalls } from './trace.ts';

const MAX_GAPS = 10;
/** Each start has other numbers for its processes, so that none takes an old lock file for its own. */
const IDS = { perStart: 65_536, starts: 60, first: 100 } as const;

type Request = Pick<DeployRequest, 'onPartFailure' | 'onMachine' | 'listing'>;

export class RunBinaries {
  readonly calls = new RecordedCalls();
  readonly paths: HostPaths;
  /** What programs have used although it is not simulated. */
  readonly gaps = new Set<string>();
  /** Why a node could not go on. */
  stuck: { readonly node: NodeId; readonly error: string } | undefined;
  readonly #compiled = compiledLayer();
  readonly #request: Request;
  readonly #directory: string;
  readonly #files: SharedFiles;
  readonly #loaded = new Set<string>();
  #starts = 0;

  /** Throws StartFailure. */
  constructor(service: Pick<Service, 'folder' | 'sharesTemporaryFolder'>, directory: string, request: Request) {
    this.paths = new HostPaths(service.folder);
    this.#request = request;
    this.#directory = directory;
    this.#files = new SharedFiles([directory, '/proc', ...(service.sharesTemporaryFolder ? [] : [TEMPORARY])]);
    request.onMachine?.('the processor', processorName());
  }

  /** Boots a node from the files on its disk. */
  boot(start: Pick<NodeOptions, 'network' | 'random' | 'hosts' | 'userName'>): NodeCommands {
    const { id } = start.network.hostOf('').incarnation.host;
    const part = `the simulation of ${id}`;
    const gap = (what: string): void => this.gap(id, what);
    const used = (path: string, use: FileUse): void => {
      if (this.#files.note(id, path, use)) gap(`a file that nodes share (${path})`);
    };
    const node = new BinaryNode({
      ...start,
      ...this.#compiled,
      paths: this.paths,
      calls: this.calls,
      listing: this.#request.listing,
      firstId: IDS.first + (this.#starts++ % IDS.starts) * IDS.perStart,
      watch: { gap, used, loaded: (file) => this.#noteLoaded(file) },
      stuck: (why) => {
        this.stuck ??= { node: id, error: why };
        this.#request.onPartFailure?.({ part, why: `on ${id}, ${why}`, gap: 'stuck' });
      },
    });
    return new NodeCommands(node, this.#directory);
  }

  /** The run goes on, but a later failure is unknown. */
  gap(node: NodeId, what: string): void {
    if (this.gaps.has(what) || this.gaps.size === MAX_GAPS) return;
    this.gaps.add(what);
    const why = `${node} used ${what}, which is not simulated`;
    this.#request.onPartFailure?.({ part: `the simulation of ${node}`, why, gap: 'passed' });
  }

  #noteLoaded({ realPath, path }: Inode): void {
    if (realPath === undefined || path === RANDOM_DEVICE || this.#loaded.has(path)) return;
    this.#loaded.add(path);
    this.#request.onMachine?.(path.replace(`${PROJECT}/`, ''), fileHash(realPath));
  }
}

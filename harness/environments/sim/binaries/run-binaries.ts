/** What the nodes with unchanged programs share in one run: the compiled layer, the trace of calls, and the gaps. */

import { missedClauses } from '../../../../nemesis/stalls/threads.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import type { Service } from '../../../../targets/target.ts';
import type { DeployRequest } from '../../environment.ts';
import type { FileUse } from '../os/file-uses.ts';
import { RunFolders } from '../os/run-folders.ts';
import { BinaryNode, type NodeOptions } from './binary-node.ts';
import { compiledLayer } from './compiled-layer.ts';
import { fileHash, processorName } from './fingerprints.ts';
import { HostPaths, PROJECT, RANDOM_DEVICE, TEMPORARY } from './host-paths.ts';
import type { Inode } from './inode.ts';
import { NodeCommands } from './node-commands.ts';
import { RunStalls } from './stalls.ts';
import { RecordedCalls } from './trace.ts';

const SHOWN_GAPS = 10;
/** Each start has other numbers for its processes, so that none takes an old lock file for its own. */
const IDS = { perStart: 65_536, starts: 60, first: 100 } as const;

type Request = Pick<
  DeployRequest,
  'onPartFailure' | 'folders' | 'onMachine' | 'onStall' | 'onPlace' | 'traps' | 'listing'
>;

export class RunBinaries {
  readonly calls: RecordedCalls;
  readonly paths: HostPaths;
  readonly stalls: RunStalls;
  readonly folders: RunFolders;
  /** What programs have used although it is not simulated, with the call or file if they got an error. */
  readonly gaps = new Map<string, string | undefined>();
  /** Why a node could not go on. */
  stuck: { readonly node: NodeId; readonly error: string } | undefined;
  readonly #compiled = compiledLayer();
  readonly #request: Request;
  readonly #directory: string;
  readonly #loaded = new Set<string>();
  readonly #worksWithout: readonly string[];
  #starts = 0;

  /** Throws StartFailure. */
  constructor(service: Pick<Service, 'folder' | 'worksWithout'>, directory: string, request: Request) {
    this.paths = new HostPaths(service.folder);
    this.stalls = new RunStalls(request);
    this.calls = new RecordedCalls(this.stalls.sites, this.stalls.traps);
    this.#request = request;
    this.#worksWithout = service.worksWithout ?? [];
    this.#directory = directory;
    this.folders = new RunFolders(request, directory, false);
    request.onMachine?.('the processor', processorName());
  }

  /** Boots a node from the files on its disk. */
  boot(start: Pick<NodeOptions, 'network' | 'random' | 'hosts' | 'userName'>): NodeCommands {
    const { id } = start.network.hostOf('').incarnation.host;
    const part = `the simulation of ${id}`;
    const gap = (what: string, refused?: string): void => this.gap(id, what, refused);
    // Each real node has these for itself, too. Each JVM has a file in the last one, and lists it to clean up.
    const own = [this.#directory, '/proc', TEMPORARY, `/tmp/hsperfdata_${start.userName}`];
    const used = (path: string, use: FileUse): void => {
      if (!own.some((folder) => `${path}/`.startsWith(`${folder}/`))) this.folders.note(id, this.paths.real(path), use);
    };
    const node = new BinaryNode({
      ...start,
      ...this.#compiled,
      paths: this.paths,
      calls: this.calls,
      stalls: this.stalls,
      listing: this.#request.listing,
      firstId: IDS.first + (this.#starts++ % IDS.starts) * IDS.perStart,
      watch: { gap, used, loaded: (file) => this.#noteLoaded(file) },
      stuck: (why) => {
        this.stuck ??= { node: id, error: why };
        this.#request.onPartFailure?.({ part, why: `on ${id}, ${why}`, gap: 'stuck' });
      },
    });
    return new NodeCommands(node, id, this.#directory);
  }

  /** The run goes on. Only the first use counts, so a call of the start is no new gap at a restart. */
  gap(node: NodeId, what: string, refused?: string): void {
    if (this.gaps.has(what)) return;
    this.gaps.set(what, refused);
    const why = `${node} used ${what}, which is not simulated`;
    const declared = this.#worksWithout.find((one) => refused === one || refused?.startsWith(`${one}/`));
    const refusal =
      refused === undefined ? undefined : { call: declared ?? refused, isDeclared: declared !== undefined };
    this.#request.onPartFailure?.({ part: `the simulation of ${node}`, why, gap: 'passed', refusal });
  }

  /** The gaps and the code without breakpoints, in clauses. The first form of each call comes first, because one call may have many. */
  get notReached(): readonly string[] {
    const all = [...this.gaps.keys()];
    const first = [...Map.groupBy(all, (what) => this.gaps.get(what) ?? what).values()].flatMap((forms) =>
      forms.slice(0, 1),
    );
    const shown = [...new Set([...first, ...all])].slice(0, SHOWN_GAPS).map((what) => `${what} is not simulated`);
    const more = all.length > SHOWN_GAPS ? ['more calls that are not simulated'] : [];
    return [...shown, ...more, ...missedClauses(this.calls.breakpoints?.missed ?? [])];
  }

  #noteLoaded({ realPath, path }: Inode): void {
    if (realPath === undefined || path === RANDOM_DEVICE || this.#loaded.has(path)) return;
    this.#loaded.add(path);
    this.#request.onMachine?.(path.replace(`${PROJECT}/`, ''), fileHash(realPath));
  }
}

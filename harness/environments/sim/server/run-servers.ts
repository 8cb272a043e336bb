/** The database servers of one run: their keepers and real directories, which outlast a kill, and their answers. */
import { createHash, type Hash } from 'node:crypto';
import { cpSync, existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { NodeId } from '../../../../targets/runtime.ts';
import { StartFailure } from '../../../core/errors.ts';
import type { Random } from '../../../core/random.ts';
import { FollowedLogs } from '../../followed-logs.ts';
import type { Gate } from '../../gate/gate.ts';
import type { ServerStep } from '../../launch/server-command.ts';
import { copyOf, LogPaths, type OnNodeLogPath } from '../../log-path.ts';
import type { DiskFiles } from '../../snapshot.ts';
import type { HostEnvironment, SystemEvent } from '../os/process-host.ts';
import { type NodeFiles, RealDirectory, type SavedDirectory, templateOf, userFor } from './folders.ts';
import { Keeper } from './keeper.ts';
import { type NativePrograms, nativePrograms } from './native-programs.ts';
import { type ServerProgram, serverProgram } from './programs.ts';
import { type ServerOptions, SimulatedServer, TURN_LIMIT_MS } from './simulated-server.ts';

/** What a node needs of each of its processes. */
export interface NodeProcess {
  start(): void;
  deliver(event: SystemEvent): void;
  end(): Promise<void>;
}

export interface ServerStart {
  readonly node: NodeId;
  /** The name of the process, which is unique on its node. */
  readonly name: string;
  readonly processId: number;
  readonly random: Random;
  files(): NodeFiles;
}

interface Home {
  readonly node: NodeId;
  readonly keeper: Keeper;
  readonly directory: RealDirectory;
  readonly logs: FollowedLogs | undefined;
}

/** A server that was shut down. Another run can go on with its data. */
export interface SavedServer {
  readonly directory: SavedDirectory;
  readonly answers: Hash;
}

/** A saved directory stays in the memory of each worker. */
const MAX_SAVED_BYTES = 256 * 2 ** 20;

interface Options {
  readonly saved?: ReadonlyMap<NodeId, SavedServer> | undefined;
  readonly onServer?: ((name: string, version: string) => void) | undefined;
  readonly turnLimitMs?: number | undefined;
  readonly gate?: Gate | undefined;
  /** The entries of `logs`. */
  readonly logs?: readonly string[] | undefined;
  readonly onLogPath?: OnNodeLogPath | undefined;
  readonly onRead?: ServerOptions['onRead'];
  /** Undefined for the address of a client, or of the harness. */
  nodeAt?(address: string): NodeId | undefined;
}

export class RunServers {
  readonly #options: Options;
  /** By node and name of the process. */
  readonly #homes = new Map<string, Home>();
  /** They are copied only when a server starts, because `prepare` also runs on nodes without one. */
  readonly #templates = new Map<NodeId, readonly string[]>();
  readonly #answers = new Map<NodeId, Hash>();
  readonly #latest = new Map<NodeId, SimulatedServer>();
  readonly #versions = new Map<string, Set<string>>();
  readonly #ending: Promise<void>[] = [];
  #native: NativePrograms | undefined;

  constructor(options: Options) {
    this.#options = options;
  }

  /** The nodes on which a server has run. */
  get nodes(): readonly NodeId[] {
    return [...this.#answers.keys()].toSorted();
  }

  /** For each of these nodes, a hash of all that it has answered. */
  answers(): { readonly [node: NodeId]: string } {
    return Object.fromEntries([...this.#answers].map(([node, hash]) => [node, hash.copy().digest('hex').slice(0, 16)]));
  }

  /** If the server cannot run, the process ends at its start with the reason. */
  processOf(step: ServerStep, start: ServerStart, environment: HostEnvironment): NodeProcess {
    const endsAtOnce = (code: number, error?: string): NodeProcess => ({
      start: () => environment.exited(code, error),
      deliver: () => undefined,
      end: async () => undefined,
    });
    try {
      this.#native ??= nativePrograms();
      const prepared = { step, program: serverProgram(step, this.#native), native: this.#native };
      if (step.server !== 'initdb') return this.#serverOf(prepared, start, environment);
      const release = (keeper: Keeper): void => void this.#ending.push(keeper.end());
      const template = templateOf({ ...prepared, node: start.files(), release });
      this.#templates.set(start.node, [...(this.#templates.get(start.node) ?? []), template]);
      return endsAtOnce(0);
    } catch (error) {
      if (!(error instanceof Error && (error instanceof StartFailure || 'syscall' in error))) throw error;
      environment.undecided(`cannot start its database: ${error.message}`);
      return endsAtOnce(1, error.message);
    }
  }

  #serverOf(prepared: Prepared, start: ServerStart, environment: HostEnvironment): SimulatedServer {
    const { step, program } = prepared;
    const { node, processId, random } = start;
    const files = start.files();
    const { keeper, directory, logs } = this.#homeOf(prepared, start, files);
    const name = basename(step.program);
    const versions = (this.#versions.get(name) ?? new Set()).add(program.version);
    this.#versions.set(name, versions);
    this.#options.onServer?.(name, [...versions].join(' and '));
    const hash = this.#answers.get(node) ?? this.#options.saved?.get(node)?.answers.copy() ?? createHash('sha256');
    this.#answers.set(node, hash);
    const protocol = step.server === 'redis' ? 'redis' : 'postgres';
    const { gate, nodeAt } = this.#options;
    const server = new SimulatedServer(
      {
        name,
        protocol,
        keeper,
        launch: { ...directory.launchOf(step, program), processId },
        directory: files.directory,
        turnLimitMs: this.#options.turnLimitMs ?? TURN_LIMIT_MS,
        random,
        answered: (connection, bytes) => hash.update(`${connection} ${bytes.length} `).update(bytes),
        afterTurn: () => logs?.look(),
        onRead: (path) => this.#options.onRead?.(path),
        gateFor(address, pipes) {
          const from = nodeAt?.(address);
          return from === undefined ? undefined : gate?.open({ from, server: node, protocol }, pipes);
        },
      },
      environment,
    );
    this.#latest.set(node, server);
    return server;
  }

  #homeOf({ step, native }: Prepared, { node, name }: ServerStart, files: NodeFiles): Home {
    const known = this.#homes.get(`${node}/${name}`);
    if (known !== undefined) return known;
    const keeper = new Keeper(native);
    try {
      const directory = new RealDirectory(keeper.directory, files.directory, userFor(step));
      const saved = this.#options.saved?.get(node);
      const templates = step.server === 'postgres' ? (this.#templates.get(node) ?? []) : [];
      if (saved !== undefined) directory.restore(saved.directory);
      else for (const template of templates) directory.copyFrom(template);
      directory.write(files.files);
      const home = { node, keeper, directory, logs: this.#follow(node, directory) };
      this.#homes.set(`${node}/${name}`, home);
      return home;
    } catch (error) {
      this.#ending.push(keeper.end());
      throw error;
    }
  }

  #follow(node: NodeId, { path: directory }: RealDirectory): FollowedLogs | undefined {
    const { logs: entries = [], onLogPath } = this.#options;
    if (entries.length === 0) return undefined;
    // The keeper removes its folder even if the harness is killed.
    const scratch = join(directory, '../followed');
    return new FollowedLogs({ directory, entries, scratch, onFound: (entry) => onLogPath?.(node, entry, 'read') });
  }

  shutDown(): void {
    for (const server of this.#latest.values()) server.shutDown();
  }

  get areShutDown(): boolean {
    return [...this.#latest.values()].every((server) => server.isShutDown);
  }

  /** Undefined if a server has not shut down, or if its data cannot be saved. */
  save(): ReadonlyMap<NodeId, SavedServer> | undefined {
    if (!this.areShutDown) return undefined;
    const saved = new Map<NodeId, SavedServer>();
    for (const home of this.#homes.values()) {
      const [directory, answers] = [home.directory.save(MAX_SAVED_BYTES), this.#answers.get(home.node)];
      if (directory === undefined || answers === undefined || directory.some(hasAlteredSettings)) return undefined;
      saved.set(home.node, { directory, answers });
    }
    return saved;
  }

  /** The directories of the node's servers. All their processes wait, so the files are those of one instant. */
  filesOf(node: NodeId): DiskFiles {
    return new Map(this.#homes.values().flatMap((home) => (home.node === node ? home.directory.files() : [])));
  }

  /** Copies these paths of each server's directory to the folder of its node, and the lines that they have lost. */
  copyLogs(entries: readonly string[], folder: string, onLogPath: OnNodeLogPath | undefined): void {
    for (const { node, directory, logs } of this.#homes.values()) {
      logs?.look();
      logs?.finish(join(folder, node));
      const paths = new LogPaths(entries);
      for (const path of paths) {
        if (!existsSync(join(directory.path, path))) continue;
        const { source, options } = copyOf(directory.path, path, paths.onLink);
        cpSync(source, join(folder, node, path), options);
        onLogPath?.(node, path, 'read');
      }
    }
  }

  /** The servers must be down. Each gets a new directory at its next start. */
  deleteData(): void {
    for (const { keeper, logs } of this.#homes.values()) {
      logs?.close();
      this.#ending.push(keeper.end());
    }
    this.#homes.clear();
    this.#templates.clear();
  }

  /** Resolves when no process and no folder is left. */
  async stop(): Promise<void> {
    this.deleteData();
    await Promise.all(this.#ending);
  }
}

/** What `ALTER SYSTEM` has written would take effect at the next start, which a real deployment does not have. */
const hasAlteredSettings = ([path, content]: SavedDirectory[number]): boolean =>
  basename(path) === 'postgresql.auto.conf' && /^\w/m.test(String(content));

interface Prepared {
  readonly step: ServerStep;
  readonly program: ServerProgram;
  readonly native: NativePrograms;
}

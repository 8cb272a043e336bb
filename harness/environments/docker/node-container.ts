/**
 * Runs a process of a node in its own container, on the network of the node's holder. The container is created at the
 * first start and restarted later, so it keeps its files. It implements the same `Child` and `ProcessControl`
 * interfaces as local processes.
 */

import type { IncomingMessage } from 'node:http';
import { constants } from 'node:os';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { OutputTail } from '../launch/output-tail.ts';
import type { Child, ChildSetup } from '../real/child.ts';
import { withDescendants } from '../real/process-tree.ts';
import type { ProcessControl } from '../real/reach.ts';
import { type ContainerSpec, ContainerStdio, startContainer } from './containers.ts';
import { engineErrorText } from './images.ts';
import { MESSAGE_MARK } from './node/stdio.ts';
import { stopNow } from './stop-now.ts';

interface NodeContainerOptions {
  readonly docker: Docker;
  readonly spec: Omit<ContainerSpec, 'onCreated' | 'environment'>;
}

export class NodeContainer {
  readonly #options: NodeContainerOptions;
  #id: string | undefined;
  #child: ContainerChild | undefined;

  constructor(options: NodeContainerOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#child?.isAlive === true;
  }

  /** Starts the container. `input` is written to its standard input first. */
  start(setup: ChildSetup, input = ''): ContainerChild {
    this.#child = new ContainerChild(setup, (child) => this.#begin(child, setup, input));
    return this.#child;
  }

  /** Runs a command in the container, and resolves with its output. */
  async run(command: readonly string[]): Promise<string> {
    const { docker } = this.#options;
    const exec = await docker
      .getContainer(this.#id ?? '')
      .exec({ Cmd: [...command], AttachStdout: true, AttachStderr: true });
    const stream = await exec.start({});
    const output = new PassThrough();
    docker.modem.demuxStream(stream, output, output);
    stream.once('end', () => output.end());
    const printed = (await text(output)).trim();
    const { ExitCode: code } = await exec.inspect();
    if (code === 0) return printed;
    throw new Error(`exit code ${code}${printed === '' ? '' : `: ${printed}`}`);
  }

  /** Removes the container, which has ended. */
  async remove(): Promise<void> {
    // `v` removes the volumes that the image declares. The named volume of the node stays.
    if (this.#id !== undefined) await this.#options.docker.getContainer(this.#id).remove({ force: true, v: true });
    this.#id = undefined;
  }

  /** A folder or file of the container as a tar stream. The container need not run. */
  archive(path: string): Promise<NodeJS.ReadableStream> {
    return this.#options.docker.getContainer(this.#id ?? '').getArchive({ path });
  }

  /** The path behind all links, if this one is a link. `archive` says best why there is no such file. */
  async linkTargetOf(path: string): Promise<string | undefined> {
    const container = this.#options.docker.getContainer(this.#id ?? '');
    const answer: IncomingMessage | undefined = await container.infoArchive({ path }).catch(() => undefined);
    const encoded = answer?.resume().headers['x-docker-container-path-stat'];
    if (typeof encoded !== 'string') return undefined;
    const stat: { readonly linkTarget?: string } = JSON.parse(Buffer.from(encoded, 'base64').toString());
    return stat.linkTarget || undefined;
  }

  async #begin(child: ContainerChild, { environment }: ChildSetup, input: string): Promise<void> {
    const { docker, spec } = this.#options;
    const onCreated = (id: string): Promise<void> => {
      this.#id = id;
      return child.attach(docker.getContainer(id), input);
    };
    if (this.#id === undefined) {
      await startContainer({ ...spec, environment, onCreated, fileMode: await fileModeIn(docker, spec) });
    } else {
      await onCreated(this.#id);
      await docker.getContainer(this.#id).start();
    }
  }
}

/** Copied files belong to root. A process of another user must be able to change them, as it can with `--env local`. */
export async function fileModeIn(
  docker: { getImage(name: string): { inspect(): Promise<{ readonly Config: { readonly User?: string } }> } },
  { files = [], user, image }: Pick<ContainerSpec, 'files' | 'user' | 'image'>,
): Promise<number | undefined> {
  if (files.length === 0) return undefined;
  const runsAs = user ?? (await docker.getImage(image).inspect()).Config.User;
  return /^(?:root|0)?(?::|$)/.test(runsAs ?? '') ? undefined : 0o666;
}

const FINAL_OUTPUT_MS = 500;
const PAUSE_TIMEOUT_MS = 5_000;

/** One run of the container, from its start to its end. */
class ContainerChild implements Child {
  readonly ended: Promise<string>;
  /** Settles when the container runs, or has ended. */
  readonly ready: Promise<void>;
  readonly tail = new OutputTail();
  readonly #setup: ChildSetup;
  readonly #begun: Promise<void>;
  #container: Docker.Container | undefined;
  #stdio: ContainerStdio | undefined;
  #exited: Promise<{ readonly StatusCode: number }> | undefined;
  #isAlive = true;
  #pid: number | undefined;

  constructor(setup: ChildSetup, begin: (child: ContainerChild) => Promise<void>) {
    this.#setup = setup;
    this.#begun = begin(this).then(() => this.#findPid());
    this.ready = this.#begun.catch(() => undefined);
    this.ended = this.#end();
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get pid(): number | undefined {
    return this.#pid;
  }

  /** Called before the container starts, so that neither its output nor its end is missed. */
  async attach(container: Docker.Container, input: string): Promise<void> {
    this.#container = container;
    this.#stdio = await ContainerStdio.attach(container, (line) => this.#onLine(line));
    this.#exited = container.wait({ condition: 'next-exit' });
    // The error of a container that never starts is reported elsewhere.
    this.#exited.catch(() => undefined);
    this.#stdio.write(input);
  }

  /**
   * Signals all processes of the container. Resolves with false if it has ended, or is in the requested state already.
   */
  async signal(name: 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT'): Promise<boolean> {
    await this.ready;
    const container = this.#container;
    if (!this.#isAlive || container === undefined) return false;
    try {
      if (name === 'SIGSTOP') await this.#pause(container);
      else if (name === 'SIGCONT') await container.unpause();
      else await container.kill({ signal: name });
      return true;
    } catch (error) {
      // The container has just ended, or is in the requested state already.
      if (typeof (error as { readonly statusCode?: number }).statusCode === 'number') return false;
      throw error;
    }
  }

  stopNow(): void {
    if (this.#pid !== undefined && this.#container !== undefined) stopNow(this.#pid, this.#container.id);
  }

  send(message: object): void {
    this.#stdio?.write(`${JSON.stringify(message)}\n`);
  }

  /** On a busy machine, the engine gives up before all processes of the container have stopped, and resumes them. */
  async #pause(container: Docker.Container): Promise<void> {
    const deadline = performance.now() + PAUSE_TIMEOUT_MS;
    for (;;) {
      try {
        return await container.pause();
      } catch (error) {
        const isBusy = engineErrorText(error).includes('unable to freeze');
        if (!isBusy || !this.#isAlive || performance.now() > deadline) throw error;
      }
    }
  }

  async #findPid(): Promise<void> {
    this.#pid = (await this.#container?.inspect())?.State.Pid || undefined;
  }

  async #end(): Promise<string> {
    const how = await this.#howItEnded();
    await Promise.race([this.#stdio?.ended, new Promise((resolve) => setTimeout(resolve, FINAL_OUTPUT_MS).unref())]);
    this.#stdio?.close();
    this.#isAlive = false;
    return how;
  }

  async #howItEnded(): Promise<string> {
    try {
      await this.#begun;
      const { StatusCode: code } = (await this.#exited) ?? { StatusCode: -1 };
      const signal = Object.entries(constants.signals).find(([, number]) => number === code - 128)?.[0];
      return signal === undefined ? `exit code ${code}` : `signal ${signal}`;
    } catch (error) {
      return engineErrorText(error);
    }
  }

  #onLine(line: string): void {
    if (line.startsWith(MESSAGE_MARK)) {
      this.#setup.onMessage?.(JSON.parse(line.slice(MESSAGE_MARK.length)));
      return;
    }
    this.tail.add(line);
    this.#setup.onLine(line);
  }
}

const KILL_TIMEOUT_MS = 10_000;

/**
 * Controls the processes of one node in its containers. The engine pauses all processes of a container at once. The
 * kernel kills all processes of a container with the first one, so none can survive a kill.
 */
export class ContainerProcesses implements ProcessControl {
  readonly detectsDaemonsByPort = false;
  readonly countUnread: () => Promise<number>;
  #children: readonly ContainerChild[] = [];

  constructor(heldBack: () => Promise<number>) {
    this.countUnread = heldBack;
  }

  /** Must be called for each started container. */
  add(child: ContainerChild): ContainerChild {
    this.#children = [...this.#alive, child];
    return child;
  }

  /** Needs an engine whose processes are visible from here. */
  pids(): readonly number[] {
    return withDescendants(this.#alive.flatMap(({ pid }) => pid ?? []));
  }

  async pause(): Promise<string | undefined> {
    const children = this.#alive;
    const stopped = await Promise.all(children.map((child) => child.signal('SIGSTOP')));
    const left = children.filter(({ isAlive }, i) => isAlive && stopped[i] === false).length;
    return left === 0 ? undefined : `${left} of its ${children.length} containers could not be paused`;
  }

  stopNow(): void {
    for (const child of this.#alive) child.stopNow();
  }

  async resume(): Promise<void> {
    await Promise.all(this.#alive.map((child) => child.signal('SIGCONT')));
  }

  /** As `docker stop`, it reaches only the first process of each container. */
  async terminate(): Promise<void> {
    await Promise.all(this.#alive.map((child) => child.signal('SIGTERM')));
  }

  async kill(): Promise<string | undefined> {
    const children = this.#alive;
    await Promise.all(children.map((child) => child.signal('SIGKILL')));
    const ended = Promise.all(children.map((child) => child.ended));
    await Promise.race([ended, sleep(KILL_TIMEOUT_MS, undefined, { ref: false })]);
    const left = children.filter(({ isAlive }) => isAlive).length;
    return left === 0 ? undefined : `${left} of its ${children.length} containers still run`;
  }

  /** The watchdog removes the containers when the runner is gone. */
  killNow(): void {}

  /** All processes of a container end with the first one, so there are no daemons. */
  hasOthersThan(): boolean {
    return false;
  }

  get #alive(): readonly ContainerChild[] {
    return this.#children.filter(({ isAlive }) => isAlive);
  }
}

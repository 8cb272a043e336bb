/**
 * Starts containers with testcontainers. Adds what that package does not support: an open standard input, ports
 * published only on 127.0.0.1, named volumes, and a minimal set of capabilities. `onCreated` runs between the creation
 * of a container and its start.
 */

import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { type Engine, type Labels, withContainerPackages } from './engine.ts';

const { GenericContainer, StartupCheckStrategy } = await withContainerPackages(() => import('testcontainers'));

export interface ContainerSpec {
  readonly name: string;
  readonly image: string;
  readonly labels: Labels;
  /** The name of a network, or `container:` and the id of a container whose network is shared. */
  readonly network: string;
  /** Replaces the entrypoint of the image. */
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly environment?: { readonly [name: string]: string };
  readonly user?: string | undefined;
  /** A volume or a folder of this machine, and where to mount it. It must exist. */
  readonly volume?: { readonly name: string; readonly at: string };
  /** Ports to publish, each at a free port of 127.0.0.1. */
  readonly ports?: readonly number[];
  /** Capabilities of the container. Left out: the defaults of the engine. */
  readonly capabilities?: readonly string[];
  readonly sysctls?: { readonly [name: string]: string };
  readonly files?: readonly { readonly path: string; readonly text: string }[];
  readonly fileMode?: number | undefined;
  /** Called when the container is created. It starts when this resolves. */
  onCreated(id: string): Promise<void>;
}

interface StartedContainer {
  readonly id: string;
  /** Published port on 127.0.0.1 for each port of the container. */
  readonly published: ReadonlyMap<number, number>;
}

/** Tells testcontainers which engine to use, because it searches in fewer places than `findEngine`. */
export function useEngine({ address }: Pick<Engine, 'address'>): void {
  process.env.DOCKER_HOST = address;
  // It would rename images that the harness has built or pulled already, and then try to pull them.
  delete process.env.TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX;
}

export async function startContainer(spec: ContainerSpec): Promise<StartedContainer> {
  const started = await new Container(spec).start();
  const ports = spec.ports ?? [];
  return { id: started.getId(), published: new Map(ports.map((port) => [port, started.getMappedPort(port)])) };
}

class Container extends GenericContainer {
  readonly #onCreated: ContainerSpec['onCreated'];

  constructor(spec: ContainerSpec) {
    super(spec.image);
    this.#onCreated = spec.onCreated;
    const { entrypoint, command, user, volume, ports = [], capabilities, sysctls, files = [], fileMode = 0o644 } = spec;
    this.withName(spec.name)
      .withLabels(spec.labels)
      .withNetworkMode(spec.network)
      .withEnvironment(spec.environment ?? {})
      .withSecurityOpt('no-new-privileges')
      .withWaitStrategy(new NoStartupCheck())
      // The run and its watchdog remove containers.
      .withAutoCleanup(false);
    if (entrypoint !== undefined) this.withEntrypoint([...entrypoint]);
    if (command !== undefined) this.withCommand([...command]);
    if (user !== undefined) this.withUser(user);
    if (capabilities !== undefined) this.withDroppedCapabilities('ALL').withAddedCapabilities(...capabilities);
    if (files.length > 0) {
      this.withCopyContentToContainer(files.map(({ path, text }) => ({ target: path, content: text, mode: fileMode })));
    }
    if (ports.length > 0) this.withExposedPorts(...ports);
    const loopback = ports.map((port) => [`${port}/tcp`, [{ HostIp: '127.0.0.1', HostPort: '0' }]]);
    this.hostConfig.PortBindings = Object.fromEntries(loopback);
    if (volume !== undefined) this.hostConfig.Binds = [`${volume.name}:${volume.at}`];
    if (sysctls !== undefined) this.hostConfig.Sysctls = { ...sysctls };
    // The output is read through `ContainerStdio`, so the engine need not store it.
    this.hostConfig.LogConfig = { Type: 'none', Config: {} };
    // The input of the container stays open only while `ContainerStdio` is attached.
    Object.assign(this.createOpts, { OpenStdin: true, StdinOnce: true, AttachStdin: true });
  }

  protected override containerCreated(id: string): Promise<void> {
    return this.#onCreated(id);
  }
}

/** Considers a container started at once. The caller checks whether the service is ready. */
class NoStartupCheck extends StartupCheckStrategy {
  override async checkStartupState(): Promise<'SUCCESS'> {
    return 'SUCCESS';
  }
}

/**
 * The standard input and output of a container. It is attached before each start, so that no output is missed. The
 * container's input ends when the runner is gone.
 */
export class ContainerStdio {
  /** Settles when all output has been read. */
  readonly ended: Promise<void>;
  readonly #stream: NodeJS.ReadWriteStream;

  static async attach(container: Docker.Container, onLine: (text: string) => void): Promise<ContainerStdio> {
    const stream = await container.attach({ stream: true, hijack: true, stdin: true, stdout: true, stderr: true });
    return new ContainerStdio(container, stream, onLine);
  }

  private constructor(container: Docker.Container, stream: NodeJS.ReadWriteStream, onLine: (text: string) => void) {
    this.#stream = stream;
    const outputs = [new PassThrough(), new PassThrough()] as const;
    container.modem.demuxStream(stream, ...outputs);
    const end = (): void => {
      for (const output of outputs) output.end();
    };
    // Output that has arrived is still read after the stream ends for any reason.
    stream.once('end', end).once('close', end).once('error', end);
    this.ended = Promise.all(
      outputs.map(async (output) => {
        for await (const text of createInterface({ input: output })) onLine(text);
      }),
    ).then(() => undefined);
  }

  write(text: string): void {
    if (this.#stream.writable) this.#stream.write(text);
  }

  /** Closes the input of the container. */
  close(): void {
    this.#stream.end();
  }
}

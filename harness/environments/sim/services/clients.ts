/**
 * The clients of a simulated service. The code of the target runs in one thread, in which network, clocks and timers
 * are simulated, so it may use `fetch` or any driver. Each client has a host of its own on the network: a partition can
 * cut it off, and a nemesis can pause it.
 */

import type { FaultOp, FaultOutcome } from '../../../../nemesis/nemesis.ts';
import type { Question, Reply } from '../../../../targets/api-definition.ts';
import { beliefIn } from '../../../../targets/client.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import {
  type AnyClient,
  ClientDefect,
  type ClientError,
  DidNotHappen,
  type NodeStatus,
} from '../../../../targets/target.ts';
import { ClientMistake, StartFailure } from '../../../core/errors.ts';
import type { Json } from '../../../core/json.ts';
import { knownSecrets } from '../../../core/secrets.ts';
import { evaluations, variablesOfClients } from '../../../core/variables.ts';
import type { ClientOpening, ProgramOrigin, Readiness } from '../../environment.ts';
import type { ProcessHost } from '../os/process-host.ts';
import type { RunFolders } from '../os/run-folders.ts';
import type { CallResult, ClientCall, NodeAnswer, NodeRequest } from '../process/protocol.ts';
import { SimulatedProcess } from '../process/simulated-process.ts';
import type { RunThreads } from '../process/thread-pool.ts';
import type { HostAddresses } from './service.ts';

interface ClientsOptions {
  readonly origin: ProgramOrigin;
  readonly nodes: readonly NodeId[];
  readonly threads: RunThreads;
  readonly folders: RunFolders;
  readonly addresses: HostAddresses;
  /** The host of the thread itself, which no fault affects. */
  readonly host: ProcessHost;
  undecided(reason: string): void;
  /** Left out if nemeses can neither run commands nor change the members. */
  readonly answer?: ((request: NodeRequest) => Promise<NodeAnswer>) | undefined;
}

interface PendingCall {
  resolve(value: Json | undefined): void;
  reject(error: Error): void;
}

export class SimulatedClients {
  readonly #options: ClientsOptions;
  #process: SimulatedProcess | undefined;
  readonly #hosts = new Map<string, ProcessHost>();
  /** By how much the clock of each client is ahead of the main one while no fault has changed it. */
  readonly #clockOffsetsNs = new Map<string, number>();
  readonly #main: ProcessHost;
  readonly #pending = new Map<number, PendingCall>();
  readonly #listeners = new Set<(error: ClientError) => void>();
  #requests = 0;
  /** Why the thread has ended. */
  #failure: Error | undefined;

  constructor(options: ClientsOptions) {
    this.#options = options;
    this.#main = options.host;
  }

  /** The first call also starts the thread. */
  start(): SimulatedProcess {
    if (this.#process !== undefined) return this.#process;
    const { origin, nodes, threads, folders, addresses, host: main, undecided, answer } = this.#options;
    const { host, runtime } = main.incarnation;
    const evaluation = 'file' in origin ? evaluations.get(origin.file) : undefined;
    this.#process = new SimulatedProcess(
      {
        parameters: [],
        preloads: [],
        environmentFiles: [],
        environment: { ...(evaluation && variablesOfClients(evaluation)), ...knownSecrets() },
        workingDirectory: evaluation?.cwd,
        hostName: host.id,
        hosts: addresses.all(),
        processId: 1,
        processIds: [1],
        seed: runtime.random.int(2 ** 31),
        files: main.files.image(),
        directory: '/data',
        target: { origin, nodes, takesNodeRequests: answer !== undefined },
      },
      {
        threads,
        folders,
        hostOf: (client) => this.#hosts.get(client) ?? main,
        hostNamed: (name) => addresses.find(name),
        addressOf: (name) => addresses.of(name),
        result: (request, result) => this.#finish(request, result),
        nodeRequest: (number, request) =>
          // The call fails only if the thread has ended, which `exited` reports.
          void answer?.(request).then((given) =>
            this.#call({ do: 'answer', number, answer: given }).catch(() => undefined),
          ),
        clientError: (error) => {
          for (const listener of this.#listeners) listener(error);
        },
        readVariable: (name) => evaluation?.readLater().add(name),
        clientLeadsNs: () => this.#clientLeadsNs(),
        undecided: (reason) => undecided(`the client ${reason}`),
        exited: (code, error = `exit code ${code}`) => {
          undecided(`the process of the clients has ended: ${error}`);
          this.#fail(new ClientDefect(error));
        },
      },
      runtime.random.fork('process'),
    );
    this.#process.start();
    return this.#process;
  }

  /** Opens a client on its own host. */
  open(host: ProcessHost, { node, timeoutMs, model }: ClientOpening): AnyClient {
    const { id, clock } = host.incarnation.host;
    this.#hosts.set(id, host);
    this.#clockOffsetsNs.set(id, clock.monotonic() - this.#main.incarnation.host.clock.monotonic());
    const call = (what: ClientCall): Promise<Json | undefined> => this.#call(what, host);
    const opened = call({ do: 'open', node, timeoutMs, ...(model === undefined ? {} : { model }) });
    let answer: { readonly output?: Json; readonly node?: NodeId } | undefined;
    return {
      async invoke({ f, value }) {
        await opened;
        answer = (await call({ do: 'invoke', f, value })) as typeof answer;
        return answer?.output ?? null;
      },
      get answeredBy() {
        return answer?.node;
      },
      async close() {
        await call({ do: 'close' }).catch(() => undefined);
      },
    };
  }

  /** Undefined if the named service or the whole cluster is ready, or else the reason why not. */
  async complaint(service?: string, waiting?: readonly NodeId[]): Promise<string | undefined> {
    const answer = await this.#call({ do: 'ready', service, waiting });
    return typeof answer === 'string' ? answer : undefined;
  }

  async isReadyAlone(node: NodeId): Promise<boolean> {
    return (await this.#call({ do: 'readyAlone', node })) === true;
  }

  async readiness(nodes: readonly NodeId[]): Promise<readonly Readiness[]> {
    return (await this.#call({ do: 'readiness', nodes })) as unknown as readonly Readiness[];
  }

  /** Sends the operator's request that makes the node leave its cluster. */
  async remove(node: NodeId): Promise<void> {
    await this.#call({ do: 'remove', node });
  }

  async setUp(service?: string): Promise<void> {
    await this.#call({ do: 'setup', service });
  }

  async status(node: NodeId): Promise<NodeStatus | undefined> {
    return (await this.#call({ do: 'status', node })) as NodeStatus | undefined;
  }

  async ask(question: Question): Promise<Reply> {
    try {
      return (await this.#call({ do: 'ask', question })) as Reply;
    } catch (error) {
      return { problem: 'outage', error: error instanceof Error ? error.message : String(error) };
    }
  }

  async invokeNemesis(name: string, { f, value }: FaultOp): Promise<FaultOutcome> {
    return (await this.#call({ do: 'invokeNemesis', name, f, value })) as unknown as FaultOutcome;
  }

  async healNemesis(name: string, nodes: readonly NodeId[]): Promise<FaultOutcome> {
    return (await this.#call({ do: 'healNemesis', name, nodes })) as unknown as FaultOutcome;
  }

  async finishNemesis(name: string): Promise<FaultOutcome> {
    return (await this.#call({ do: 'finishNemesis', name })) as unknown as FaultOutcome;
  }

  watchErrors(listener: (error: ClientError) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async end(): Promise<void> {
    if (this.#process === undefined) this.#fail(new Error('the cluster has stopped'));
    await this.#process?.end();
  }

  #call(call: ClientCall, host = this.#main): Promise<Json | undefined> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const [thread, request] = [this.start(), ++this.#requests];
    return new Promise((resolve, reject) => {
      this.#pending.set(request, { resolve, reject });
      const { incarnation } = host;
      const client = host === this.#main ? '' : incarnation.host.id;
      incarnation.handle(() => thread.deliver(['call', request, client, call]));
    });
  }

  #finish(request: number, result: CallResult): void {
    const pending = this.#pending.get(request);
    this.#pending.delete(request);
    if ('value' in result) pending?.resolve(result.value);
    else {
      const Thrown: new (message: string) => Error = ERRORS[result.kind];
      pending?.reject(Object.assign(new Thrown(result.error), beliefIn(result)));
    }
  }

  #clientLeadsNs(): { readonly [client: string]: number } | undefined {
    const nowNs = this.#main.incarnation.host.clock.monotonic();
    const leads: { [client: string]: number } = {};
    let isChanged = false;
    for (const [client, offsetNs] of this.#clockOffsetsNs) {
      const clock = this.#hosts.get(client)?.incarnation.host.clock;
      if (clock === undefined || clock.changeCount === 0) continue;
      leads[client] = clock.monotonic() - offsetNs - nowNs;
      isChanged = true;
    }
    return isChanged ? leads : undefined;
  }

  /** The thread has ended, so no call will be answered. */
  #fail(error: Error): void {
    this.#failure = error;
    for (const { reject } of this.#pending.values()) reject(error);
    this.#pending.clear();
  }
}

const ERRORS = { DidNotHappen, ClientDefect, ClientMistake, StartFailure, Error } as const;

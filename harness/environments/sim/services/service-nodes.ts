/**
 * What trials and nemeses do with the nodes of unchanged programs, as they do with real processes: ask for readiness, change
 * the members, run commands and damage files. The rules are in environments/launch. Node.js services have none of this.
 */
import type { FaultOutcome, FileFaults } from '../../../../nemesis/faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import { MissingHost } from '../../../core/errors.ts';
import type { Json } from '../../../core/json.ts';
import { msToNs, nsToMs } from '../../../core/time.ts';
import type { Readiness, RunClock } from '../../environment.ts';
import { COMMAND_TIMEOUT_MS, NO_END, outputAfter } from '../../launch/command-output.ts';
import { Member, type MemberControl } from '../../launch/member.ts';
import { OutputTail } from '../../launch/output-tail.ts';
import { READY_MS, settleAfterDamage } from '../../launch/readiness.ts';
import type { Supervisor } from '../../launch/supervisor.ts';
import type { RunBinaries } from '../binaries/run-binaries.ts';
import type { NodeHost, StartRules } from '../node.ts';
import type { NodeAnswer, NodeRequest } from '../process/protocol.ts';
import type { SimulatedClients } from './clients.ts';
import type { NodeChecks } from './direct-clients.ts';
import { damageFile } from './file-damage.ts';
import type { HostSystems } from './host-systems.ts';
import { commandsOn, type SimulatedService } from './service.ts';

const COMMAND_POLL_MS = 5;

interface NodeRecord {
  readonly member: Member;
  /** Both are about the time since its last start. */
  output: OutputTail;
  hasEnded: boolean;
}

/** Adds the membership of each node to the rules of the supervisor. The hosts need them before the cluster exists. */
export class NodeRecords implements StartRules {
  #members: readonly NodeId[];
  readonly #supervisor: Supervisor;
  readonly #records = new Map<NodeId, NodeRecord>();

  constructor(supervisor: Supervisor, nodes: readonly NodeId[], founders: readonly NodeId[]) {
    this.#supervisor = supervisor;
    this.#members = founders;
    for (const node of nodes) {
      this.#records.set(node, {
        member: new Member(node, founders.includes(node)),
        output: new OutputTail(),
        hasEnded: false,
      });
    }
  }

  of(node: NodeId): NodeRecord {
    return this.#records.get(node) ?? unknownNode(node);
  }

  /** Without a leader that reports them, they are those of the last report, or else the founders. */
  lastMembers(reported: readonly NodeId[] | undefined): readonly NodeId[] {
    this.#members = reported ?? this.#members;
    return this.#members;
  }

  started(node: NodeId): void {
    Object.assign(this.of(node), { output: new OutputTail(), hasEnded: false });
  }

  /** Clients print, too. */
  read(host: NodeId, line: string): void {
    this.#records.get(host)?.output.add(line);
  }

  readonly mayStart = (node: NodeId) => this.of(node).member.state !== 'outside' && this.#supervisor.mayStart(node);
  readonly hasFinished = (node: NodeId) => this.#supervisor.hasFinished(node);
  readonly ended: StartRules['ended'] = (node, end) => {
    this.of(node).hasEnded = true;
    return this.of(node).member.mayEnd ? 'finished' : this.#supervisor.ended(node, end);
  };
}

interface Parts {
  /** The paths of the log files of each node. */
  readonly logs: readonly string[] | undefined;
  readonly binaries: RunBinaries;
  readonly clock: RunClock;
  readonly hosts: ReadonlyMap<NodeId, NodeHost>;
  readonly records: NodeRecords;
  readonly systems: HostSystems;
  readonly service: SimulatedService;
  clients(): SimulatedClients;
  checks(): NodeChecks;
}

export class ServiceNodes implements FileFaults {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async readiness(): Promise<readonly Readiness[]> {
    const { records, checks } = this.#parts;
    const all = await checks().readiness(this.#nodesThatAre('inside').filter((node) => this.#host(node).up));
    return all.map((one) => ({ ...one, error: one.node && records.of(one.node).output.error }));
  }

  readonly corrupt: FileFaults['corrupt'] = async (node, damage, seed, pattern) => {
    const { logs = [], systems, service } = this.#parts;
    const [files, except] = [systems.filesOf(node), [...service.installationOf(node).givenFiles, ...logs]];
    return files && this.#host(node).corrupt(seed, (random) => damageFile(files, { except, pattern }, damage, random));
  };

  async ended(): Promise<readonly NodeId[]> {
    const damaged = [...this.#parts.hosts.values()].filter(({ isDamaged }) => isDamaged);
    await Promise.all(damaged.map((host) => settleAfterDamage(this.#controlOf(host), () => host.hasEndedAfterDamage)));
    return damaged.filter((host) => host.hasEndedAfterDamage).map(({ id }) => id);
  }

  /** The thread of the clients cannot see an interruption, so the wait for it ends here. */
  async finishNemesis(name: string, isInterrupted: () => boolean): Promise<FaultOutcome> {
    const finishing = this.#parts.clients().finishNemesis(name);
    for (;;) {
      const outcome = await Promise.race([finishing, this.#sleep(READY_MS.poll)]);
      if (outcome !== undefined) return outcome;
      if (isInterrupted()) return { bites: 0 };
    }
  }

  async answer(request: NodeRequest): Promise<NodeAnswer> {
    const result = await this.#carryOut(request).then(
      (value) => ({ value }),
      (error: unknown) => ({ error: error instanceof Error ? error.message : String(error) }),
    );
    return { ...result, leaving: this.#nodesThatAre('leaving') };
  }

  async #carryOut(request: NodeRequest): Promise<Json> {
    const { records, clients } = this.#parts;
    const [host, { member }] = [this.#host(request.node), records.of(request.node)];
    if (request.do === 'run') return this.#run(host, request.command);
    if (request.do === 'join') return member.join(this.#controlOf(host), request.members);
    return member.leave(this.#controlOf(host), () => clients().remove(host.id));
  }

  /** The command ends together with its node. */
  async #run(host: NodeHost, [program = '', ...parameters]: readonly string[]): Promise<string> {
    // A node that was started in this instant has no programs yet.
    await this.#sleep(0);
    const commands = commandsOn(host);
    if (commands === undefined || host.paused) {
      const what = `a command on a node that ${host.paused ? 'is paused' : host.up ? 'runs no unchanged program' : 'is down'}`;
      this.#parts.binaries.gap(host.id, what);
      throw new Error(`${what} is not simulated: choose --env local`);
    }
    const lines: string[] = [];
    let how: string | undefined;
    commands.start(
      { command: [program, ...parameters], environment: {} },
      {
        mayBeDaemon: false,
        print: (line) => lines.push(line),
        ended(end) {
          how = end.how;
        },
      },
    );
    // It polls, because no promise continues at the instant of a node's step.
    for (let ms = 0; how === undefined && ms < COMMAND_TIMEOUT_MS; ms += COMMAND_POLL_MS) {
      if (commandsOn(host) === commands) await this.#sleep(COMMAND_POLL_MS);
      else how = 'signal SIGKILL';
    }
    return outputAfter(how ?? NO_END, lines);
  }

  #controlOf(host: NodeHost): MemberControl {
    const { clock, checks, records, systems, service } = this.#parts;
    return {
      nowMs: () => nsToMs(clock.now()),
      sleep: (ms) => this.#sleep(ms),
      isReady: () => checks().isReadyAlone(host.id),
      condition: () => (host.up ? 'up' : records.of(host.id).hasEnded ? 'ended' : 'killed'),
      async erase() {
        host.kill('kill');
        systems.deleteFiles(host);
        service.forget(host.id);
      },
      install: async (members) => service.installationOf(host.id).join(members),
      start: () => host.start(),
    };
  }

  #sleep(ms: number): Promise<undefined> {
    const { clock } = this.#parts;
    return new Promise((resolve) => void clock.at(clock.now() + msToNs(ms), () => resolve(undefined)));
  }

  #nodesThatAre(state: Member['state']): readonly NodeId[] {
    return [...this.#parts.hosts.keys()].filter((node) => this.#parts.records.of(node).member.state === state);
  }

  #host(node: NodeId): NodeHost {
    return this.#parts.hosts.get(node) ?? unknownNode(node);
  }
}

function unknownNode(node: NodeId): never {
  throw new MissingHost(node);
}

/**
 * The disk faults of a cluster with database servers. Their files are real, so their syncs can be slow, but nothing can
 * be lost. Nemeses leave these nodes out. If an edited reproduction names one, the fault is reported as ineffective.
 */
import type { DiskFaults, DiskState } from '../../../../nemesis/faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';

export class ServerDisks implements DiskFaults {
  readonly nodes: readonly NodeId[];
  readonly #disks: DiskFaults;
  readonly #ineffective: string[] = [];

  constructor(nodes: readonly NodeId[], disks: DiskFaults) {
    this.nodes = nodes;
    this.#disks = disks;
  }

  get notReached(): string {
    return `power failures and disk errors on ${this.nodes.join(' and ')}`;
  }

  takeIneffective(): readonly string[] {
    return this.#ineffective.splice(0);
  }

  readonly powerFailure = async (node: NodeId, kind: DiskState) =>
    (this.#spares(node) ? undefined : await this.#disks.powerFailure?.(node, kind)) ?? { writes: 0, bytes: 0 };

  readonly loseUnsynced = async (node: NodeId) => (await this.powerFailure(node, 'lose')).writes;

  readonly tearUnsynced = async (node: NodeId) => (await this.powerFailure(node, 'tear')).bytes;

  readonly slowSync = (node: NodeId, delayMs: number) => this.#disks.slowSync(node, delayMs);

  readonly hang = async (node: NodeId, isHung: boolean) => (await this.#disks.hang?.(node, isHung)) ?? 0;

  readonly failSync = async (node: NodeId, probability: number) =>
    probability > 0 && this.#spares(node) ? 0 : this.#disks.failSync(node, probability);

  readonly loseFsync = async (node: NodeId, probability: number) =>
    (probability > 0 && this.#spares(node) ? undefined : await this.#disks.loseFsync?.(node, probability)) ?? 0;

  readonly full = async (node: NodeId, isFull: boolean) =>
    isFull && this.#spares(node) ? 0 : this.#disks.full(node, isFull);

  #spares(node: NodeId): boolean {
    if (!this.nodes.includes(node)) return false;
    this.#ineffective.push(
      `${node} runs a database server, whose disk cannot fail in the simulation: choose --env local`,
    );
    return true;
  }
}

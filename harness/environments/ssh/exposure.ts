/** Tells the user what runs as root on a machine, and what is kept from it. Each sentence is told once. */
import type { NodeId } from '../../../targets/runtime.ts';
import type { DeployRequest } from '../environment.ts';

export class Exposure {
  readonly #node: NodeId;
  readonly #host: string;
  readonly #warn: DeployRequest['warn'];
  readonly #told = new Set<string>();

  constructor(node: NodeId, host: string, warn: DeployRequest['warn']) {
    this.#node = node;
    this.#host = host;
    this.#warn = warn;
  }

  root(reason: string): void {
    this.#tell(`${this.#node} runs as root on ${this.#host}, because ${reason}`);
  }

  withheld(paths: readonly string[]): void {
    this.#tell(
      `not copying ${paths.join(', ')} to ${this.#host}, because such files hold credentials: if nodes need one, name it, as in --ssh-copy .,.env`,
    );
  }

  #tell(text: string): void {
    if (this.#told.has(text)) return;
    this.#told.add(text);
    this.#warn?.(this.#node, text);
  }
}

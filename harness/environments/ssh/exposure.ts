/** Tells the user what a run leaves open on a machine. Each sentence is told once. */
import { basename, sep } from 'node:path';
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

  open(ports: readonly number[], reason: string): void {
    const which = `${ports.length === 1 ? 'port' : 'ports'} ${ports.join(', ')}`;
    this.#tell(`anyone who reaches ${this.#host} can connect to ${this.#node} on ${which}, because ${reason}`);
  }

  root(reason: string): void {
    this.#tell(`${this.#node} runs as root on ${this.#host}, because ${reason}`);
  }

  copied(paths: readonly string[]): void {
    const files = paths.filter(
      (path) => /^\.env(?:\.|$)/.test(basename(path)) && !path.split(sep).includes('node_modules'),
    );
    if (files.length === 0) return;
    this.#tell(
      `copying ${files.join(', ')} to ${this.#host} until the run ends: to leave out secrets, name what nodes need with --ssh-copy`,
    );
  }

  #tell(text: string): void {
    if (this.#told.has(text)) return;
    this.#told.add(text);
    this.#warn?.(this.#node, text);
  }
}

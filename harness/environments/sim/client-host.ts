import type { NodeId } from '../../../targets/runtime.ts';
import { Host, type HostEvent } from './host.ts';

/**
 * The host of a client. It is never killed. Client code uses promises, and its errors are errors of the harness.
 */
export class ClientHost extends Host {
  #isInUse = true;

  get isInUse(): boolean {
    return this.#isInUse;
  }

  /** Removes the client from the view. Held events run now and still count, but the client ignores them. */
  release(): void {
    this.#isInUse = false;
    this.unpause();
  }

  override send(to: NodeId, message: Uint8Array, sendingNs?: number): void {
    this.context.budget?.addRequest();
    super.send(to, message, sendingNs);
  }

  override pause(): boolean {
    return this.#isInUse && super.pause();
  }

  protected override execute(event: HostEvent): boolean {
    event.run();
    return true;
  }
}

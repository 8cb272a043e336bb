import type { Claimed } from '../histories/vocabularies.ts';
import { DidNotHappen } from './client.ts';

/** What a client knows about each lock that it holds, by resource. */
export class HeldLocks<T> extends Map<string, T> {
  /** Fails without a request if this client does not hold the lock. */
  of({ resource, owner }: Claimed): T {
    const held = this.get(resource);
    if (held === undefined) throw new DidNotHappen(`${resource} is not held by ${owner}`);
    return held;
  }

  /** Like `of`, and forgets the lock. */
  take(claimed: Claimed): T {
    const held = this.of(claimed);
    this.delete(claimed.resource);
    return held;
  }
}

/**
 * The counters that a leader increments. It writes in a transaction, on the condition that the entry of its lock still
 * exists. No other client can create the same entry again, because its number is never used twice.
 */
import type { Counters } from '../kv/counter-leader.ts';
import { withoutEffect } from '../without-effect.ts';
import type { ZooKeeperLocks } from './locks.ts';
import { ANY_VERSION, check, getData, multi, setData, sync } from './requests.ts';
import { ifThere, type Sessions } from './sessions.ts';

export class ZooKeeperCounters implements Counters {
  readonly #sessions: Sessions;
  readonly #locks: ZooKeeperLocks;
  readonly #writesIfElected: boolean;

  constructor(sessions: Sessions, locks: ZooKeeperLocks, writesIfElected: boolean) {
    this.#sessions = sessions;
    this.#locks = locks;
    this.#writesIfElected = writesIfElected;
  }

  async read(resource: string): Promise<number> {
    const path = pathOf(resource);
    await withoutEffect(this.#sessions.send(sync(path)));
    return Number((await ifThere(withoutEffect(this.#sessions.send(getData(path)))))?.data ?? 0);
  }

  async write(resource: string, value: number): Promise<boolean> {
    const held = this.#locks.held(resource);
    if (held === undefined) return false;
    const path = pathOf(resource);
    await this.#sessions.createOnce(path);
    const condition = this.#writesIfElected ? [check(held.path, ANY_VERSION)] : [];
    // The session of the lock may have ended. The counter belongs to no session.
    const written = this.#sessions.send(multi([...condition, setData(path, String(value), ANY_VERSION)]));
    return (await ifThere(written)) !== undefined;
  }
}

const pathOf = (resource: string): string => `/counter-${encodeURIComponent(resource)}`;

/**
 * A directory of running instances in ZooKeeper. Each instance has an ephemeral entry in a session of its own, which only
 * its announcements keep alive. If the session has ended, the instance registers anew. Not to notice the end of a session
 * is a frequent mistake: the instance then disappears, and does not know it.
 */
import type { Invocation, Output } from '../../histories/op.ts';
import type { DiscoveryOps } from '../../histories/vocabularies.ts';
import { type Client, DidNotHappen } from '../client.ts';
import { withoutEffect } from '../without-effect.ts';
import { create, getChildren, sync } from './requests.ts';
import type { Session } from './session.ts';
import { ifThere, type Sessions } from './sessions.ts';

export class ZooKeeperDiscovery implements Client<DiscoveryOps> {
  readonly #sessions: Sessions;
  readonly #renews: boolean;
  /** The session of each entry that this client has created. */
  readonly #registered = new Map<string, Session>();

  constructor(sessions: Sessions, options: { readonly renews: boolean }) {
    this.#sessions = sessions;
    this.#renews = options.renews;
  }

  async invoke({ f, value }: Invocation<DiscoveryOps>): Promise<Output<DiscoveryOps>> {
    const service = `/service-${encodeURIComponent(value.key ?? '')}`;
    if (f === 'find') return { ...value, instances: await withoutEffect(this.#instancesOf(service)) };
    const path = `${service}/${encodeURIComponent(value.instance)}`;
    if (!(await this.#isRegistered(path))) await this.#register(service, path, value.ttlMs);
    return value;
  }

  close(): void {
    for (const session of this.#registered.values()) session.abandon();
  }

  async #instancesOf(service: string): Promise<readonly string[]> {
    await this.#sessions.send(sync(service));
    const names = (await ifThere(this.#sessions.send(getChildren(service)))) ?? [];
    return names.map(decodeURIComponent);
  }

  async #isRegistered(path: string): Promise<boolean> {
    const session = this.#registered.get(path);
    if (session === undefined) return false;
    if (!this.#renews) return true;
    try {
      await this.#sessions.renew(session, path);
      return true;
    } catch (error) {
      if (!(error instanceof DidNotHappen)) throw error;
      session.abandon();
      this.#registered.delete(path);
      return false;
    }
  }

  async #register(service: string, path: string, ttlMs: number): Promise<void> {
    const session = this.#sessions.begin(ttlMs);
    try {
      await this.#sessions.createBelow(service, create(path, '', { ephemeral: true }), session);
      session.stopPings();
      this.#registered.set(path, session);
    } catch (error) {
      session.abandon();
      throw error;
    }
  }
}

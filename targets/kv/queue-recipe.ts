/**
 * A queue of tasks, built out of the operations of a key-value store. A worker claims a task with a key that belongs to a
 * lease, works, and removes the task on the condition that its claim still stands. So a task of a worker that has crashed,
 * or that is too slow, goes to another one, and each task is finished once.
 */
import type { RecipeHost } from '../../harness/workloads/workload.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { Element, KeyVersion, MvccOps, QueueOps } from '../../histories/vocabularies.ts';
import { type Client, DidNotHappen } from '../client.ts';
import { RecipeStore } from './recipe.ts';
import { withoutEffect } from '../without-effect.ts';
import { workOn } from './work.ts';

export class QueueRecipe implements Client<QueueOps> {
  readonly #store: RecipeStore;
  readonly #host: RecipeHost;

  constructor(store: Client<MvccOps>, host: RecipeHost) {
    this.#store = new RecipeStore(store, host);
    this.#host = host;
  }

  async invoke({ f, value }: Invocation<QueueOps>): Promise<Output<QueueOps>> {
    const queue = `queue/${value.key ?? ''}/`;
    if (f === 'dequeue') return { ...value, value: await this.#finishNext(queue) };
    // Tasks are in the order of their keys.
    const key = `${queue}task/${String(value.value).padStart(12, '0')}`;
    await this.#store.call('put', { key, value: JSON.stringify(value.value) });
    return value;
  }

  close(): void | Promise<void> {
    return this.#store.close();
  }

  /** Returns null if there is no task. */
  async #finishNext(queue: string): Promise<Element | null> {
    const { found } = await withoutEffect(this.#store.call('range', { prefix: queue }));
    const tasks = found.filter(({ key }) => !key.endsWith(CLAIM));
    if (tasks.length === 0) return null;
    const keys = new Set(found.map(({ key }) => key));
    const task = tasks.find(({ key }) => !keys.has(key + CLAIM));
    if (task === undefined) throw new DidNotHappen('other workers have claimed all tasks');
    await (this.#host.settings['remove-task'] === 'at-claim' ? this.#removeAndWork(task) : this.#workAndRemove(task));
    return JSON.parse(task.value ?? 'null');
  }

  async #workAndRemove({ key, create }: KeyVersion): Promise<void> {
    const claim = key + CLAIM;
    const lease = await this.#store.grant(Number(this.#host.settings['ttl-ms']));
    const claimed = await withoutEffect(
      this.#store.call('txn', {
        compare: [
          [key, 'create', '=', create],
          [claim, 'create', '=', 0],
        ],
        success: [['put', claim, this.#host.self, lease]],
        failure: [],
      }),
    );
    if (!claimed.succeeded) throw new DidNotHappen('another worker has claimed the task');
    await workOn(this.#host);
    const isMine = [claim, 'create', '=', claimed.revision] as const;
    const { succeeded } = await this.#store.call('txn', {
      compare: this.#host.settings['remove-task'] === 'always' ? [] : [isMine],
      success: [
        ['remove', key],
        ['remove', claim],
      ],
      failure: [],
    });
    if (!succeeded) throw new DidNotHappen('the claim has ended');
    await this.#store.revoke(lease);
  }

  /** A frequent mistake: if the worker crashes, the task is lost. */
  async #removeAndWork({ key, create }: KeyVersion): Promise<void> {
    const { succeeded } = await this.#store.call('txn', {
      compare: [[key, 'create', '=', create]],
      success: [['remove', key]],
      failure: [],
    });
    if (!succeeded) throw new DidNotHappen('another worker has taken the task');
    await workOn(this.#host);
  }
}

/** What the key of a claim has behind the key of its task. */
const CLAIM = '/claim';

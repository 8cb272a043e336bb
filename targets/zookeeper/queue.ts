/**
 * A queue of tasks in ZooKeeper. Each task is an entry with a number. A worker claims it with an ephemeral entry beside it,
 * in a session of its own, and deletes both in one transaction. ZooKeeper refuses requests of a session that has ended, so
 * a worker that was too slow cannot finish the task of another one.
 */
import type { RecipeHost } from '../../harness/workloads/workload.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { Element, QueueOps } from '../../histories/vocabularies.ts';
import { type Client, DidNotHappen } from '../client.ts';
import { withoutEffect } from '../without-effect.ts';
import { workOn } from '../kv/work.ts';
import {
  ANY_VERSION,
  check,
  create,
  createInTransaction,
  getChildren,
  getData,
  multi,
  remove,
  sync,
} from './requests.ts';
import { ifThere, type Sessions } from './sessions.ts';

type Host = Pick<RecipeHost, 'random' | 'settings' | 'timers'>;

export class ZooKeeperQueue implements Client<QueueOps> {
  readonly #sessions: Sessions;
  readonly #host: Host;

  constructor(sessions: Sessions, host: Host) {
    this.#sessions = sessions;
    this.#host = host;
  }

  async invoke({ f, value }: Invocation<QueueOps>): Promise<Output<QueueOps>> {
    const queue = `/queue-${encodeURIComponent(value.key ?? '')}`;
    if (f === 'dequeue') return { ...value, value: await this.#finishNext(queue) };
    const task = create(`${queue}/task-`, JSON.stringify(value.value), { sequential: true });
    await this.#sessions.createBelow(queue, task);
    return value;
  }

  /** Sessions of claims end with their operation. */
  close(): void {}

  /** Returns null if there is no task. */
  async #finishNext(queue: string): Promise<Element | null> {
    const names = new Set(await withoutEffect(this.#namesIn(queue)));
    const tasks = [...names].filter((name) => !name.endsWith(CLAIM)).toSorted();
    if (tasks.length === 0) return null;
    const name = tasks.find((task) => !names.has(task + CLAIM));
    if (name === undefined) throw new DidNotHappen('other workers have claimed all tasks');
    const task = `${queue}/${name}`;
    const { data } = await withoutEffect(this.#sessions.send(getData(task)));
    await (this.#host.settings['remove-task'] === 'at-claim' ? this.#removeAndWork(task) : this.#workAndRemove(task));
    return JSON.parse(data);
  }

  async #namesIn(queue: string): Promise<readonly string[]> {
    await this.#sessions.send(sync(queue));
    return (await ifThere(this.#sessions.send(getChildren(queue)))) ?? [];
  }

  async #workAndRemove(task: string): Promise<void> {
    const claim = task + CLAIM;
    const session = this.#sessions.begin(Number(this.#host.settings['ttl-ms']));
    try {
      const claiming = multi([check(task, ANY_VERSION), createInTransaction(claim, { ephemeral: true })]);
      await withoutEffect(this.#sessions.in(session, claiming));
      // The claim ends if the worker is too slow.
      session.stopPings();
      await workOn(this.#host);
      if (this.#host.settings['remove-task'] === 'always')
        await ifThere(this.#sessions.send(remove(task, ANY_VERSION)));
      else await this.#sessions.in(session, multi([remove(claim, ANY_VERSION), remove(task, ANY_VERSION)]));
    } finally {
      session.abandon();
    }
  }

  /** A frequent mistake: if the worker crashes, the task is lost. */
  async #removeAndWork(task: string): Promise<void> {
    await this.#sessions.send(remove(task, ANY_VERSION));
    await workOn(this.#host);
  }
}

/** What the name of a claim has behind the name of its task. */
const CLAIM = '-claim';

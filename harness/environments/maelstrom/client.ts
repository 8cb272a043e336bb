/** A client that speaks Maelstrom's protocol. It has one open request, never repeats it, and stays with its node. */
import type { AnyClient } from '../../../targets/client.ts';
import type { Runtime } from '../../../targets/runtime.ts';
import { parseJson } from '../../core/input.ts';
import { stringifyJson } from '../../core/json.ts';
import type { Body, MaelstromWorkload } from '../../workloads/maelstrom/index.ts';
import type { ClientOpening } from '../environment.ts';
import type { Incarnation } from '../sim/host.ts';
import type { Traffic } from './traffic.ts';

interface ClientParts extends ClientOpening {
  readonly workload: MaelstromWorkload;
  readonly traffic: Traffic;
}

export function clientOf(incarnation: Incarnation, { node, timeoutMs, workload, traffic }: ClientParts): AnyClient {
  const { self, network, timers }: Runtime = incarnation.runtime;
  const open = new Map<unknown, (answer: Body) => void>();
  let lastId = 0;
  // The first answer counts, from whichever node. A leader may answer a request that a follower has passed on.
  network.receive((from, bytes) => {
    const answer = parseJson(traffic.receive(from, self, bytes)) as Body;
    open.get(answer.in_reply_to)?.(answer);
  });
  const request = (body: Body): Promise<Body> =>
    new Promise((resolve, reject) => {
      const id = ++lastId;
      const timer = timers.after(timeoutMs, () => {
        open.delete(id);
        reject(new Error(`${node} did not answer ${String(body.type)} within ${timeoutMs} ms`));
      });
      open.set(id, (answer) => {
        open.delete(id);
        timer.cancel();
        resolve(answer);
      });
      const send = (): void => traffic.send({ src: self, dest: node, body: stringifyJson({ ...body, msg_id: id }) });
      if (incarnation.host.paused) incarnation.handle(send);
      else send();
    });
  return { invoke: (invocation) => workload.invoke(request, invocation), close: () => undefined };
}

/** A client that speaks Maelstrom's protocol. It has one open request, never repeats it, and stays with its node. */
import type { AnyClient } from '../../../targets/client.ts';
import type { Runtime } from '../../../targets/runtime.ts';
import { excerptOf, shortened } from '../../core/errors.ts';
import { parseJson } from '../../core/input.ts';
import { stringifyJson } from '../../core/json.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { printable } from '../../core/wording.ts';
import type { Body, MaelstromWorkload } from '../../workloads/maelstrom/index.ts';
import type { ClientOpening } from '../environment.ts';
import type { Incarnation } from '../sim/host.ts';
import type { Traffic } from './traffic.ts';

interface ClientParts extends ClientOpening {
  readonly workload: MaelstromWorkload;
  readonly traffic: Traffic;
}

/** Verdicts quote 200 characters of an error, and the advice must be among them. */
const MAX_QUOTED_LENGTH = 90;

export function clientOf(incarnation: Incarnation, { node, timeoutMs, workload, traffic }: ClientParts): AnyClient {
  const { self, network, timers }: Runtime = incarnation.runtime;
  const open = new Map<unknown, (answer: Body) => void>();
  /** Their answers may still come. */
  const givenUp = new Set<unknown>();
  let lastId = 0;
  /** What is wrong with the last message that answered no request, since the present one began. */
  let stray: string | undefined;
  // The first answer counts, from whichever node. A leader may answer a request that a follower has passed on.
  network.receive((from, bytes) => {
    const text = traffic.receive(from, self, bytes);
    const answer = parseJson(text) as Body;
    const finish = open.get(answer.in_reply_to);
    if (finish !== undefined) finish(answer);
    else if (!givenUp.has(answer.in_reply_to))
      stray = `${from} sent ${printable(shortened(hideSecrets(text), MAX_QUOTED_LENGTH))}, ${mismatchOf(answer, lastId)}`;
  });
  const request = (body: Body): Promise<Body> =>
    new Promise((resolve, reject) => {
      const id = ++lastId;
      stray = undefined;
      const timer = timers.after(timeoutMs, () => {
        open.delete(id);
        givenUp.add(id);
        reject(new Error(stray ?? `${node} did not answer ${String(body.type)} within ${timeoutMs} ms`));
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
  return { invoke: (invocation) => workload.invoke(request, invocation), answeredBy: node, close: () => undefined };
}

/** Why a message does not answer the request with this `msg_id`. */
function mismatchOf({ in_reply_to: given }: Body, id: number): string {
  if (given === undefined) return `which has no in_reply_to: set it to the msg_id of the request, ${id}`;
  if (typeof given !== 'number')
    return `whose in_reply_to ${excerptOf(given)} is no number: set it to the msg_id of the request, ${id}`;
  // The network may have duplicated it, so the node need not be wrong.
  if (Number.isInteger(given) && given >= 1 && given < id)
    return `which answers request ${given} again, and no answer with in_reply_to ${id} came`;
  return `whose in_reply_to is ${given}: set it to the msg_id of the request, ${id}`;
}

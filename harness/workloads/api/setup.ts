/**
 * Sends the requests with `once`, one after the other, before the load, a reproduction or episodes. They have the same
 * numbers and inputs in each run, so a reproduction can refer to them without containing them.
 */
import type { RequestInput } from '../../../histories/api-requests.ts';
import type { Invocation } from '../../../histories/op.ts';
import type { ApiRequests } from '../../../targets/api-definition.ts';
import { randomOf } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import type { CompanionHost, LoadOptions } from '../workload.ts';
import { Inputs } from './inputs.ts';
import { onceIn, shapesOf } from './shapes.ts';

type Send = (invocation: Invocation) => Promise<'ok' | 'fail' | 'info'>;
type Options = Pick<CompanionHost, 'clock'> & Pick<LoadOptions, 'keyPrefix'>;

/** After a refusal: a worker may have to finish with the object of the request before. */
const AGAIN_MS = [1_000, 4_000];

/** Resolves with whether all have succeeded. */
export async function sendSetup(requests: ApiRequests, send: Send, { clock, keyPrefix }: Options): Promise<boolean> {
  const [shapes, names] = [shapesOf(requests), onceIn(requests)];
  const drawing = new Inputs(shapes, keyPrefix);
  for (const shape of shapes.filter(({ name }) => names.includes(name))) {
    const { name: f, setup: uses, definition } = shape;
    const request = names.indexOf(f) + 1;
    const inputs = drawing.draw(shape, { request, random: randomOf(0).fork(f), keyOf: () => request });
    const value: RequestInput = { request, inputs, ...(Object.keys(uses).length > 0 && { uses }), once: true };
    let outcome = await send({ f, value });
    for (const waitMs of AGAIN_MS) {
      if (outcome !== 'fail') break;
      await new Promise<void>((resolve) => void clock.at(clock.now() + msToNs(waitMs), resolve));
      outcome = await send({ f, value });
    }
    for (let retry = 1; outcome === 'info' && retry <= (definition.retry ?? 0); retry++) {
      outcome = await send({ f, value: { ...value, retry } });
    }
    if (outcome !== 'ok') return false;
  }
  return true;
}

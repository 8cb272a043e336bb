/**
 * The requests after all faults are healed. Each client must be served once more. Then one client tries the requests that
 * have not succeeded yet, so that a short run is not unknown by chance.
 */
import type { RequestOps } from '../../../histories/api-requests.ts';
import type { Invocation } from '../../../histories/op.ts';
import type { Random } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import { from, unfold } from '../../generators/basic.ts';
import { phases } from '../../generators/composition.ts';
import type { Generator } from '../../generators/generator.ts';
import { clients, eachThread, onThreads } from '../../generators/threads.ts';
import { delay, limit, nothing, until } from '../../generators/timing.ts';
import { RETRY_DELAY_MS } from '../ending.ts';
import type { FinalOptions } from '../workload.ts';
import { Inputs } from './inputs.ts';
import { isRefusal, Ledger } from './ledger.ts';
import type { RequestShape } from './shapes.ts';

type Request = Invocation<RequestOps>;

/** For a request that has never succeeded. */
const MAX_ATTEMPTS = 10;

export function lastRequests(shapes: readonly RequestShape[], options: FinalOptions): Generator<Request> {
  const { history = [], keyPrefix } = options;
  const ledger = new Ledger(history);
  const inputs = new Inputs(shapes, keyPrefix);
  const hasSucceeded = ({ name }: RequestShape): boolean => ledger.latest(name) !== undefined;
  const draw = (shape: RequestShape, random: Random): Request | null => {
    const uses = shape.uses.map((name) => [name, ledger.latest(name)?.request] as const);
    if (uses.some(([, used]) => used === undefined)) return null;
    const request = ledger.nextNumber;
    const drawn = inputs.draw(shape, { request, random, keyOf: () => request });
    const earlier = Object.fromEntries(uses.map(([name, used]) => [name, Number(used)]));
    return { f: shape.name, value: { request, inputs: drawn, ...(uses.length > 0 && { uses: earlier }) } };
  };
  const spaced = (requests: Generator<Request>) => delay(msToNs(RETRY_DELAY_MS), requests);
  const working = shapes.filter((shape) => shape.uses.length === 0 && hasSucceeded(shape));
  const served = until<RequestOps>(
    // The interpreter has just recorded this event.
    ({ type }) => type === 'ok' || isRefusal(history.at(-1)),
    spaced(
      unfold(null, {
        next(state, { random }, thread) {
          const shape = working[Number(thread) % working.length];
          const op = shape && draw(shape, random);
          return op ? { op, state } : null;
        },
      }),
    ),
  );
  const missing = shapes.map((shape) =>
    hasSucceeded(shape)
      ? nothing
      : limit(MAX_ATTEMPTS, spaced(from(({ random }) => (hasSucceeded(shape) ? null : draw(shape, random))))),
  );
  return clients(
    phases(
      eachThread(served),
      onThreads((thread) => thread === 0, phases(...missing)),
    ),
  );
}

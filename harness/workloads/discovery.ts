/**
 * The discovery workload: instances of services announce themselves again and again, and look for others. An instance
 * must be found as long as its last announcement is valid. At the end, the instances of the load must have disappeared.
 */
import { discoveryChecker } from '../../checkers/coordination/discovery.ts';
import type { Invocation } from '../../histories/op.ts';
import type { DiscoveryOps } from '../../histories/vocabularies.ts';
import { objectOf } from '../core/json.ts';
import { msToNs } from '../core/time.ts';
import { from, react } from '../generators/basic.ts';
import { sequence } from '../generators/composition.ts';
import type { Generator, GeneratorContext, Thread } from '../generators/generator.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { RETRY_DELAY_MS, retryUntilOk } from './ending.ts';
import { keyIn } from './final-keys.ts';
import { ttlOf } from './lock.ts';
import type { Workload } from './workload.ts';

type Request = Invocation<DiscoveryOps>;

const ANNOUNCEMENTS_PER_TTL = 3;

export const discoveryWorkload: Workload<DiscoveryOps> = {
  name: 'discovery',
  summary: 'Instances announce themselves for some time: until then, all clients must find them.',
  inputs: ({ fields, key, text, milliseconds }) => ({
    announce: fields({ key, instance: text, ttlMs: milliseconds }),
    find: fields({ key }),
  }),
  answerFields: { find: ['instances'] },
  generator: ({ keyCount, settings }) => eachThread(instance(keyCount, ttlOf(settings))),
  finalGenerator({ keyCount, settings }) {
    const announcements = from<Request>((context, thread) => announce(FINAL, ttlOf(settings), context, thread));
    const finds = from<Request>(() => ({ f: 'find', value: { key: FINAL } }));
    const own = eachThread(sequence(retryUntilOk(announcements), retryUntilOk(finds)));
    return clients(sequence(own, untilGone(keyCount)));
  },
  finalKeys: {
    keysOf: keyIn('key', { reads: ['find'], writes: ['announce'] }),
    write: (key, { last, owner }) => ({ f: 'announce', value: { ...objectOf(last.value), key, instance: owner } }),
  },
  checkers: () => [discoveryChecker],
};

const FINAL = 'final';
const serviceNamed = (index: number): string => `service-${index}`;

const announce = (key: string, ttlMs: number, context: GeneratorContext, thread: Thread): Request => ({
  f: 'announce',
  value: { key, instance: String(context.process(thread)), ttlMs },
});

/** Announces the client whenever a third of the TTL is over, and looks for instances in between. */
function instance(services: number, ttlMs: number): Generator<Request> {
  return react<DiscoveryOps, { readonly announceAt: number }>(
    { announceAt: 0 },
    {
      next(state, context, thread) {
        const service = serviceNamed(Number(thread) % services);
        if (context.time >= state.announceAt) return { op: announce(service, ttlMs, context, thread), state };
        return { op: { f: 'find', value: { key: serviceNamed(context.random.int(services)) } }, state };
      },
      update(state, { f, type, time }) {
        if (f !== 'announce' || type !== 'invoke') return state;
        return { announceAt: time + msToNs(ttlMs / ANNOUNCEMENTS_PER_TTL) };
      },
    },
  );
}

/** Looks for the instances of each service until there are none. They no longer announce themselves. */
function untilGone(services: number): Generator<Request> {
  return react<DiscoveryOps, { readonly service: number; readonly notBefore: number }>(
    { service: 0, notBefore: 0 },
    {
      next: (state) =>
        state.service === services
          ? null
          : { op: { f: 'find', value: { key: serviceNamed(state.service) } }, state, at: state.notBefore },
      update(state, event) {
        if (event.type === 'invoke' || event.f !== 'find') return state;
        const isGone = event.type === 'ok' && event.output.instances.length === 0;
        const isCurrent = event.input.key === serviceNamed(state.service);
        if (isGone && isCurrent) return { service: state.service + 1, notBefore: 0 };
        return { ...state, notBefore: event.time + msToNs(RETRY_DELAY_MS) };
      },
    },
  );
}

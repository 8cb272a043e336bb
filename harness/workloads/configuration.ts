/**
 * The configuration workload: clients follow configurations while others change them. Each follower must get every change.
 * At the end, every client must make a change and follow it.
 */
import { configurationChecker } from '../../checkers/coordination/configuration.ts';
import type { Invocation } from '../../histories/op.ts';
import type { ConfigurationOps } from '../../histories/vocabularies.ts';
import { unfold } from '../generators/basic.ts';
import { sequence } from '../generators/composition.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { finalValue, retryUntilOk } from './ending.ts';
import { keyIn } from './final-keys.ts';
import type { Workload } from './workload.ts';

type Request = Invocation<ConfigurationOps>;

const FOLLOW_SHARE = 0.2;
const FOLLOW_MS = 400;
const follow = (key: string): Request => ({ f: 'follow', value: { key, forMs: FOLLOW_MS } });

export const configurationWorkload: Workload<ConfigurationOps> = {
  name: 'configuration',
  summary: 'Clients follow configurations while others change them: each follower must get every change.',
  inputs: ({ fields, key, whole, milliseconds }) => ({
    change: fields({ key, value: whole }),
    follow: fields({ key, forMs: milliseconds }),
  }),
  generator: ({ keyCount }) =>
    unfold<number, Request>(1, {
      next(value, { random }) {
        const key = `configuration-${random.int(keyCount)}`;
        if (random.chance(FOLLOW_SHARE)) return { op: follow(key), state: value };
        return { op: { f: 'change', value: { key, value } }, state: value + 1 };
      },
    }),
  finalGenerator: () => clients(eachThread(sequence(retryUntilOk(lastChanges), retryUntilOk(lastFollows)))),
  finalKeys: {
    keysOf: keyIn('key', { reads: ['follow'], writes: ['change'] }),
    read: (key) => follow(String(key)),
    write: (key, { value }) => ({ f: 'change', value: { key, value } }),
  },
  checkers: () => [configurationChecker],
};

const FINAL = 'final';

const lastChanges = unfold<number, Request>(0, {
  next: (attempt, _context, thread) => ({
    op: { f: 'change', value: { key: FINAL, value: finalValue(thread, attempt) } },
    state: attempt + 1,
  }),
});

const lastFollows = unfold<null, Request>(null, { next: (state) => ({ op: follow(FINAL), state }) });

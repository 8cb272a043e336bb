/**
 * The target `redlock`: a lock on independent servers, as in "Distributed Locks with Redis". The servers are programs
 * that behave like Redis, so that the simulation can run them. `redlock-redis` has real ones.
 */
import { defineTarget } from '../definition.ts';
import type { Settings } from '../settings.ts';
import { redlockBugs } from './bugs.ts';
import { claims } from './claims.ts';
import { RedlockClient, serverTimeoutMs } from './client.ts';
import { decode, messageName } from './messages.ts';
import { RedlockNode } from './node.ts';
import { REDLOCK_RULES, type RedlockRules } from './rules.ts';
import { serversOf } from './servers.ts';
import { situations } from './situations.ts';

const rulesOf = (bug: string | undefined): RedlockRules => ({
  ...REDLOCK_RULES,
  ...redlockBugs.find(({ name }) => name === bug)?.overrides,
});

const isCareful = ({ holder }: Settings): boolean => holder !== 'trusting';
const ttlMsOf = (settings: Settings): number => Number(settings['ttl-ms']);

export const redlock = defineTarget({
  name: 'redlock',
  summary: 'Redlock: a lock that a majority of independent servers grants, for a time',
  workloads: ['exclusive-lock'],
  nodes: 3,
  settings: {
    restart: {
      kind: 'choice',
      describe:
        'whether a restarted server, which has forgotten its locks, stays away for a TTL (delayed) or not (at-once)',
      values: ['delayed', 'at-once'],
      fallback: 'delayed',
    },
  },
  bugs: redlockBugs,
  claims,
  situations,
  variants: [
    {
      workloads: ['exclusive-lock'],
      settings: { 'ttl-ms': [300, 500, 2_000] },
      faults: ['partition:majority-minority+clients', 'pause', 'pause:clients', 'kill'],
    },
  ],
  start(runtime, { bug, settings }) {
    const restartDelayMs = settings.restart === 'at-once' ? 0 : ttlMsOf(settings);
    return new RedlockNode(runtime, { rules: rulesOf(bug), restartDelayMs });
  },
  messageName,
  decodeMessage: decode,
  open: ({ runtime, settings, timeoutMs, bug, zones }) =>
    new RedlockClient({
      host: runtime,
      // A round trip to another zone can take longer than the usual timeout.
      servers: serversOf(runtime, serverTimeoutMs(ttlMsOf(settings)) * (zones === undefined ? 1 : 2)),
      rules: rulesOf(bug),
      isCareful: isCareful(settings),
      timeoutMs,
      close() {},
    }),
});

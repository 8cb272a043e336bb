/** Keeps leases as entries of a cache, which expire. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LRUCache } from 'lru-cache';
import { isFaulty, serve } from './serve.mjs';

// The mistake: a renewal replaces the entry, but keeps its old expiry.
const leases = new LRUCache({ max: 1000, ttlAutopurge: true, noUpdateTTL: isFaulty });
let lastToken = 0;

function tryAcquire({ resource, owner, ttlMs }) {
  if (leases.has(resource)) return { token: null };
  leases.set(resource, { owner, token: ++lastToken }, { ttl: ttlMs });
  return { token: lastToken, waitedMs: 0 };
}

async function acquire(request) {
  const start = performance.now();
  for (let waitedMs = 0; waitedMs <= request.timeoutMs; waitedMs = performance.now() - start) {
    const { token } = tryAcquire(request);
    if (token !== null) return { token, waitedMs };
    await sleep(20);
  }
  return { token: null };
}

const asHolder = (act) => (request) => {
  const lease = leases.get(request.resource);
  if (lease?.owner !== request.owner) return { token: null };
  act(request, lease);
  return { token: lease.token };
};

serve({
  tryAcquire,
  acquire,
  renew: asHolder(({ resource, ttlMs }, lease) => leases.set(resource, lease, { ttl: ttlMs })),
  release: asHolder(({ resource }) => leases.delete(resource)),
  crash: asHolder(() => {}),
});

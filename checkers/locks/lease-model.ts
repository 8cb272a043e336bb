/**
 * The sequential specification of a lock with leases. It does not know time, so a holder may lose the lock at any
 * moment, and only the order is checked. Each grant has a greater token than all before it. Only the newest grant can
 * be renewed or released, and only until it was released. Refusals are always legal, because another client may hold
 * the lock without having received the answer.
 */
import type { Operation } from '../../histories/op.ts';
import type { LockServiceOps, Owner } from '../../histories/vocabularies.ts';
import type { Model } from '../models/model.ts';

type LeaseOps = Pick<LockServiceOps, 'tryAcquire' | 'acquire' | 'renew' | 'release' | 'info'>;

/** The newest grant that a client has received or read. */
interface NewestGrant {
  readonly token: number;
  readonly owner: Owner | null;
  readonly isReleased: boolean;
}

export const leaseModel: Model<LeaseOps, NewestGrant> = {
  name: 'lock with leases',
  summary: 'A lock whose grants have increasing tokens; only the newest grant can be renewed or released.',
  fs: ['tryAcquire', 'acquire', 'renew', 'release', 'info'],
  init: () => ({ token: -Infinity, owner: null, isReleased: true }),
  step,
  key: ({ token, owner, isReleased }) => `${token} ${JSON.stringify(owner)} ${isReleased}`,
  partition: ({ input }) => input.resource,
  readonly: (operation) =>
    operation.outcome === 'info'
      ? operation.f !== 'release'
      : operation.f === 'info' && operation.output.holder === null,
  describe: (operation) => `${operation.f} ${operation.input.resource} -> ${answer(operation)}`,
  describeState: ({ token, owner, isReleased }) =>
    owner === null
      ? 'never granted'
      : isReleased
        ? `released, newest token ${token}`
        : `token ${token} of client ${owner}`,
};

function step(state: NewestGrant, operation: Operation<LeaseOps>): readonly NewestGrant[] {
  const isCurrent = (owner: Owner, token: number): boolean =>
    token === state.token && owner === state.owner && !state.isReleased;
  const released = { ...state, isReleased: true };
  switch (operation.f) {
    case 'tryAcquire':
    case 'acquire': {
      // Unknown outcome: if the lock was granted, no client knows of it.
      if (operation.outcome === 'info') return [state];
      const { owner, token } = operation.output;
      return token > state.token ? [{ token, owner, isReleased: false }] : [];
    }
    case 'renew':
      if (operation.outcome === 'info') return [state];
      return isCurrent(operation.input.owner, operation.output.token) ? [state] : [];
    case 'release':
      if (operation.outcome === 'info') return isCurrent(operation.input.owner, state.token) ? [released] : [];
      return isCurrent(operation.input.owner, operation.output.token) ? [released] : [];
    case 'info': {
      if (operation.outcome === 'info' || operation.output.holder === null) return [state];
      const { owner, token } = operation.output.holder;
      if (isCurrent(owner, token)) return [state];
      return token > state.token ? [{ token, owner, isReleased: false }] : [];
    }
  }
}

function answer(operation: Operation<LeaseOps>): string {
  if (operation.outcome === 'info') return '?';
  if (operation.f === 'info')
    return operation.output.holder === null ? 'free' : `token ${operation.output.holder.token}`;
  return `token ${operation.output.token}`;
}

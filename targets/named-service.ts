/** A part of a system whose nodes have roles, such as its API, its workers or its database, as plans and nemeses see it. */
import type { NodeId } from './runtime.ts';

/** A service of a target, with the names of its replicas. */
export interface NamedService {
  readonly name: string;
  readonly nodes: readonly NodeId[];
  /** Clients contact a `server`. Only other services connect to a `store`, and nobody does to a `worker`. */
  readonly role: 'server' | 'worker' | 'store' | 'once';
  /** Set for a built-in service. */
  readonly use?: DatabaseName;
}

/** The name of a built-in service. */
export type DatabaseName = 'postgres' | 'redis' | 'valkey';

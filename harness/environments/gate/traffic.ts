/** What a proxy records at the gate when a failure is explained. It has passwords, so it is never stored. */
import type { Route } from './gate.ts';

export interface Traffic extends Route {
  readonly timeNs: number;
  /** Counts the connections of the run. */
  readonly connection: number;
  /** `passed` to the server, `answered` by it, or `delivered` to the node. */
  readonly way: 'passed' | 'answered' | 'delivered';
  /** As Latin-1, so that they can be sent to another process as JSON. */
  readonly bytes: string;
  /** See `Statement`. */
  readonly request?: number | undefined;
}

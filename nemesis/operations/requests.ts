/**
 * Requests that nemeses send to nodes. A cluster without a leader accepts a request later, and other faults must not wait
 * for that. So each outcome reports what was accepted or refused since the last one.
 */
import type { NodeId } from '../../targets/runtime.ts';
import type { AccessFaults } from '../faults.ts';
import type { FaultOutcome } from '../nemesis.ts';
import type { ChangeReport } from './member-changes.ts';

class Requests implements ChangeReport {
  #accepted = 0;
  #errors: string[] = [];
  #moved = { removed: [] as NodeId[], added: [] as NodeId[] };

  begin(request: Promise<unknown>): void {
    request.then(
      () => this.accepted(),
      (error: unknown) => this.failed(error instanceof Error ? error.message : String(error)),
    );
  }

  accepted(): void {
    this.#accepted++;
  }

  moved(node: NodeId, how: 'removed' | 'added'): void {
    this.#moved[how].push(node);
  }

  failed(why: string): void {
    this.#errors.push(why);
  }

  outcome(): FaultOutcome {
    const bites = this.#accepted;
    const errors = this.#errors;
    const { removed, added } = this.#moved;
    this.#accepted = 0;
    this.#errors = [];
    this.#moved = { removed: [], added: [] };
    const detail = Object.entries({ removed, added, errors }).filter(([, list]) => list.length > 0);
    return {
      bites,
      ...(detail.length > 0 && { detail: Object.fromEntries(detail) }),
      ...(removed.length + added.length > 0 && {
        effects: { 'nodes removed': removed.length, 'nodes added': added.length },
      }),
    };
  }
}

const requests = new WeakMap<AccessFaults, Map<string, Requests>>();

/** Returns the requests of a nemesis in a run. `name` is its full name. */
export function requestsOf(access: AccessFaults, name: string): Requests {
  const ofRun = requests.getOrInsert(access, new Map<string, Requests>());
  return ofRun.getOrInsertComputed(name, () => new Requests());
}

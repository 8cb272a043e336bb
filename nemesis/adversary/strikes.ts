/**
 * Writes the decisions of other nemeses for the adversary, and ends their faults. It does not choose steps or victims.
 */
import type { Fields } from '../../histories/faults.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { cueOf } from '../aiming/cue.ts';
import type { NodeEvent } from '../aiming/node-event.ts';
import { familyOf } from '../decisions/decision.ts';
import type { ReactionContext } from '../nemesis.ts';

/** A fault comes `lagMs` after this event. */
export interface Moment {
  readonly event: NodeEvent;
  readonly lagMs: number;
}

export type Crash = 'power' | 'torn' | 'kill' | 'pause';

export class Strikes {
  readonly #context: ReactionContext;
  readonly #aimedBy: string;
  /** By node or nemesis. If two faults overlapped there, the end of the first one would also end the second. */
  readonly #busyUntilMs = new Map<string, number>();
  readonly #active = new Set<string>();

  constructor(context: ReactionContext, aimedBy: string) {
    this.#context = context;
    this.#aimedBy = aimedBy;
  }

  /** Replaces the last fault of this nemesis. Without a moment, it begins at once. */
  start(nemesis: string, fields: Fields, moment?: Moment): void {
    this.#active.add(nemesis);
    const cue = moment && { cue: cueOf(moment.event, moment.lagMs) };
    this.#inject('start', nemesis, Object.assign({}, fields, cue), moment?.event);
  }

  stop(nemesis: string, fields: Fields = {}): void {
    if (this.#active.delete(nemesis)) this.#inject('stop', nemesis, fields);
  }

  /** Does nothing, and returns false, while the last fault of this nemesis lasts. */
  startFor(ms: number, nemesis: string, fields: Fields, moment?: Moment): boolean {
    const endMs = (moment?.lagMs ?? 0) + ms;
    if (!this.#claim(nemesis, endMs)) return false;
    this.start(nemesis, fields, moment);
    this.#context.after(endMs, () => this.stop(nemesis, fields));
    return true;
  }

  /** Returns the victims that no other crash has taken. */
  crash(fault: Crash, victims: readonly NodeId[], downMs: number, { event, lagMs }: Moment): readonly NodeId[] {
    const nemesis = `crash:${fault}`;
    // The history tells crashes apart by the node of their event.
    if (!this.#claim(`${nemesis} ${event.node}`, lagMs + downMs)) return [];
    const nodes = victims.filter((node) => this.#claim(node, lagMs + downMs));
    if (nodes.length > 0) this.#inject('start', nemesis, { fault, nodes, ...cueOf(event, lagMs), downMs }, event);
    return nodes;
  }

  #claim(key: string, ms: number): boolean {
    const nowMs = this.#context.steps.nowMs();
    // Not at the instant of the end, which may still be under way.
    if (nowMs < (this.#busyUntilMs.get(key) ?? 0)) return false;
    this.#busyUntilMs.set(key, nowMs + ms + 0.001);
    return true;
  }

  #inject(phase: 'start' | 'stop', nemesis: string, fields: Fields, event?: NodeEvent): void {
    const value = { nemesis, ...fields, aimedBy: this.#aimedBy };
    this.#context.inject({ f: `${phase}-${familyOf(nemesis)}`, value }, event);
  }
}

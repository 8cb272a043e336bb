/**
 * Keeps the driver of a client program out of the verdict on the recovery. A driver can stay stuck, or wait a minute before it
 * connects again, so a program whose requests go on failing is restarted, as a client in TypeScript is opened anew.
 * `client-programs.ts` makes the restart.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import { nsToSeconds, secondsToNs } from '../../core/time.ts';
import { joinNames } from '../../core/wording.ts';
import type { ClientPrograms, RunClock } from '../environment.ts';

/** The share of the time for recovery for which requests have to fail. The new process gets the rest. */
const STUCK_SHARE = 0.5;

/** A correct cluster may refuse one kind of operation for ever, so refusals count only while nothing succeeds. */
const REFUSALS = Symbol('refusals');

/** The function of an operation whose outcome was unknown, or any refused operation. */
type Kind = string | typeof REFUSALS;

interface Restart {
  readonly kind: Kind;
  readonly sinceNs: number;
  untilNs?: number;
  hasHelped?: true;
}

interface OfProgram {
  /** The last success of each function, and that of any. */
  readonly servedNs: Map<Kind, number>;
  restart?: Restart;
}

export class ClientRecovery {
  readonly #clock: Pick<RunClock, 'now'>;
  readonly #begunNs: number;
  readonly #stuckNs: number;
  readonly #programs = new Map<NodeId, OfProgram>();

  constructor(clock: Pick<RunClock, 'now'>, seconds: number) {
    this.#clock = clock;
    this.#begunNs = clock.now();
    this.#stuckNs = secondsToNs(seconds * STUCK_SHARE);
  }

  /** `node` is that of the program. */
  served(node: NodeId, f: string): void {
    const { servedNs, restart } = this.#of(node);
    servedNs.set(f, this.#clock.now()).set(REFUSALS, this.#clock.now());
    if (restart?.untilNs !== undefined && (restart.kind === f || restart.kind === REFUSALS)) restart.hasHelped = true;
  }

  /** Returns whether the program has to be restarted now, which happens once at most. */
  failed(node: NodeId, f: string, isRefusal: boolean): boolean {
    const [program, kind, nowNs] = [this.#of(node), isRefusal ? REFUSALS : f, this.#clock.now()] as const;
    if (program.restart || nowNs - (program.servedNs.get(kind) ?? this.#begunNs) < this.#stuckNs) return false;
    program.restart = { kind, sinceNs: nowNs };
    return true;
  }

  restarted(node: NodeId): void {
    const { restart } = this.#of(node);
    if (restart !== undefined) restart.untilNs = this.#clock.now();
  }

  get lostNs(): number {
    const restarts = [...this.#programs.values()].flatMap(({ restart }) => restart ?? []);
    return Math.max(0, ...restarts.map(({ sinceNs, untilNs = this.#clock.now() }) => untilNs - sinceNs));
  }

  get notes(): ClientPrograms['notes'] {
    const helped = [...this.#programs].flatMap(([node, { restart }]) => (restart?.hasHelped ? node : [])).sort();
    const seconds = nsToSeconds(this.#stuckNs);
    const ofHelped = `the client program of ${joinNames(helped)} was served only after a restart, ${seconds} s or more after the healing. Either the cluster was slow to recover, or the driver does not connect again in time.`;
    return { warnings: helped.length > 0 ? { 'restarted-client': ofHelped } : {} };
  }

  #of(node: NodeId): OfProgram {
    return this.#programs.getOrInsertComputed(node, () => ({ servedNs: new Map() }));
  }
}

/**
 * Decides whether the restart rule of a service excuses a crash, and tells the user of each that it has excused. A crash
 * without an excuse ends the node as if it had no rule, and verdict/cluster-verdicts.ts makes it a violation.
 */
import { FaultTimeline, isHealing } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { secondsToNs } from '../../core/time.ts';
import { joinNames, number, printable } from '../../core/wording.ts';
import type { RestartableCrash } from '../../environments/environment.ts';
import { reasonIn } from '../../environments/launch/failure-reason.ts';
import type { Notes, Watcher } from './watcher.ts';

/** A service has recovered if it has not crashed for this time, and for twice the time between its last crashes. */
const CALM_NS = secondsToNs(2);
/** Crashes that lie further apart are no loop. The longest delay of a restart is 2 s, and then the program has to start. */
const LONGEST_LOOP_NS = secondsToNs(5);

export class RestartRules implements Watcher {
  readonly #faults = new FaultTimeline();
  readonly #recoverySeconds: number;
  readonly #excused: RestartableCrash[] = [];
  #firstUnexcused: RestartableCrash | undefined;
  readonly #nowNs: () => number;
  /** The last crash of each node after its start, if it was excused, and for how long the node then has to stay up. */
  readonly #last = new Map<string, { readonly timeNs: number; readonly calmNs: number }>();
  #healedNs = 0;

  constructor(recoverySeconds: number, nowNs: () => number) {
    this.#recoverySeconds = recoverySeconds;
    this.#nowNs = nowNs;
  }

  record(op: Op): void {
    if (op.process === 'nemesis') this.#faults.record(op);
    if (isHealing(op, 'done')) this.#healedNs = op.time;
  }

  /** Clients may be served at once while a worker crashes at each start. The run goes on until that ends, or has no excuse. */
  isPending(): boolean {
    return this.#last.values().some(({ timeNs, calmNs }) => this.#nowNs() < Math.max(timeNs, this.#healedNs) + calmNs);
  }

  /**
   * A fault excuses until the system has had its time to recover. A service may notice a dead connection only when it next
   * uses it, and a database may refuse it for a while after its restart.
   */
  excuses(crash: RestartableCrash): boolean {
    const timeNs = this.#nowNs();
    const sinceNs = timeNs - secondsToNs(this.#recoverySeconds);
    const isExcused = crash.isOfStart || this.#faults.faults.some(({ toNs }) => toNs >= sinceNs);
    if (isExcused) this.#excused.push(crash);
    else this.#firstUnexcused ??= crash;
    const gapNs = timeNs - (this.#last.get(crash.node)?.timeNs ?? -Infinity);
    const calmNs = Math.max(CALM_NS, gapNs > LONGEST_LOOP_NS ? 0 : 2 * gapNs);
    if (isExcused && !crash.isOfStart) this.#last.set(crash.node, { timeNs, calmNs });
    else this.#last.delete(crash.node);
    return isExcused;
  }

  conclude(): Notes {
    const { start, fault } = Object.groupBy(this.#excused, ({ isOfStart }) => (isOfStart ? 'start' : 'fault'));
    const other = this.#firstUnexcused;
    return {
      warnings: {
        ...(other && {
          'crash-without-fault': `A restart rule does not excuse the crash of ${other.node}, because there was no fault then or in the ${this.#recoverySeconds} s before.`,
        }),
        ...(start && { 'crash-at-start': excusedText(start, 'during the start') }),
        ...(fault && { 'crash-after-fault': excusedText(fault, 'after faults') }),
      },
    };
  }
}

/** A series and a campaign show the sentence of one of their runs. */
function excusedText(crashes: readonly RestartableCrash[], when: string): string {
  const nodes = joinNames([...new Set(crashes.map(({ node }) => node))]);
  // Hidden first, because the reason may be cut inside a secret.
  const lines = hideSecrets(crashes[0]?.error ?? '').split('\n');
  const reason = printable(reasonIn(lines) ?? lines[0] ?? '');
  const times = crashes.length === 1 ? '1 crash' : `${number(crashes.length)} crashes`;
  return `In one run, a restart rule excused ${times} of ${nodes} ${when}: "${reason}".`;
}

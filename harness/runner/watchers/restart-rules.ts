/**
 * Decides whether the restart rule of a service excuses a crash, and tells the user of each that it has excused. A crash
 * without an excuse ends the node as if it had no rule, and verdict/cluster-verdicts.ts makes it a violation.
 */
import { FaultTimeline } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { secondsToNs } from '../../core/time.ts';
import { joinNames, number, printable } from '../../core/wording.ts';
import type { RestartableCrash } from '../../environments/environment.ts';
import { reasonIn } from '../../environments/launch/failure-reason.ts';
import type { Notes, Watcher } from './watcher.ts';

export class RestartRules implements Watcher {
  readonly #faults = new FaultTimeline();
  readonly #recoverySeconds: number;
  readonly #excused: RestartableCrash[] = [];
  #firstUnexcused: RestartableCrash | undefined;

  constructor(recoverySeconds: number) {
    this.#recoverySeconds = recoverySeconds;
  }

  record(op: Op): void {
    if (op.process === 'nemesis') this.#faults.record(op);
  }

  /**
   * A fault excuses until the system has had its time to recover. A service may notice a dead connection only when it next
   * uses it, and a database may refuse it for a while after its restart.
   */
  excuses(crash: RestartableCrash, timeNs: number): boolean {
    const sinceNs = timeNs - secondsToNs(this.#recoverySeconds);
    const isExcused = crash.isOfStart || this.#faults.faults.some(({ toNs }) => toNs >= sinceNs);
    if (isExcused) this.#excused.push(crash);
    else this.#firstUnexcused ??= crash;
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

/**
 * Gives each entry of `logs` an item of the checklist, because a misspelt path would otherwise hide all its lines. One node
 * with a file or a folder there is enough, also an empty one. node-logs.ts judges the lines.
 */
import { posix } from 'node:path';
import { nothingToJudge, unknown } from '../../../checkers/unknown.ts';
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { printable } from '../../core/wording.ts';
import type { OnLogPath } from '../../environments/log-path.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { NOT_TRIED } from '../verdict/checklist.ts';

export type LogPlan = Pick<TestPlan, 'env' | 'reproduction'>;

/** `./app.log` is `app.log`, and `logs/` is `logs`. */
const normalized = (path: string): string => posix.join('.', path, '.');

export class LogEntries {
  /** Clauses for `Not tried`. */
  readonly outOfReach: readonly string[];
  readonly #entries: readonly string[];
  /** The checker that has failed, if the run follows a reproduction. */
  readonly #reproduced: string | undefined;
  readonly #paths = { read: new Set<string>(), unread: new Set<string>(), erased: new Set<string>() };

  constructor(entries: readonly string[], plan: LogPlan) {
    // The entries describe the nodes that the harness starts, so they ask for nothing here.
    const isOutOfReach = entries.length > 0 && kindOfRun(plan).nodes === 'running';
    this.outOfReach = isOutOfReach ? ['the files under logs, because the harness has not started the nodes'] : [];
    this.#entries = isOutOfReach ? [] : entries.map(normalized);
    this.#reproduced = plan.reproduction?.failure.checker;
  }

  readonly note: OnLogPath = (path, state) => {
    this.#paths[state].add(normalized(path));
  };

  items(): readonly NamedVerdict[] {
    const { read, unread, erased } = this.#paths;
    return [...new Set([...this.#entries, ...unread, ...erased])].map((path) => {
      const item = { kind: 'check', name: `log:${printable(path)}` } as const;
      if (unread.has(path)) {
        const because = `The harness could not read all logs at ${path}: look for "was not kept" in the logs of the nodes.`;
        return { ...item, verdict: unknown(printable(because)) };
      }
      if (erased.has(path)) {
        const because = `A running node has emptied or removed a log at ${path}, and may have erased lines before the harness read them. Let it append to its logs, rotate them by renaming and keep the old files, and list their folder under logs.`;
        return { ...item, verdict: unknown(printable(because)) };
      }
      if (read.has(path)) return { ...item, isOptional: true, verdict: { valid: true } };
      const because = `No node has had a file or folder at ${path}, which the target lists under logs. Correct the path, or let the nodes create it at their start.`;
      return { ...item, ...(this.#mayLackLogs && NOT_TRIED), verdict: nothingToJudge(printable(because)) };
    });
  }

  /** A reproduction may be too short to write a log. But one that has failed by a line has to read some. */
  get #mayLackLogs(): boolean {
    if (this.#reproduced === undefined) return false;
    return this.#paths.read.size > 0 || !['logs', 'assertions'].includes(this.#reproduced);
  }
}

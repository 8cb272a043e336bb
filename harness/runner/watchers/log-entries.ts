/**
 * Gives each entry of `logs` an item of the checklist, because a misspelt path would otherwise hide all its lines. One node
 * with a file or a folder there is enough, also an empty one, because the others may have had nothing to write. They are listed
 * as not tried. node-logs.ts judges the lines.
 */
import { posix } from 'node:path';
import { nothingToJudge, unknown } from '../../../checkers/unknown.ts';
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { isWithin } from '../../core/files-below.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { joinNames, printable } from '../../core/wording.ts';
import type { OnNodeLogPath } from '../../environments/log-path.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { NOT_TRIED } from '../verdict/checklist.ts';

export type LogPlan = Pick<TestPlan, 'env' | 'reproduction'>;

/** `./app.log` is `app.log`, and `logs/` is `logs`. */
const normalized = (path: string): string => posix.join('.', path, '.');

/** Replaces the name of `owner` in a path, where it is a word of its own. */
const forNode = (path: string, owner: NodeId, node: NodeId): string =>
  path.replaceAll(new RegExp(`(?<![a-z\\d])${RegExp.escape(owner)}(?![a-z\\d])`, 'gi'), () => node);

export class LogEntries {
  readonly #outOfReach: readonly string[];
  readonly #replicas: readonly (readonly NodeId[])[];
  /** The paths that each node has had. */
  readonly #ofNodes = new Map<NodeId, Set<string>>();
  readonly #entries: readonly string[];
  /** The checker that has failed, if the run follows a reproduction. */
  readonly #reproduced: string | undefined;
  readonly #paths = { read: new Set<string>(), unread: new Set<string>(), erased: new Set<string>() };

  constructor(entries: readonly string[], plan: LogPlan, replicas: readonly (readonly NodeId[])[] = []) {
    this.#replicas = replicas;
    // The entries describe the nodes that the harness starts, so they ask for nothing here.
    const isOutOfReach = entries.length > 0 && kindOfRun(plan).nodes === 'running';
    this.#outOfReach = isOutOfReach ? ['the files under logs, because the harness has not started the nodes'] : [];
    this.#entries = isOutOfReach ? [] : entries.map(normalized);
    this.#reproduced = plan.reproduction?.failure.checker;
  }

  readonly note: OnNodeLogPath = (node, path, state) => {
    this.#paths[state].add(normalized(path));
    this.#ofNodes.getOrInsert(node, new Set()).add(normalized(path));
  };

  /** Clauses for `Not tried`. Another service need not have an entry, as long as it has one of its own. */
  get notReached(): readonly string[] {
    const lacked = this.#entries.flatMap((path) => {
      if (!this.#paths.read.has(path)) return [];
      const lacking = this.#replicas.flatMap((group) => {
        const hasOne = (node: NodeId) => group.some((other) => this.#has(node, forNode(path, other, node)));
        if (group.some((node) => this.#has(node, path))) return group.filter((node) => !hasOne(node));
        return group.some((node) => this.#ofNodes.has(node)) ? [] : group;
      });
      return lacking.length === 0 ? [] : printable(`the log ${path} of ${joinNames(lacking)}, which never had it`);
    });
    return [...this.#outOfReach, ...lacked];
  }

  #has(node: NodeId, path: string): boolean {
    return this.#ofNodes.get(node)?.has(path) === true;
  }

  /** If n1 writes `n1.log`, its replica n2 writes `n2.log`. Returns such paths that no entry covers. */
  #unlistedTwins(path: string): readonly string[] {
    const twins = this.#replicas.flatMap((group) =>
      group
        .filter((owner) => this.#has(owner, path))
        .flatMap((owner) => group.flatMap((node) => (this.#has(node, path) ? [] : forNode(path, owner, node)))),
    );
    return [...new Set(twins)].filter((twin) => !this.#entries.some((entry) => isWithin(`/${twin}`, `/${entry}`)));
  }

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
      const twins = this.#entries.includes(path) ? this.#unlistedTwins(path) : [];
      if (twins.length > 0) {
        const because = `The entry ${path} of logs has the name of one node, so the logs of its replicas were not read. Add ${joinNames(twins)}, or list their folder.`;
        return { ...item, ...(this.#mayLackLogs && NOT_TRIED), verdict: nothingToJudge(printable(because)) };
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

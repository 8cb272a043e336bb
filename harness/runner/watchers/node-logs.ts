/**
 * Reads what the nodes log. Lines that tell of a defect, such as a data race, make the run invalid. So do assertions
 * that the system reports about itself and that were false; those that hold count as reached situations. Assertions are
 * JSON lines in the format of the Antithesis SDKs, which write it outside of Antithesis, too.
 */
import { randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream, existsSync, mkdirSync, renameSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream/promises';
import type { Verdict } from '../../../checkers/checker.ts';
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import { invalid } from '../../../checkers/violation.ts';
import { kindNamed, kindStated } from '../../../histories/finding.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { LogRules, Program, Service } from '../../../targets/target.ts';
import { filesBelow } from '../../core/files-below.ts';
import type { Json } from '../../core/json.ts';
import { hasSecrets, hideReversibly, hideSecrets } from '../../core/secrets.ts';
import type { Cluster, LoggedError } from '../../environments/environment.ts';
import { errorIn, reasonIn } from '../../environments/launch/failure-reason.ts';
import { RunEntry } from '../../environments/real/leftovers.ts';
import { ofHarness } from '../verdict/checklist.ts';
import { LogEntries, type LogPlan } from './log-entries.ts';
import type { Notes, Watcher } from './watcher.ts';

/**
 * Lines that always tell of a defect, although the process continues. Not here: lines that a process prints before it
 * ends, such as `panic:` of Go, because a node that ends by itself makes the run invalid anyway.
 */
const DEFECTS: readonly RegExp[] = [
  // Go's race detector, and the sanitizers of C, C++ and Rust
  /WARNING: DATA RACE/,
  /\b(?:ERROR|WARNING): (?:Address|Leak|Memory|Thread)Sanitizer/,
  /:\d+:\d+: runtime error: /,
  // A thread or a request that panicked
  /\bthread '.*' .*panicked at /,
  /\bhttp: panic serving /,
  // A failed assertion in Java, JavaScript or Python
  /\bAssertionError\b/,
];

/** Patterns and assertions beyond this number are counted and not kept. */
const MAX_FINDINGS = 20;
const MAX_ERRORS = 200;
const LAST_LINES = { kept: 20, shown: 3, length: 200 };
const MARK = '{"antithesis_assert":';

/** The fields of an assertion that matter here. `message` is its name. */
interface Assertion {
  readonly hit?: boolean;
  readonly must_hit?: boolean;
  readonly assert_type?: string;
  readonly message?: string;
  readonly condition?: boolean;
  readonly details?: Json;
}

interface Finding {
  readonly node: NodeId;
  readonly message: string;
  /** The pattern or the assertion. Two failures with the same one have the same cause. */
  readonly invariant: string;
}

interface NodeLogsOptions {
  readonly rules: LogRules;
  readonly program: Program | Service;
  readonly plan: LogPlan;
  /** See `replicaGroups`. */
  readonly replicas?: readonly (readonly NodeId[])[];
  /** The folder of the stored run for log files. Undefined without a store. */
  readonly stored: string | undefined;
  /** Called with the name of an assertion whenever it holds. */
  reached(situation: string): void;
  /** A line with one of these texts reaches the situation that `situationOfLog` names. */
  readonly watchedLogs?: readonly string[] | undefined;
  readonly keepsLastLines?: boolean;
  /** The defects that client programs log are not those of the system. */
  readonly clients?: { readonly names: readonly string[]; onDefect(name: string, line: string): void };
}

export const situationOfLog = (text: string): string => `logged: ${text}`;

export class NodeLogs implements Watcher {
  readonly entries: LogEntries;
  readonly #forbidden: readonly RegExp[];
  readonly #allowed: readonly RegExp[];
  readonly #reached: (situation: string) => void;
  readonly #watchedLogs: readonly string[];
  readonly #clients: NodeLogsOptions['clients'];
  readonly #folder: string | undefined;
  /** If the run is killed, its folder is removed with the other leftovers. */
  readonly #temporary: RunEntry | undefined;
  readonly #stored: string | undefined;
  readonly #defects = new Findings(kindNamed);
  readonly #broken = new Findings(kindStated);
  /** Names of the assertions that were evaluated. */
  readonly #evaluated = new Set<string>();
  /** How often each assertion held that has to hold at least once. */
  readonly #sometimes = new Map<string, number>();
  readonly #lastLines: Map<NodeId, string[]> | undefined;
  /** By their text without its numbers. */
  readonly #errors = new Map<string, LoggedError>();

  constructor({
    rules: { forbidden, allowed },
    program,
    plan,
    replicas,
    stored,
    reached,
    watchedLogs = [],
    keepsLastLines,
    clients,
  }: NodeLogsOptions) {
    this.#clients = clients;
    this.#lastLines = keepsLastLines ? new Map() : undefined;
    this.#watchedLogs = watchedLogs;
    this.#folder = stored;
    this.#stored = stored;
    const entries = program.kind === 'service' ? (program.logs ?? []) : [];
    this.entries = new LogEntries(entries, plan, replicas);
    // Files with secrets wait outside of the store, because the run can be killed before it has hidden them.
    if ((stored === undefined || hasSecrets()) && entries.length > 0) {
      this.#temporary = new RunEntry(randomUUID());
      this.#folder = this.#temporary.folder;
    }
    this.#forbidden = [...DEFECTS, ...forbidden.map((pattern) => new RegExp(pattern))];
    this.#allowed = allowed.map((pattern) => new RegExp(pattern));
    this.#reached = reached;
  }

  /** The lines of copied log files have no known time. */
  read(node: NodeId, line: string, timeNs = Infinity): void {
    for (const text of this.#watchedLogs) if (line.includes(text)) this.#reached(situationOfLog(text));
    const at = line.indexOf(MARK);
    if (at >= 0) this.#assertion(node, line.slice(at), timeNs);
    else this.#ordinaryLine(node, line, timeNs);
  }

  #ordinaryLine(node: NodeId, line: string, timeNs: number): void {
    this.#countError(node, line);
    this.#lastLines?.set(node, [...(this.#lastLines.get(node) ?? []).slice(1 - LAST_LINES.kept), line]);
    const pattern = this.#forbidden.find((one) => one.test(line));
    if (pattern === undefined || this.#allowed.some((one) => one.test(line))) return;
    if (this.#clients?.names.includes(node)) this.#clients.onDefect(node, line.trim());
    else this.#defects.add({ node, message: line.trim(), invariant: pattern.source }, timeNs);
  }

  #countError(node: NodeId, line: string): void {
    // Hidden first, because the text may be cut inside a secret.
    const text = errorIn(line) && errorIn(hideSecrets(line));
    if (text === undefined) return;
    const key = text.replaceAll(/\d+/g, '');
    const known = this.#errors.get(key);
    if (known !== undefined) this.#errors.set(key, { ...known, count: known.count + 1 });
    else if (this.#errors.size < MAX_ERRORS) this.#errors.set(key, { node, text, count: 1 });
  }

  /** The most frequent one first. They decide no verdict. */
  errors(): readonly LoggedError[] {
    return [...this.#errors.values()].sort((a, b) => b.count - a.count);
  }

  /** The folder that receives the log files that the nodes write themselves, when the cluster has stopped. */
  get folder(): string | undefined {
    return this.#folder;
  }

  async conclude(cluster: Cluster): Promise<Notes> {
    await this.readFiles(cluster.nodes, cluster.hasReportedLines?.bind(cluster));
    const printed = [...(this.#lastLines ?? [])].filter(([node]) => cluster.nodes.includes(node));
    const sometimes = [...this.#sometimes].map(([name, times]) => [hideSecrets(name), times] as const);
    return {
      loggedErrors: this.errors(),
      notReached: this.entries.notReached,
      ...(this.#lastLines && { lastLines: Object.fromEntries(printed.map(([node, lines]) => [node, shownOf(lines)])) }),
      ...(sometimes.length > 0 && { sometimes: Object.fromEntries(sometimes) }),
    };
  }

  items(): readonly NamedVerdict[] {
    return [...ofHarness(this.verdicts()), ...this.entries.items()];
  }

  itemsBefore(timeNs: number): readonly NamedVerdict[] {
    return ofHarness(this.verdicts(timeNs));
  }

  async readFiles(nodes: readonly NodeId[], wasRead?: (node: NodeId, path: string) => boolean): Promise<void> {
    for (const { node, path } of this.#files(nodes)) {
      if (wasRead?.(node, relative(join(this.#folder ?? '', node), path))) continue;
      for await (const line of createInterface({ input: createReadStream(path) })) this.read(node, line);
    }
  }

  /** Writes the log files to the stored run, without the secrets in them. Call it after `readFiles`. */
  async store(): Promise<void> {
    const [folder, stored] = [this.#folder, this.#stored];
    if (folder === undefined || stored === undefined || !existsSync(folder)) return;
    if (folder === stored && !hasSecrets()) return;
    // The files beside the folders of the nodes have their output, which the run's writer hides.
    for (const file of filesBelow(folder).filter((one) => dirname(one) !== '.')) {
      const hidden = join(stored, `${file}.hidden`);
      mkdirSync(dirname(hidden), { recursive: true });
      await pipeline(
        createReadStream(join(folder, file), 'latin1'),
        withoutSecrets,
        createWriteStream(hidden, 'latin1'),
      );
      renameSync(hidden, join(stored, file));
    }
  }

  #files(nodes: readonly NodeId[]): readonly { readonly node: NodeId; readonly path: string }[] {
    return nodes.flatMap((node) => {
      const folder = this.#folder && join(this.#folder, node);
      return folder && existsSync(folder) ? filesBelow(folder).map((file) => ({ node, path: join(folder, file) })) : [];
    });
  }

  /** Deletes the log files that are outside of the store. */
  discard(): void {
    this.#temporary?.close();
  }

  #assertion(node: NodeId, text: string, timeNs: number): void {
    // After a crash, the next line may follow one that was cut off.
    const assertion = assertionIn(text) ?? assertionIn(text.slice(text.lastIndexOf(MARK)));
    if (assertion?.message === undefined) return;
    const { message, assert_type: type, hit, must_hit: mustHit, condition, details } = assertion;
    if (type === 'sometimes' || (type === 'reachability' && mustHit === true)) {
      const holds = hit !== false && (condition === true || type === 'reachability');
      this.#sometimes.set(message, (this.#sometimes.get(message) ?? 0) + Number(holds));
    }
    // SDKs also list the assertions that were not evaluated yet.
    if (hit === false) return;
    this.#evaluated.add(message);
    const isBroken = type === 'always' ? condition !== true : type === 'reachability' && mustHit === false;
    if (isBroken) {
      const values = details === undefined || details === null ? '' : ` ${JSON.stringify(details)}`;
      this.#broken.add({ node, message: `${message}${values}`, invariant: hideReversibly(message) }, timeNs);
    } else if (condition === true) {
      this.#reached(message);
    }
  }

  /** Verdicts by the names of their checkers. Without any assertion, there is none on assertions. */
  verdicts(beforeNs?: number): { readonly [checker: string]: Verdict } {
    const logs = this.#defects.verdict((message) => `logged a defect: ${message}`, beforeNs);
    const broken = this.#broken.verdict((message) => `reported a false assertion: ${message}`, beforeNs);
    const evaluated = this.#evaluated.size;
    return {
      ...(logs && { logs }),
      ...(evaluated > 0 && { assertions: broken ?? { valid: true, evidence: { evaluated } } }),
    };
  }
}

/** The very last lines without their times, after an earlier one that tells of an error. */
function shownOf(last: readonly string[]): readonly string[] {
  const lines = last
    .map((line) =>
      hideSecrets(line)
        .replace(/^\d+\.\d{6} /, '')
        .trim(),
    )
    .filter((line) => line !== '');
  const shown = [reasonIn(lines) ?? [], lines.slice(-LAST_LINES.shown)].flat();
  return [...new Set(shown.map((line) => line.slice(0, LAST_LINES.length)))];
}

/** Works on whole lines, because a secret may lie across two chunks. */
async function* withoutSecrets(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of chunks) {
    const end = chunk.lastIndexOf('\n') + 1;
    if (end > 0) yield hideSecrets(rest + chunk.slice(0, end));
    rest = (end > 0 ? '' : rest) + chunk.slice(end);
  }
  yield hideSecrets(rest);
}

/** The first finding of each invariant. */
class Findings {
  readonly #first = new Map<string, { readonly finding: Finding; readonly timeNs: number }>();
  readonly #kindOf: (invariant: string) => string;
  count = 0;

  constructor(kindOf: (invariant: string) => string) {
    this.#kindOf = kindOf;
  }

  add(finding: Finding, timeNs: number): void {
    this.count++;
    if (!this.#first.has(finding.invariant) && this.#first.size < MAX_FINDINGS)
      this.#first.set(finding.invariant, { finding, timeNs });
  }

  verdict(describe: (message: string) => string, beforeNs: number | undefined): Verdict | undefined {
    const found = [...this.#first.values()].flatMap(({ finding, timeNs }) =>
      beforeNs === undefined || timeNs < beforeNs ? finding : [],
    );
    const [first, ...others] = found;
    if (first === undefined) return undefined;
    const loggedNs = this.#first.get(first.invariant)?.timeNs;
    const times = this.count === 1 ? '' : ` (the first of ${this.count} such lines)`;
    const details = others.map(({ node, message }) => `Also, ${node} ${describe(message)}`);
    return {
      ...invalid(this.#kindOf(first.invariant), `${first.node} ${describe(first.message)}${times}`, {
        nodes: [first.node],
        details,
        ...(Number.isFinite(loggedNs) && { facts: { loggedNs } }),
      }),
      witness: found.map((finding) => ({ ...finding })),
    };
  }
}

/** Undefined if the line is cut off, because its node was killed while it wrote. */
function assertionIn(text: string): Assertion | undefined {
  try {
    return (JSON.parse(text) as { antithesis_assert: Assertion }).antithesis_assert;
  } catch {
    return undefined;
  }
}

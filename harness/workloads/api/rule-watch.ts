/**
 * Decides when rules are evaluated, and records what they have seen. Rules `always` are checked under load and at the end.
 * Rules `in the end` are tried after the last request, until they hold or make no more progress. It is no client, so no
 * fault aims at it and no figure counts it.
 */

import { sinceFreshStart } from '../../../histories/episodes.ts';
import { beginsFault, outcomesIn } from '../../../histories/faults.ts';
import { UserError } from '../../core/errors.ts';
import { msToNs, nsToMs, secondsToNs } from '../../core/time.ts';
import type { CompanionHost } from '../workload.ts';
import { pagesCheckedBy } from './checked-pages.ts';
import { type Evaluation, evaluate, type Found, type NamedRule, type Problem, type Scene } from './evaluation.ts';
import type { Ledger } from './ledger.ts';
import { checkerOfRule, RULE_EVENT, type RuleOutcome, type RuleResult } from './rule-event.ts';
import { hintFor } from './rule-hint.ts';
import { Lookups } from './rule-lookups.ts';
import type { CallsByName } from './rule-query.ts';
import { misplacedClause, mistakeAmong } from './rule-subqueries.ts';
import type { RequestShape } from './shapes.ts';
import { misplacedBy, unseenBy } from './unseen.ts';

const INTERVAL_MS = 500;
/** A rule that reads the requests takes longer as they grow, so it is checked less often. */
const INTERVAL_MS_PER_REQUEST = 0.5;
/** At the end, the pause between two tries is this share of the time so far, and at least `MIN_PAUSE_MS`. */
const PAUSE_SHARE = 1 / 8;
const MIN_PAUSE_MS = 200;
/** Workers that work off a backlog get this many times the time of a rule. */
const MAX_EXTENSION = 10;
const EVALUATION_LIMIT_S = 60;

/** A rule that reads the system and calls is evaluated again if such a call came meanwhile. */
const MAX_TRIES = 5;

interface WatchHost extends CompanionHost {
  /** As they are now. */
  calls?(): CallsByName;
}

interface Watched {
  readonly rule: NamedRule;
  readonly lookups: Lookups;
  checks: number;
  skipped: number;
  dueNs: number;
  /** The fewest rows that a rule `in the end` has found, and when. */
  best?: { readonly count: number; readonly atNs: number } | undefined;
}

interface Judging {
  readonly endNs: number;
  /** The rules that are still tried. */
  readonly open: ReadonlySet<Watched>;
}

const isViolation = ({ outcome }: RuleOutcome): boolean => outcome === 'broken' || outcome === 'missed';

export const isAlways = ({ when }: NamedRule): boolean => when !== 'in the end';

export class RuleWatch {
  readonly #host: WatchHost;
  readonly #shapes: readonly RequestShape[];
  readonly #ledger: Ledger;
  readonly #rules: readonly NamedRule[];
  readonly #undecided: Set<Watched>;
  readonly #held: Watched[] = [];
  #underLoad: Promise<void> = Promise.resolve();
  /** When the last request had ended. */
  #endNs: number | undefined;
  #wakeUp = (): void => undefined;
  #isStopped = false;
  #isViolated = false;

  constructor(rules: readonly NamedRule[], shapes: readonly RequestShape[], ledger: Ledger, host: WatchHost) {
    this.#host = host;
    this.#shapes = shapes;
    this.#ledger = ledger;
    this.#rules = rules;
    this.#undecided = new Set(rules.map((rule) => ({ rule, lookups: new Lookups(), checks: 0, skipped: 0, dueNs: 0 })));
  }

  start(): void {
    this.#underLoad = this.#watchLoad().catch((error: unknown) => this.#host.fail(error));
  }

  stop(): void {
    this.#isStopped = true;
    this.#wakeUp();
  }

  async finish(): Promise<void> {
    const endNs = this.#host.clock.now();
    this.#endNs = endNs;
    this.#wakeUp();
    await this.#underLoad;
    await this.#judge(endNs, () => true);
  }

  /** Checks the rules `always` again, for the next system. A rule `in the end` may expect the work of a whole run. */
  reopen(): void {
    this.#endNs = undefined;
    for (const watched of this.#held.splice(0)) this.#undecided.add(watched);
  }

  /** Between two episodes. It decides only rules that are violated. Without patience, it looks once at those of `always`. */
  async findsViolation({ isPatient }: { readonly isPatient: boolean }): Promise<boolean> {
    await this.#underLoad;
    if (isPatient) await this.#judge(this.#host.clock.now(), isViolation);
    else for (const watched of this.#undecided) if (isAlways(watched.rule)) await this.#checkUnderLoad(watched);
    return this.#isViolated;
  }

  /** Tries each rule until it has an outcome, as after a last request at `endNs`. */
  async #judge(endNs: number, decides: (outcome: RuleOutcome) => boolean): Promise<void> {
    const { clock, onlyChecker } = this.#host;
    // A search asks for one verdict, and other rules may wait long.
    for (const watched of this.#undecided) {
      if (onlyChecker !== undefined && checkerOfRule(watched.rule.name) !== onlyChecker)
        this.#undecided.delete(watched);
    }
    const open = new Set(this.#undecided);
    for (const watched of open) watched.best = undefined;
    while (open.size > 0 && !this.#isStopped) {
      const deadlines: number[] = [];
      for (const watched of open) {
        const result = await this.#evaluate(watched);
        const next = isAlways(watched.rule)
          ? this.#judgeAlways(watched, result, { endNs, open })
          : this.#judgeInTheEnd(watched, result, endNs);
        if (typeof next === 'number') deadlines.push(next);
        else if (open.delete(watched) && decides(next))
          this.#decide(watched, await this.#reviewed(watched, result, next), endNs);
      }
      const pauseNs = Math.max(msToNs(MIN_PAUSE_MS), Math.round((clock.now() - endNs) * PAUSE_SHARE));
      if (deadlines.length > 0) await this.#sleepUntil(Math.min(clock.now() + pauseNs, ...deadlines));
    }
  }

  async #watchLoad(): Promise<void> {
    const { clock } = this.#host;
    await this.#refuseMistakes();
    while (!this.#isStopped && this.#endNs === undefined && !this.#host.hasEpisodes) {
      const always = [...this.#undecided].filter(({ rule }) => isAlways(rule));
      if (always.length === 0) return;
      for (const watched of always) {
        if (watched.dueNs <= clock.now() && !this.#isStopped) await this.#checkUnderLoad(watched);
      }
      if (this.#endNs === undefined) await this.#sleepUntil(Math.min(...always.map(({ dueNs }) => dueNs)));
    }
  }

  /** A wrong query ends the run at its start. A table may still be created later. */
  async #refuseMistakes(): Promise<void> {
    for (const { rule } of this.#undecided) {
      if (typeof rule.never !== 'string') continue;
      const scene = { shapes: this.#shapes, requests: [], calls: this.#calls(), inspector: this.#host.inspector };
      const result = await evaluate(rule, scene);
      if ('problem' in result && result.problem !== 'mistake') continue;
      const mistake = 'problem' in result ? result : mistakeAmong(await misplacedBy(rule, [], scene));
      if (mistake === undefined) continue;
      const { error, advice = 'correct its query' } = mistake;
      throw new UserError(`${rule.where}: rule "${rule.name}": ${error}: ${advice}`);
    }
  }

  async #checkUnderLoad(watched: Watched): Promise<void> {
    const { length } = this.#ledger.requests;
    const result = await this.#evaluate(watched);
    const { sources } = result;
    const readsRequests = [...sources].some((source) => source !== 'system');
    const intervalMs = Math.max(INTERVAL_MS, readsRequests ? length * INTERVAL_MS_PER_REQUEST : 0);
    watched.dueNs = this.#host.clock.now() + msToNs(intervalMs);
    if ('problem' in result) {
      if (result.problem === 'mistake') this.#decide(watched, problemOf(watched.rule, result));
      return;
    }
    // A request that began meanwhile can be in the database, and not in the list of those that were sent.
    const isTorn = sources.has('sent') && sources.has('system') && this.#ledger.requests.length > length;
    if (result.count === 0 || isTorn) return;
    this.#decide(watched, await this.#reviewed(watched, result, rowsOf('broken', result)));
  }

  /** Returns the outcome, or the time until which the rule is tried again. */
  #judgeAlways({ rule }: Watched, result: Evaluation, { endNs, open }: Judging): RuleOutcome | number {
    const watchedUntilNs = endNs + secondsToNs(rule.within ?? this.#backgroundSeconds());
    const nowNs = this.#host.clock.now();
    if ('problem' in result) {
      const deadlineNs = Math.max(watchedUntilNs, endNs + secondsToNs(this.#host.recoverySeconds));
      return result.problem === 'outage' && nowNs < deadlineNs ? deadlineNs : problemOf(rule, result);
    }
    if (result.count > 0) return rowsOf('broken', result);
    if (nowNs < watchedUntilNs) return watchedUntilNs;
    const isWorking = rule.within === undefined && [...open].some((other) => !isAlways(other.rule));
    return isWorking ? Number.POSITIVE_INFINITY : { outcome: 'held' };
  }

  /**
   * Rules `in the end` show that the system works in the background. After a fault it may repeat work long after all is
   * done, such as the job of a killed worker when its lock has expired.
   */
  #backgroundSeconds(): number {
    const { history, recoverySeconds } = this.#host;
    const times = this.#rules.filter((rule) => !isAlways(rule)).map(({ within = recoverySeconds }) => within);
    return times.length > 0 && outcomesIn(sinceFreshStart(history)).some(beginsFault) ? Math.max(...times) : 0;
  }

  #judgeInTheEnd(watched: Watched, result: Evaluation, endNs: number): RuleOutcome | number {
    const { rule, best } = watched;
    const nowNs = this.#host.clock.now();
    if ('problem' in result && result.problem === 'mistake') return problemOf(rule, result);
    if ('count' in result) {
      if (result.count === 0) return { outcome: 'held' };
      if (best === undefined || result.count < best.count) {
        watched.best = { count: result.count, atNs: best === undefined ? endNs : nowNs };
      }
    }
    const withinNs = secondsToNs(rule.within ?? this.#host.recoverySeconds);
    const progressNs = watched.best?.atNs ?? endNs;
    const deadlineNs = Math.min(progressNs + withinNs, endNs + withinNs * MAX_EXTENSION);
    if (nowNs < deadlineNs) return deadlineNs;
    if ('problem' in result) return problemOf(rule, result);
    const outcome = nowNs >= progressNs + withinNs ? 'missed' : 'catching-up';
    return { ...rowsOf(outcome, result), stalledMs: nsToMs(nowNs - progressNs) };
  }

  async #evaluate(watched: Watched): Promise<Evaluation> {
    const error = `it did not return within ${EVALUATION_LIMIT_S} s`;
    const late: Evaluation = { problem: 'outage', error, sources: new Set() };
    const result = await this.#inTime((scene) => this.#untorn(watched.rule, scene), late);
    if ('problem' in result) watched.skipped++;
    else watched.checks++;
    watched.lookups.add(result.asked ?? []);
    return result;
  }

  /** The system may have stored the result of a call that came after the rule got its list. */
  async #untorn(rule: NamedRule, scene: Scene, tries = 1): Promise<Evaluation> {
    const result = await evaluate(rule, scene);
    const { sources } = result;
    if (!('count' in result) || result.count === 0 || !sources.has('system')) return result;
    const calls = this.#calls();
    const hasGrown = (name: string) =>
      sources.has(`calls ${name}`) && calls[name]?.length !== scene.calls?.[name]?.length;
    if (!Object.keys(calls).some(hasGrown)) return result;
    if (tries === MAX_TRIES) return { problem: 'outage', error: 'new calls came during each of its checks', sources };
    return this.#untorn(rule, { ...scene, requests: [...this.#ledger.requests], calls }, tries + 1);
  }

  #calls(): CallsByName {
    return this.#host.calls?.() ?? {};
  }

  /** Looks for mistakes in the rule before its outcome counts. */
  async #reviewed({ rule, lookups }: Watched, result: Evaluation, outcome: RuleOutcome): Promise<RuleOutcome> {
    const { asked = [], requests = [] } = result;
    if ('error' in outcome) return outcome;
    // A search does not show what was not tried.
    if (this.#host.onlyChecker !== undefined && outcome.outcome === 'held') return outcome;
    return this.#inTime(async (scene): Promise<RuleOutcome> => {
      const misplaced = await misplacedBy(rule, asked, scene);
      const mistake = mistakeAmong(misplaced);
      if (mistake !== undefined) return problemOf(rule, mistake);
      const checkedPages = await pagesCheckedBy(rule, scene, this.#host.history);
      const reviewed = { ...outcome, ...(checkedPages.length > 0 && { checkedPages }) };
      if (reviewed.outcome !== 'held') {
        const [first] = misplaced;
        const hint = first ? `Check ${misplacedClause(first)}.` : await hintFor(rule, asked, { ...scene, requests });
        return { ...reviewed, ...(hint !== undefined && { hint }) };
      }
      const absent = Object.entries(scene.calls ?? {}).filter(
        ([name, all]) => all.length === 0 && result.sources.has(`calls ${name}`),
      );
      const unseen = [
        ...absent.map(([name]) => `the calls ${name}, of which none came`),
        ...(await unseenBy(rule, { asked, lookups, misplaced }, scene)),
      ];
      return { ...reviewed, ...(unseen.length > 0 && { unseen }) };
    }, outcome);
  }

  /** Resolves with `late` if the function of a rule does not return. */
  #inTime<T>(work: (scene: Scene) => Promise<T>, late: T): Promise<T> {
    const { clock, inspector } = this.#host;
    return new Promise((resolve, reject) => {
      const timer = clock.at(clock.now() + secondsToNs(EVALUATION_LIMIT_S), () => resolve(late));
      void work({ shapes: this.#shapes, requests: [...this.#ledger.requests], calls: this.#calls(), inspector })
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
  }

  #decide(watched: Watched, outcome: RuleOutcome, endNs = this.#endNs): void {
    this.#undecided.delete(watched);
    if (this.#isStopped) return;
    const { rule, checks, skipped } = watched;
    const waited = endNs === undefined ? {} : { waitedMs: nsToMs(this.#host.clock.now() - endNs) };
    if (outcome.outcome === 'held' && isAlways(rule)) this.#held.push(watched);
    this.#isViolated ||= isViolation(outcome);
    const result: RuleResult = { rule: rule.name, ...outcome, checks, skipped, ...waited };
    this.#host.record(RULE_EVENT, result);
    if (outcome.outcome === 'broken') this.#host.onViolation();
  }

  #sleepUntil(timeNs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#host.clock.at(Math.max(timeNs, this.#host.clock.now()), resolve);
      this.#wakeUp = () => {
        timer.cancel();
        resolve();
      };
      if (this.#isStopped) this.#wakeUp();
    });
  }
}

const rowsOf = <O extends string>(outcome: O, { count, rows, operations, sources }: Found & Evaluation) => ({
  outcome,
  count,
  rows,
  operations,
  ...((sources.has('ok') || sources.has('sent')) && { readsRequests: true as const }),
});

const problemOf = (rule: NamedRule, { problem, error, advice, where = rule.where }: Problem): RuleOutcome => ({
  outcome: problem,
  error,
  where,
  ...(advice !== undefined && { advice }),
});

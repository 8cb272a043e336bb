/** Chooses what a run needs to judge its promises, gives these parts each event, and offers the probe at its end. */

import type { NamedVerdict } from '../../../checkers/verdict.ts';
import { isBroken } from '../../../checkers/verdict.ts';
import { fieldsIn } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { msToNs, nsToMs } from '../../core/time.ts';
import { hasEpisodes } from '../../plan/plan.ts';
import { promisesIn, type Test } from '../../plan/test.ts';
import { obstacleIn } from '../../plan/undecidable.ts';
import { contactOf, contactsOf } from '../clients/contacts.ts';
import type { Deployment } from '../deployment.ts';
import { ClusterProgress } from '../faults/progress.ts';
import type { RunContext } from '../phases/phases.ts';
import { RecentStates } from '../watchers/standstill.ts';
import type { Notes, WatchedRun, Watcher } from '../watchers/watcher.ts';
import { DrawnProbe, drawsProbe } from './drawn-probe.ts';
import { probeFormerVictims } from './final-probe.ts';
import { MajorityService, obstacleToMajority } from './majority.ts';
import { PROMISE_CHECKERS } from './verdict.ts';

type RunParts = WatchedRun & Pick<RunContext, 'recovery' | 'readBack' | 'checks'>;

export class PromiseWatch implements Watcher {
  readonly progress: ClusterProgress | undefined;
  readonly hasScenario: boolean;
  readonly hasProbe: boolean;
  readonly hasDrawnProbe: boolean;
  /** What the final probe has left out, for "Not tried". */
  #unprobed: readonly string[] = [];
  readonly #states: RecentStates;
  readonly #hasBegunHealing: () => boolean;
  readonly #test: Test;
  readonly #deployment: Deployment;
  readonly #majority: MajorityService | undefined;

  constructor(deployment: Deployment, parts: RunParts) {
    const { test } = parts;
    const [{ plan, target }, { cluster, faults, script, findings, terms }] = [test, deployment];
    const judgesGaps = judgesWriteGaps(test);
    const repeatsWaits =
      plan.reproduction?.faults.some(({ value }) => fieldsIn(value)?.scenario !== undefined) === true;
    this.#test = test;
    this.#deployment = deployment;
    this.hasScenario = script === undefined && test.nemeses.some(({ scenario }) => scenario);
    this.hasProbe = plan.finalProbe === true && judgesGaps && script === undefined && faults.pause !== undefined;
    this.hasDrawnProbe = judgesGaps && script === undefined && drawsProbe(test);
    this.#hasBegunHealing = parts.hasBegunHealing;
    this.#states = new RecentStates(cluster);
    if (this.hasScenario || judgesGaps || terms?.source.isPolled)
      this.progress = this.#progressOf(parts, this.hasScenario || repeatsWaits || plan.finalProbe === true);
    if (!findings.isWatched('majorityServes') || target.services || !(this.hasScenario || judgesGaps)) return;
    this.#majority = new MajorityService({
      findings,
      history: judgesGaps ? this.progress : undefined,
      cluster,
      test,
      steps: faults.event?.steps,
      states: this.#states,
      repeatsWaits,
      timeoutMs: () => parts.recovery.timeoutSeconds * 1_000,
      disturbedMs: () => nsToMs(script?.messageOverrides.disturbedNs ?? 0),
      latenessMs: parts.latenessMs,
    });
  }

  record(op: Op): void {
    this.progress?.record(op);
    this.#deployment.terms?.record(op);
    this.#majority?.record(op, this.progress);
  }

  noteServer(process: number, node: NodeId): void {
    this.progress?.noteServer(process, node);
  }

  tick(): void {
    this.#states.sample();
  }

  conclude(): Notes {
    const { terms, findings, script } = this.#deployment;
    terms?.conclude();
    const [{ target }, seen] = [this.#test, terms?.obstacles({ needsLeader: script === undefined })];
    findings.conclude({
      risingTerms: obstacleIn(target, 'risingTerms') ?? seen?.risingTerms,
      oneLeaderPerTerm: obstacleIn(target, 'oneLeaderPerTerm') ?? seen?.oneLeaderPerTerm,
      majorityServes: obstacleToMajority(this.#test),
    });
    return {
      warnings: findings.warnings,
      notReached: this.#unprobed,
      untriedPromises: findings.untried,
      standstills: { ofAll: this.#states.standstill({}), ofSome: this.#states.standstill({ servesSome: true }) },
    };
  }

  items(): readonly NamedVerdict[] {
    return this.#deployment.findings.items();
  }

  itemsBefore(timeNs: number): readonly NamedVerdict[] {
    return this.#deployment.findings.items(timeNs);
  }

  /** After a standstill in the drawn probe, the recovery still has to show whether the whole cluster stands still. */
  hasFailed(): boolean {
    const isProbed = this.hasDrawnProbe && this.#hasBegunHealing();
    return this.items().some((item) => isBroken(item) && !(isProbed && item.key === PROMISE_CHECKERS.majorityServes));
  }

  /** These become a part of the context, so they ask for it only when they run. */
  phases(contextOf: () => RunContext): Pick<RunContext, 'isSilent' | 'probe' | 'drawnProbe'> {
    const [test, majority, { progress }] = [this.#test, this.#majority, this];
    const judgesWaits = promisesIn(test).majorityServes && test.nemeses.some(({ scenario }) => scenario?.waits?.length);
    const isSilent = progress && judgesWaits ? () => majority?.isSilent(progress) === true : undefined;
    if (majority === undefined) return { isSilent };
    const probing = { majority, test, cluster: this.#deployment.cluster, contacts: contactsOf(test) };
    const probe = async (): Promise<void> => {
      this.#unprobed = await probeFormerVictims(contextOf(), probing);
    };
    return {
      isSilent,
      probe: this.hasProbe ? probe : undefined,
      drawnProbe: this.hasDrawnProbe ? () => new DrawnProbe(contextOf(), probing).run() : undefined,
    };
  }

  #progressOf({ recovery, readBack, checks }: RunParts, hasWaits: boolean): ClusterProgress {
    const [test, { cluster, loggedMs, terms, leaders }] = [this.#test, this.#deployment];
    return new ClusterProgress({
      hasWaits,
      test,
      cluster,
      loggedMs,
      contactOf: (process) => contactOf(test, process),
      onWritten: (process, server, invokedMs) =>
        terms?.served(
          server ?? recovery.movedTo(process % test.plan.concurrency) ?? contactOf(test, process),
          msToNs(invokedMs),
          { isNamed: server !== undefined },
        ),
      isReadBack: () => !readBack?.due.length,
      leaders,
      checks,
    });
  }
}

/** Episodes hold requests, and the reproduction of another failure may drop messages, both with no fault in the history. */
function judgesWriteGaps(test: Test): boolean {
  const { plan } = test;
  if (!promisesIn(test).majorityServes || hasEpisodes(plan) || obstacleToMajority(test) !== undefined) return false;
  return plan.reproduction === undefined || plan.reproduction.failure.checker === PROMISE_CHECKERS.majorityServes;
}

/**
 * A run on a deployed cluster. `LiveRun` connects clients, nemeses, recorder and writer, starts the phases of
 * `phases.ts`, watches for reasons to end them early, and always stops the cluster. It does not judge the history.
 */

import { eventOf } from '../../checkers/exceptions.ts';
import { LOAD_OVER, restartEvent } from '../../histories/faults.ts';
import type { Op } from '../../histories/op.ts';
import type { Inspector } from '../../targets/api-definition.ts';
import { type ClientError, isService } from '../../targets/target.ts';
import { randomOf } from '../core/random.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { nsToMs, secondsToNs } from '../core/time.ts';
import type { Cluster, ClusterReport } from '../environments/environment.ts';
import { zonesOf } from '../environments/zones.ts';
import { hasEpisodes } from '../plan/plan.ts';
import { endLabel, invocationLabel } from '../plan/reproduction/recording.ts';
import type { Mismatch } from '../plan/reproduction/reproduction.ts';
import { survivesRestart } from '../plan/survived-faults.ts';
import type { Test } from '../plan/test.ts';
import type { Companion } from '../workloads/workload.ts';
import { contactOf, contactsOf, hasVisitors, isPrimary } from './clients/contacts.ts';
import { Failover } from './clients/failover.ts';
import { Interpreter, Recorder } from './clients/interpreter.ts';
import { LeaderClients } from './clients/leader-clients.ts';
import { openClient, openInspector } from './clients/open-client.ts';
import { readersOf } from './clients/readers.ts';
import { withVisits } from './clients/visits.ts';
import type { Deployment } from './deployment.ts';
import { FailFast, stopsEarly } from './ending/fail-fast.ts';
import { withFirstStart } from './ending/first-start.ts';
import { MemoryWatch } from './ending/memory-watch.ts';
import { endsInTime } from './ending/overtime.ts';
import { possibleNemeses } from './faults/impossible.ts';
import { NemesisLoop } from './faults/nemesis-loop.ts';
import { runEpisodes } from './phases/episode-phases.ts';
import { probePages } from './phases/page-probe.ts';
import { type RunContext, runGeneratedPhases, runScript } from './phases/phases.ts';
import { loadRestOf } from './promises/load-rest.ts';
import { lastingHistory, lostSecondsIn } from './promises/loss-bound.ts';
import { runRecording } from './replay/recorded-phases.ts';
import type { Script } from './replay/script.ts';
import type { LiveOptions, RunOptions, RunProgress } from './run-options.ts';
import { HiddenEvents } from './storing/hidden-run.ts';
import type { RunWriter } from './storing/run-writer.ts';
import { hasLostNode } from './verdict/cluster-verdicts.ts';
import { eventOfCall } from './verdict/outside-calls.ts';
import { type Watchers, watchersOf } from './watchers/index.ts';
import { lastStatuses } from './watchers/last-statuses.ts';
import { type WatchedRun, withNotes } from './watchers/watcher.ts';

/** How often the history and the logs are flushed, and progress is reported. */
const TICK_NS = secondsToNs(1);
const SHORTEST_LOAD_NS = secondsToNs(5);
const MAX_CLIENT_ERRORS = 100;

export class LiveRun {
  readonly #test: Test;
  readonly #options: RunOptions;
  readonly #writer: RunWriter;
  readonly #cluster: Cluster;
  readonly #recorder: Recorder;
  readonly #interpreter: Interpreter;
  readonly #nemeses: NemesisLoop;
  readonly #deployment: Deployment;
  readonly #watchers: Watchers;
  readonly #companion: Companion | undefined;
  #inspector: Inspector | undefined;
  /** Set if the run follows a reproduction. Otherwise generators and nemeses draw operations and faults. */
  readonly #script: Script | undefined;
  #phase: RunProgress['phase'] = 'running';
  #latenessNs = 0;
  #ended = false;
  /** The phases still drive the cluster then. */
  #hasGivenUp = false;
  #areClientsClosed = false;
  readonly #stopWatchingErrors: () => void;
  /** Errors that clients reported outside of operations. Each is recorded once. */
  readonly #clientErrors = new Set<string>();
  readonly #failFast: FailFast | undefined;
  #onJudgementDue = (): void => undefined;
  /** An error outside of the phases, such as a full disk. The run heals and ends early, and then throws it. */
  #failure: { readonly error: unknown } | undefined;
  readonly #memory = new MemoryWatch();
  #isOutOfMemory = false;
  #isStoppedByChecker = false;
  readonly #misfits: Mismatch[] = [];
  /** The share of its episodes that the run has made. */
  #spent: number | undefined;

  constructor(test: Test, options: LiveOptions, writer: RunWriter, deployment: Deployment) {
    const { cluster, faults, script } = deployment;
    const { plan, target } = test;
    this.#test = test;
    this.#options = options;
    this.#writer = writer;
    this.#cluster = cluster;
    this.#script = script;
    this.#deployment = deployment;
    const random = randomOf(plan.seed);
    const { clock } = cluster;
    const shown = new HiddenEvents(cluster.nodes);
    const sink = (op: Op): void => {
      writer.append(op);
      if (options.onOp !== undefined) {
        shown.note(op);
        options.onOp(shown.hide(op));
      }
      this.#watchers.all.record(op);
    };
    this.#recorder = new Recorder({ now: () => clock.now(), sink });
    this.#watchers = watchersOf(this.#watchedRun(), deployment);
    const { all, recovery, promises } = this.#watchers;
    const { progress, hasScenario, hasProbe, hasDrawnProbe } = promises;
    this.#failFast = stopsEarly(test, options) ? new FailFast(test, cluster, all) : undefined;
    cluster.watchCalls?.((call) => {
      // Also after the end, when only the logs could give its credentials away.
      const event = eventOfCall(call);
      if (!this.#ended) this.#recorder.record({ process: 'nemesis', type: 'info', ...event });
    });
    deployment.watchRestarts((restart) => {
      if (!this.#ended) this.#recorder.record({ process: 'nemesis', type: 'info', ...restartEvent(restart) });
    });
    const companion = this.#openCompanion();
    this.#companion = companion;
    const failover = script === undefined && !hasEpisodes(plan) ? failoverOf(test) : undefined;
    const clients = { test, cluster, atLeader: leaderClientsOf(test, cluster), companion, noteServer: all.noteServer };
    this.#interpreter = new Interpreter({
      clock,
      recorder: this.#recorder,
      concurrency: script?.threads ?? plan.concurrency,
      random: random.fork('generator'),
      clientTimeoutNs: () => secondsToNs(recovery.timeoutSeconds + recovery.graceSeconds),
      recovery,
      failover,
      recorded: script?.clients,
      turnOfEnd: script?.clients && ((process) => script.turns.of(clock, endLabel(invocationLabel(process)))),
      reads: test.workload.independent?.reads,
      readsOf: test.workload.readsOf,
      hasReplaceableClients: test.workload.hasReplaceableClients,
      awaited: test.workload.awaited,
      answerFields: test.workload.answerFields,
      openClient: (process) => openClient(clients, process, recovery.open(process)),
    });
    const watchErrors = cluster.watchErrors?.bind(cluster) ?? target.watchErrors;
    this.#stopWatchingErrors = watchErrors?.((error) => this.#recordClientError(error)) ?? (() => undefined);
    this.#nemeses = new NemesisLoop({
      cluster,
      replicas: target.replicas,
      hasRealPrograms: kindOfRun(plan).hasRealPrograms,
      recoversFromFiles: recoversFromFiles(test),
      recoverySeconds: plan.recoverySeconds,
      zones: zonesOf(plan, cluster.nodes),
      // Also in a reproduction, because visits delay the end of a fault. Its operations contain the visits.
      faults: plan.failoverSeconds
        ? withVisits(faults, { nodes: cluster.nodes, clock, visit: (node) => this.#interpreter.visit(node), failover })
        : faults,
      plainFaults: faults,
      recorder: this.#recorder,
      nemeses: script
        ? withFirstStart(script.nemeses, test)
        : possibleNemeses(test.nemeses, { faults, effects: cluster.effects }),
      progress: hasScenario || hasProbe ? progress : undefined,
      stepLimit: plan.stepLimit,
      intervalSeconds: plan.nemesisIntervalSeconds,
      random: random.fork('nemesis'),
      startNs: clock.now(),
      schedule: script?.faultSchedule,
      turnOf: (label) => script?.turns.of(clock, label),
      endLoad: () => this.#endLoadEarly(),
      hasDrawnProbe,
      isReadBack: () => !this.#watchers.readBack?.due.length,
      holdLoad: (untilNs) => this.#interpreter.holdUntil(untilNs),
      rest: loadRestOf(test, { clock, history: this.history, interpreter: this.#interpreter }),
      visit: test.workload.independent && ((node, access) => this.#interpreter.visit(node, access)),
    });
  }

  #watchedRun(): WatchedRun {
    return {
      test: this.#test,
      cluster: this.#cluster,
      history: this.history,
      interpreter: () => this.#interpreter,
      hasBegunHealing: () => this.#phase !== 'running',
      isLoadOver: () => this.#interpreter.isEnding || this.#nemeses.isStopped,
      latenessMs: () => nsToMs(this.#latenessNs),
      judgeSoon: () => this.#failFast?.judgeSoon(),
      fail: (error) => this.#fail(error),
    };
  }

  #openCompanion(): Companion | undefined {
    const { plan, workload } = this.#test;
    if (workload.companion === undefined) return undefined;
    this.#inspector = openInspector(this.#cluster, this.#test);
    return workload.companion({
      history: this.history,
      clock: this.#cluster.clock,
      settings: plan.settings,
      recoverySeconds: plan.recoverySeconds,
      opTimeoutSeconds: plan.opTimeoutSeconds,
      inspector: this.#inspector,
      onlyChecker: this.#options.judging?.only,
      record: (f, value) => this.#recorder.record({ process: 'nemesis', type: 'info', f, value }),
      onViolation: () => this.#failFast?.noteViolation(),
      fail: (error) => this.#fail(error),
      hasEpisodes: hasEpisodes(plan),
    });
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.#interrupt();
  }

  get history() {
    return this.#recorder.history;
  }

  get calls() {
    return this.#cluster.calls;
  }

  get coverage() {
    return { situations: this.#deployment.coverage.situations(), faults: this.#deployment.coverage.faults };
  }

  /** Undefined if no node has reported that it leads. */
  get takeovers() {
    return this.#deployment.leaders.count === undefined ? undefined : this.#deployment.leaders.takeovers;
  }

  get mismatches() {
    return this.#script && [...this.#script.mismatches(this.history), ...this.#misfits];
  }

  /** Whether the run ended early, because its history was about to fill the heap. */
  get isOutOfMemory(): boolean {
    return this.#isOutOfMemory;
  }

  /** Whether --fail-fast has ended the run early, because a checker refused the history so far. */
  get isStoppedByChecker(): boolean {
    return this.#isStoppedByChecker && !this.#isInterrupted;
  }

  get elapsedMs(): number {
    return this.#cluster.clock.now() / 1e6;
  }

  get progress(): RunProgress {
    return {
      phase: this.#phase,
      nowSeconds: this.elapsedMs / 1000,
      totalSeconds: this.#test.plan.timeLimitSeconds,
      operations: this.#recorder.invocations,
      ...(this.#spent !== undefined && { spent: this.#spent }),
    };
  }

  #onInterrupted = (): void => undefined;
  readonly #interrupted = new Promise<void>((resolve) => {
    this.#onInterrupted = resolve;
  });

  /** Runs all phases, stops the cluster, and returns what it reports, with the items and notes of the watchers. */
  async complete(): Promise<ClusterReport> {
    const { parts, logs } = this.#deployment;
    const { all } = this.#watchers;
    try {
      const report = await this.#runAndStop().catch((error: unknown) => {
        // For example, a fault cannot start a node whose disk is gone.
        if (parts.causeOf(error) === undefined) throw error;
        return this.#cluster.report();
      });
      const notes = await all.conclude(this.#cluster);
      // A link that died shortly before the end is noticed only when the cluster stops.
      const { lostMachines } = this.#cluster;
      return parts.trusted({ ...withNotes(report, notes), lostMachines, watched: all.items() }, all);
    } finally {
      await logs.store().finally(() => logs.discard());
    }
  }

  /** Closes the clients and stops the cluster, even if a phase throws. */
  async #runAndStop(): Promise<ClusterReport> {
    const interrupt = () => this.#interrupt();
    this.#options.signal?.addEventListener('abort', interrupt);
    if (this.#options.signal?.aborted === true) interrupt();
    try {
      this.#tick();
      if (!(await endsInTime(this.#runPhases(), this.#test.plan))) this.#giveUp();
      if (this.#failure !== undefined) throw this.#failure.error;
      const report = this.#cluster.report();
      return {
        ...withNotes(report, this.#cluster.clientPrograms?.notes),
        durations: this.#deployment.durations.durations,
        nodes: lastStatuses(this.#cluster),
        // They only explain a failure, so a machine that is lost by now must not cost the verdict.
        halfOpen: await Promise.resolve(this.#cluster.probeHalfOpenEnds?.()).catch(() => undefined),
      };
    } finally {
      this.#options.signal?.removeEventListener('abort', interrupt);
      this.#ended = true;
      try {
        this.#companion?.stop();
        this.#inspector?.close();
        await this.#closeClients();
        await this.#awaitClientPrograms();
      } finally {
        this.#areClientsClosed = true;
        await this.#cluster.stop();
        this.#stopWatchingErrors();
      }
    }
  }

  #giveUp(): void {
    this.#hasGivenUp = true;
    const where = this.#test.plan.targetFile?.path ?? this.#test.plan.target;
    this.#recordClientError({ kind: 'uncaught', where, text: 'the run had not ended when the time was over' });
    this.#interrupt();
  }

  /**
   * Runs the phases. With --fail-fast it also judges the history from time to time; a simulated cluster does not
   * advance meanwhile, and a real one keeps running.
   */
  async #runPhases(): Promise<void> {
    const failFast = this.#failFast;
    let isFinished = false;
    const phases = this.#phases().finally(() => {
      isFinished = true;
    });
    if (failFast === undefined) return await this.#cluster.drive(phases);
    while (!isFinished) {
      const due = new Promise<void>((resolve) => {
        this.#onJudgementDue = resolve;
      });
      await this.#cluster.drive(Promise.race([phases, due]));
      if (!isFinished) await failFast.judge(this.history);
    }
  }

  /**
   * Closes connections before the nodes stop, because drivers report errors otherwise. Waits for one operation timeout
   * at most.
   */
  async #closeClients(): Promise<void> {
    const closed = this.#interpreter.close();
    if (closed === undefined || this.#hasGivenUp) return;
    const { clock } = this.#cluster;
    const timeout = new Promise<void>((resolve) => {
      clock.at(clock.now() + secondsToNs(this.#test.plan.opTimeoutSeconds), resolve);
    });
    await this.#cluster.drive(Promise.race([closed, timeout]));
  }

  /** A request that never gets an answer shows that the program was to blame for the timeouts, and not the cluster. */
  async #awaitClientPrograms(): Promise<void> {
    const { clientPrograms } = this.#cluster;
    if (clientPrograms === undefined || this.#hasGivenUp || this.#isInterrupted) return;
    await this.#cluster.drive(clientPrograms.settle());
  }

  /**
   * Records an error that a client reported outside of operations. Errors after the clients were closed cannot have
   * changed the history.
   */
  #recordClientError(error: ClientError): void {
    const key = `${error.kind} ${error.where} ${error.text}`;
    if (this.#areClientsClosed || this.#clientErrors.has(key) || this.#clientErrors.size === MAX_CLIENT_ERRORS) return;
    this.#clientErrors.add(key);
    this.#recorder.record({ process: 'nemesis', type: 'info', ...eventOf(error) });
    // The error may be about to end this process.
    this.#writer.flush();
  }

  #phases(): Promise<void> {
    const context: RunContext = {
      plan: this.#test.plan,
      workload: this.#test.workload,
      clock: this.#cluster.clock,
      recorder: this.#recorder,
      interpreter: this.#interpreter,
      nemeses: this.#nemeses,
      recovery: this.#watchers.recovery,
      clientPrograms: this.#cluster.clientPrograms,
      readBack: this.#watchers.readBack,
      checks: this.#watchers.checks,
      companion: this.#companion,
      load: {
        ...this.#test.plan,
        contactOf: (process) => contactOf(this.#test, process),
        allZones: zonesOf(this.#test.plan, this.#cluster.nodes),
        keyPrefix: this.#cluster.isolation?.keyPrefix,
        lostSeconds: lostSecondsIn(this.#test),
      },
      lasting: () => lastingHistory(this.#test, this.history),
      isInterrupted: () => this.#isInterrupted,
      interrupted: this.#interrupted,
      ...this.#watchers.promises.phases(() => context),
      endLoad: () => this.#endLoad(),
      hasFailed: () => this.#hasFailed(),
      isPending: this.#watchers.all.isPending,
      latenessMs: () => Math.round(nsToMs(this.#latenessNs)),
      enter: (phase) => {
        this.#latenessNs = 0;
        this.#phase = phase;
      },
    };
    const prepared = this.#companion?.prepare?.((invocation) => this.#interpreter.perform(0, invocation), context.load);
    // Without its first requests, a correct system may break the rules. So nothing is checked, and the verdict is unknown.
    return prepared?.then((isReady) => (isReady ? this.#phasesOf(context) : undefined)) ?? this.#phasesOf(context);
  }

  #phasesOf(context: RunContext): Promise<void> {
    const [phases, inspector] = [this.#plannedPhases(context), this.#inspector];
    if (inspector === undefined || context.plan.reproduction !== undefined) return phases;
    return phases.then(() => {
      if (this.#hasFailed()) this.#companion?.stop();
      return probePages(context, inspector);
    });
  }

  #plannedPhases(context: RunContext): Promise<void> {
    this.#companion?.start();
    if (hasEpisodes(context.plan)) {
      return runEpisodes({
        ...context,
        cluster: this.#cluster,
        inspector: this.#inspector,
        parts: this.#deployment.parts,
        misfits: this.#misfits,
        onProgress: (spent) => {
          this.#spent = spent;
        },
        fail: (error) => this.#fail(error),
      });
    }
    if (this.#script?.reproduction.recording !== undefined) return runRecording(context, this.#script);
    if (this.#script !== undefined) return runScript(context, this.#script);
    return runGeneratedPhases(context);
  }

  #endLoadEarly(): void {
    this.#recorder.record({ process: 'nemesis', type: 'info', ...LOAD_OVER });
    this.#endLoad();
  }

  /** Trials can end at any time. The start of a cluster takes so long that their plan cannot say when. */
  #endTrialsIfDue(): void {
    const { endsTrialsAt = Infinity } = this.#options;
    if (this.#watchers.checks?.isMissing !== false || this.#nemeses.isStopped || Date.now() < endsTrialsAt) return;
    if (this.#cluster.clock.now() - (this.history[0]?.time ?? Infinity) < SHORTEST_LOAD_NS) return;
    this.#endLoadEarly();
    this.#nemeses.stop();
  }

  #endLoad(): void {
    if (this.#watchers.promises.hasProbe || this.#watchers.promises.hasDrawnProbe) this.#interpreter.suspend();
    else this.#interpreter.stop();
  }

  get #isInterrupted(): boolean {
    return this.#options.signal?.aborted === true || this.#cannotGoOn;
  }

  get #cannotGoOn(): boolean {
    const hasLostPart = this.#deployment.parts.failed !== undefined || Boolean(this.#cluster.lostMachines?.length);
    return this.#failure !== undefined || this.#isOutOfMemory || hasLostPart || this.#cluster.stormNs !== undefined;
  }

  #hasFailed(): boolean {
    const { plan } = this.#test;
    // Other runs do not ask, because the report of some clusters takes long.
    if (plan.protocol !== undefined && hasLostNode(plan, this.#cluster.report())) return true;
    return this.#failFast?.hasFailed() === true;
  }

  #interrupt(): void {
    this.#onInterrupted();
    this.#interpreter.stop();
    this.#nemeses.stop();
    // After a violation the companion goes on, as in the reproduction: its queries change the timing of open operations.
    if (this.#isInterrupted) this.#companion?.stop();
  }

  /** Ends the load. Healing and the final reads follow, unless the violation is certain without them. */
  #stopIfSuspected(): void {
    if (this.#failFast?.isSuspected !== true) return;
    const isUnderLoad = this.#phase === 'running' && this.#script === undefined;
    this.#isStoppedByChecker ||= isUnderLoad || this.#hasFailed();
    if (isUnderLoad) this.#interpreter.stop();
  }

  /**
   * Ticks even if nobody observes the run: each tick is an event of the simulation, and a run must not depend on its
   * observers.
   */
  #tick(): void {
    if (this.#ended) return;
    try {
      this.#writer.flush();
      this.#watchers.all.tick();
      this.#options.onProgress?.(this.progress);
    } catch (error) {
      this.#failure ??= { error };
    }
    this.#isOutOfMemory ||= this.#memory.isShort();
    if (this.#cannotGoOn || this.#hasFailed()) this.#interrupt();
    this.#stopIfSuspected();
    this.#endTrialsIfDue();
    if (this.#failFast?.isDue(this.history)) this.#onJudgementDue();
    const { clock } = this.#cluster;
    const nextNs = clock.now() + TICK_NS;
    clock.at(nextNs, () => {
      this.#latenessNs = Math.max(this.#latenessNs, clock.now() - nextNs);
      this.#tick();
    });
  }
}

function leaderClientsOf(test: Test, cluster: Cluster): LeaderClients | undefined {
  if (!test.target.followsLeader) return undefined;
  const contacts = contactsOf(test);
  return new LeaderClients(cluster.clock, () => contacts.filter((node) => isPrimary(cluster, node)));
}

function failoverOf(test: Test): Failover | undefined {
  const { concurrency, failoverSeconds, opTimeoutSeconds } = test.plan;
  if (!hasVisitors(test)) return undefined;
  const nodes = contactsOf(test);
  return new Failover({
    nodes,
    zones: zonesOf(test.plan, nodes),
    concurrency,
    patienceNs: secondsToNs(failoverSeconds || opTimeoutSeconds),
    retryNs: secondsToNs(opTimeoutSeconds),
    staying: failoverSeconds ? readersOf(test.plan) : concurrency,
  });
}

/** Maelstrom's nodes keep their state in memory. */
const recoversFromFiles = ({ plan, target }: Test): boolean =>
  isService(target) && plan.protocol === undefined && survivesRestart(target, plan);

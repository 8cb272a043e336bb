/** Checks the options of a run and makes its plan, so that a plan that cannot run is refused before anything starts. */

import { resolve } from 'node:path';
import { levelNames } from '../../checkers/isolation/levels.ts';
import { RUN_VERSION } from '../../histories/store.ts';
import { needsZones } from '../../nemesis/aiming/victims.ts';
import { entriesOf, nodesNamedBy, parseNemeses } from '../../nemesis/index.ts';
import type { Nemesis } from '../../nemesis/nemesis.ts';
import { KILL } from '../../nemesis/processes/kill.ts';
import type { NamedService } from '../../targets/named-service.ts';
import { isService, type PlantedBug, type Target } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import { lookUp, unknownName } from '../core/input.ts';
import { checkOption, checkRange, ROWS, type RunValues, valuesOf } from '../core/options.ts';
import { kindOfRun } from '../core/run-kind.ts';
import {
  environmentOf,
  isBuiltIn,
  lookupName,
  nemesesOf,
  targetNamed,
  targets,
  usesTcp,
  workloadOf,
} from '../definitions/names.ts';
import { settingsOf } from '../definitions/settings.ts';
import { ANY_FABRIC, type Environment } from '../environments/environment.ts';
import { environments } from '../environments/index.ts';
import { type Protocol, protocolOf, speaksMaelstrom } from '../environments/maelstrom/protocol.ts';
import { type EnvironmentOptions, optionsIn, refuseForeignOptions, withoutOptions } from '../environments/options.ts';
import { linksBetweenZones, zonesOf, zonesText } from '../environments/zones.ts';
import { API_WORKLOAD } from '../workloads/api/index.ts';
import { type AnyWorkload, allowsReaders } from '../workloads/workload.ts';
import {
  clusterKindOf,
  DEFAULTS,
  defaultFailover,
  EPISODE_CLIENTS,
  EPISODES_BY_DEFAULT,
  hasEpisodes,
  nodeNames,
  type PlanOptions,
  readsBackByDefault,
  type TestPlan,
  threadsOf,
} from './plan.ts';
import {
  asksForFinalProbe,
  showsSteps,
  withPromisedFaults,
  withPromisedMeans,
  withPromisedTrials,
} from './survived-faults.ts';
import { refuseUndecidable } from './undecidable.ts';

/** Checks the options and returns the plan. Throws UserError. */
export function planOf(options: PlanOptions): TestPlan {
  const plan = recordedPlanOf(options);
  const target = targetOf(options);
  if (plan.reproduction === undefined) refuseUndecidable({ plan, target }, workloadOf(target, plan.workload));
  return plan;
}

const targetOf = ({ target }: PlanOptions): Target => (typeof target === 'string' ? targetNamed(target) : target);

/** The same for a run that has taken place. It opens and repeats even if it can never pass. */
export function recordedPlanOf(options: PlanOptions): TestPlan {
  const { bug: bugs = [], limits = {}, upgradeTo } = options;
  const target = targetOf(options);
  const workload = workloadOf(target, options.workload);
  checkNumbers(target, options);
  const bug = onlyBug(target, bugs);
  const settings = settingsOf(target, options.settings ?? {});
  refuseMissingContacts(target, options.nodes);
  const zones = zonesIn(options);
  const objection = target.refuse(settings, {
    nodes: options.nodes,
    workload: workload.name,
    env: options.env,
    zones: zonesOf(zones, nodeNames(options)),
  });
  if (objection !== undefined) throw new UserError(objection);
  const environment = checkedEnvironment(target, options);
  const kind = clusterKindOf(target, environment.name);
  const run = {
    env: environment.name,
    offers: environment.offers,
    workload: workload.name,
    settings,
    nodes: options.nodes,
  };
  const named = withPromisedFaults(options.nemesis, target, { ...run, ...zones });
  const withTrials = { ...options, nemesis: withPromisedTrials(named, target, run) };
  const nemesis = withPromisedMeans(checkedNemeses({ target, environment, options: withTrials }), target, run);
  const isOwn = target.file !== undefined || !isBuiltIn(target.name);
  // The probe needs new clients at the nodes that are left, which only independent operations allow. Other runs
  // draw their own, which is enough for the built-in protocols.
  const canProbe =
    workload.independent !== undefined && kindOfRun(kind).aimsFaultsBy === 'trials' && (isOwn || isService(target));
  const { finalProbe = canProbe && asksForFinalProbe(nemesis, target, run) } = options;
  return {
    version: RUN_VERSION,
    target: target.name,
    targetKind: target.kind,
    ...(target.file === undefined ? isOwn && { inProgram: true as const } : { targetFile: target.file }),
    ...unchangedIn(options),
    ...kind,
    ...protocolOf(target),
    ...(target.services && { services: target.services }),
    ...(target.defaultNodes !== undefined && { defaultNodes: target.defaultNodes }),
    ...(target.recoverySeconds !== undefined && { defaultRecoverySeconds: target.recoverySeconds }),
    workload: workload.name,
    settings,
    ...fabricOf(environment, options.fabric),
    ...imageOf(target, environment, options.image),
    // The nodes run in directories of their own.
    ...(upgradeTo && {
      upgradeTo: upgradeTo.includes('/') && kindOfRun(kind).hasLocalProcesses ? resolve(upgradeTo) : upgradeTo,
    }),
    ...checkedOptions(environment, options),
    nemesis,
    // With one client more than contacts, two requests can meet on one replica.
    concurrency: hasEpisodes(options)
      ? Math.max(EPISODE_CLIENTS, (target.contacts?.length ?? 0) + 1)
      : threadsOf(options.concurrency, options.nodes),
    bug,
    ...(Object.keys(limits).length === 0 ? {} : { limits }),
    ...latencyOf(target, environment, options.latencyMs),
    ...stepLimitOf(target, environment, options.stepLimit),
    ...levelOf(workload, options.level),
    ...episodesOf(workload, { target, environment, options }),
    ...readerShareOf(workload, options.readerShare),
    ...failoverOf(defaultFailover({ ...kind, nemesis }), options.failoverSeconds),
    ...((options.readBack ?? readsBackByDefault(isOwn, kind)) && { readBack: true }),
    ...(finalProbe && { finalProbe }),
    ...zones,
  };
}

/** The options that the plan stores as they are. One that was left out has its default. */
function unchangedIn(options: PlanOptions): RunValues & Pick<TestPlan, 'reproduction'> {
  const {
    target,
    bug,
    concurrency,
    fabric,
    upgradeTo,
    limits,
    latencyMs,
    stepLimit,
    level,
    readerShare,
    episodes,
    failoverSeconds,
    readBack,
    zones,
    rttMs,
    finalProbe,
    ...rest
  } = withoutOptions(options);
  const defaults = valuesOf(ROWS, ({ field, fallback }) => (options[field] === undefined ? fallback : undefined));
  return { ...rest, ...defaults } as RunValues;
}

function checkNumbers(target: Target, options: PlanOptions): void {
  const { services, minimumNodes: low, maximumNodes: high } = target;
  if (services === undefined) checkRange('--nodes', options.nodes, { low, high, isWhole: true });
  else refuseWithServices(target.name, services, options);
  for (const row of ROWS) {
    // Maelstrom's tutorial watches elections without any load, and its default latency is 0.
    const mayBeZero = (row.field === 'rate' || row.field === 'latencyMs') && speaksMaelstrom(target);
    if (!mayBeZero || options[row.field] !== 0) checkOption(row, options[row.field]);
  }
  refuseTooManyOperations(options);
}

function onlyBug(target: Target, bugs: readonly string[]): string | null {
  if (bugs.length > 1) {
    throw new UserError(`--bug was given ${bugs.length} times (${bugs.join(', ')}): plant one bug at a time`);
  }
  return bugs[0] === undefined ? null : bugIn(target, bugs[0]).name;
}

function refuseMissingContacts({ name, contacts, services }: Target, nodes: number): void {
  const unknown = contacts?.find((node) => services === undefined && Number(node.slice(1)) > nodes);
  if (unknown === undefined) return;
  throw new UserError(`clients of ${name} contact ${unknown}, so it needs --nodes ${unknown.slice(1)} or more`);
}

function checkedEnvironment(target: Target, options: PlanOptions): Environment {
  const environment = environmentOf(target, options.env, options);
  if (options.rttMs !== undefined && !environment.offers.has('network')) {
    throw new UserError(`--rtt delays messages, which environment ${environment.name} cannot do: leave it out`);
  }
  if (
    options.reproduction !== undefined &&
    !hasEpisodes(options) &&
    !kindOfRun({ env: environment.name }).hasVirtualTime
  ) {
    throw new UserError(`a reproduction runs only in environment ${DEFAULTS.env}, not in ${environment.name}`);
  }
  refuseServiceInSimulation(target, environment);
  refuseProgram(target, environment);
  return environment;
}

interface Parts {
  readonly target: Target;
  readonly environment: Environment;
  readonly options: PlanOptions;
}

/** Returns the plan's field `nemesis`. Throws UserError if one of the nemeses cannot run. */
function checkedNemeses({ target, environment, options }: Parts): string {
  const { upgradeTo, nemesis: listed } = options;
  const nemeses = parseNemeses(listed, nemesesOf(target));
  if (options.reproduction === undefined) refuseUnusedUpgrade(upgradeTo, [listed], target);
  if (nemeses.filter(({ needsThreads }) => needsThreads).length > 1)
    throw new UserError(`"${listed}" has stall twice: join its forms, as in stall:late+kill`);
  refuseFirstStart(nemeses, target, environment);
  for (const nemesis of nemeses) refuseNemesis(nemesis, { target, environment, options });
  // Without spaces, because the list is one word of the replay line.
  return entriesOf(listed, nemesesOf(target)).join(',');
}

function refuseFirstStart(nemeses: readonly Nemesis[], target: Target, { name: env }: Environment): void {
  const [first, second] = nemeses.filter(({ firstStart }) => firstStart);
  if (second !== undefined) throw new UserError('nemesis crash:first-start comes before the load: name it once');
  if (first === undefined) return;
  if (!isService(target) || speaksMaelstrom(target) || target.services !== undefined) {
    throw new UserError(
      `nemesis ${first.name} needs a target with local.command and without named services, which ${target.name} is not: use crash:points`,
    );
  }
  if (!kindOfRun({ env }).hasVirtualTime)
    throw new UserError(`nemesis ${first.name} works only in the simulation: choose --env sim`);
}

/** Whether one of these nemeses installs the version that `--upgrade-to` names. */
export const usesUpgradeTo = (nemesis: string, target: Target): boolean =>
  parseNemeses(nemesis, nemesesOf(target)).some(({ needsUpgradeTo }) => needsUpgradeTo);

export function refuseUnusedUpgrade(upgradeTo: string | undefined, nemeses: readonly string[], target: Target): void {
  if (upgradeTo === undefined || nemeses.some((nemesis) => usesUpgradeTo(nemesis, target))) return;
  throw new UserError(
    `--upgrade-to ${upgradeTo} has no effect: add --nemesis upgrade, and a target whose other version is not in its file`,
  );
}

function refuseNemesis(nemesis: Nemesis, { target, environment, options }: Parts): void {
  try {
    for (const step of nemesis.scenario?.steps ?? []) refuseNemesis(step, { target, environment, options });
  } catch (error) {
    throw error instanceof UserError ? new UserError(`scenario ${nemesis.name}: ${error.message}`) : error;
  }
  // The faults of a reproduction name their own nodes: `kill:n3` may be left with two nodes, and kill n2.
  const choosesNodes = options.reproduction === undefined;
  if (choosesNodes && target.services === undefined)
    refuseUnknownNodes(nemesis.name, options.nodes, protocolOf(target));
  if (needsZones(nemesis.name) && options.zones === undefined) {
    throw new UserError(`nemesis ${nemesis.name} needs zones: say how many there are, such as --zones 3`);
  }
  if (nemesis.needsUpgradeTo && options.upgradeTo === undefined) {
    throw new UserError(
      `nemesis ${nemesis.name} needs another version of ${target.name}: name its program with --upgrade-to`,
    );
  }
  if (choosesNodes && options.nodes < (nemesis.fewestNodes ?? 1)) {
    throw new UserError(`nemesis ${nemesis.name} needs at least ${nemesis.fewestNodes} nodes, got ${options.nodes}`);
  }
  if (nemesis.needsService && !isService(target)) {
    throw new UserError(
      `nemesis ${nemesis.name} needs a real system with files, and ${target.name} is a protocol whose disk has no pages or directories: use disk:lose-unsynced or disk:torn-write`,
    );
  }
  if (nemesis.needsTcp && !usesTcp(target)) {
    throw new UserError(
      `nemesis ${nemesis.name} breaks TCP connections, and the nodes of ${target.name} exchange single messages: use packet or partition`,
    );
  }
  if (nemesis.needsThreads && !kindOfRun(clusterKindOf(target, environment.name)).stallsThreads) {
    const advice = target.runsBinaries ? 'choose --env sim' : `use pause for ${target.name}`;
    throw new UserError(
      `nemesis ${nemesis.name} needs the threads of an unchanged program in the simulation: ${advice}`,
    );
  }
  if (nemesis.needsAttempts && !target.hasAttempts) throw unknownAttempts(nemesis.name, target);
  const missing = missingFaults(nemesis, target, environment);
  if (missing.length === 0) return;
  if (nemesis.trigger && environment.offersDiskEvents) {
    const [what, advice] = isService(target) ? ['messages', ', or aim at write or sync'] : ['events of a protocol', ''];
    throw new UserError(
      `nemesis ${nemesis.name} waits for ${what}, which only the simulation sees: choose --env sim${advice}`,
    );
  }
  const [advice] = missing.flatMap((kind) => environment.offersOnRequest?.[kind] ?? []);
  if (advice !== undefined) throw new UserError(`nemesis ${nemesis.name} is not allowed: ${advice}`);
  const working = Object.entries(nemesesOf(target)).filter(([, family]) =>
    family.needs.every((kind) => environment.offers.has(kind)),
  );
  throw new UserError(
    `nemesis ${nemesis.name} needs ${missing.join(' and ')} faults, which environment ${environment.name} does not support; ` +
      `it supports these nemeses: ${working.map(([name]) => name).join(', ') || 'none'}`,
  );
}

/** The kinds of fault that a nemesis needs, and that this environment has on no machine. */
export function missingFaults({ needs, trigger }: Nemesis, target: Target, environment: Environment): Nemesis['needs'] {
  const seesEvents = trigger?.worksOnDisks && environment.offersDiskEvents && isService(target);
  return needs.filter((kind) => !environment.offers.has(kind) && !(kind === 'event' && seesEvents));
}

/** Options that are made for nodes that are all alike. */
function refuseWithServices(name: string, services: readonly NamedService[], options: PlanOptions): void {
  const { nodes, reproduction, zones, image, env } = options;
  const all = services.flatMap((service) => service.nodes);
  const refuse = (option: string, advice: string): never => {
    throw new UserError(
      `${option} does not work with ${name}, whose nodes are named services (${all.join(', ')}): ${advice}`,
    );
  };
  if (zones !== undefined) refuse('--zones', 'leave it out');
  if (image !== undefined) refuse('--image', 'set the image in the target file');
  if (kindOfRun({ env }).nodes === 'running')
    refuse('--env existing', 'write a target with ports and without services');
  if (nodes !== (reproduction?.nodes ?? all).length) refuse(`--nodes ${nodes}`, 'set replicas in the target file');
}

export function levelOf({ name, hasLevels }: AnyWorkload, level: string | undefined): Pick<TestPlan, 'level'> {
  if (level === undefined) return {};
  const known = lookUp('isolation level', Object.fromEntries(levelNames.map((one) => [one, one])), level);
  if (hasLevels) return { level: known };
  throw new UserError(`--level judges transactions, which workload ${name} does not have: leave it out`);
}

/** Why this workload cannot have episodes here, as a clause. Undefined if it can. */
export function obstacleToEpisodes(workload: string, target: Target, environment: Environment): string | undefined {
  if (workload !== API_WORKLOAD) return `they need the requests of a target file, and not workload ${workload}`;
  if (!target.services?.some(({ use }) => use !== undefined || target.hasStandIns)) {
    return `they need a service such as db: postgres or cache: redis, which ${target.name} does not have`;
  }
  return environment.offersGate ? undefined : `environment ${environment.name} cannot hold statements`;
}

/** Without rules, only episodes can judge. So a test has them, unless the user has chosen faults or a load. */
export function episodesByDefault(target: Target, given: Partial<PlanOptions>): Pick<TestPlan, 'episodes'> {
  const hasLoad = ROWS.some(
    ({ field, fixesLoad }) => fixesLoad && field !== 'timeLimitSeconds' && given[field] !== undefined,
  );
  const hasFaults = (given.nemesis ?? DEFAULTS.nemesis) !== DEFAULTS.nemesis;
  const decides = workloadOf(target, given.workload).serial?.decides;
  return decides && !hasLoad && !hasFaults ? { episodes: EPISODES_BY_DEFAULT } : {};
}

function episodesOf(
  { name, serial }: AnyWorkload,
  { target, environment, options }: Parts,
): Pick<TestPlan, 'episodes'> {
  const { episodes, nemesis, reproduction } = options;
  const obstacle = obstacleToEpisodes(name, target, environment);
  if (obstacle !== undefined && serial?.decides) {
    throw new UserError(`${target.name} has no rules, and episodes are not possible, because ${obstacle}: add rules`);
  }
  if (!hasEpisodes(options)) return {};
  if (obstacle !== undefined) throw new UserError(`episodes are not possible, because ${obstacle}: test without them`);
  if (![DEFAULTS.nemesis, KILL].includes(nemesis) && reproduction === undefined) {
    throw new UserError(`episodes cannot have the faults of --nemesis ${nemesis}: choose ${KILL}, or leave it out`);
  }
  if (threadsOf(options.concurrency, options.nodes) < 2 && reproduction === undefined) {
    throw new UserError('episodes send requests at the same time, which one client cannot do: leave out --concurrency');
  }
  return episodes === undefined ? {} : { episodes };
}

function readerShareOf(workload: AnyWorkload, readerShare: number | undefined): Pick<TestPlan, 'readerShare'> {
  if (readerShare === undefined) return {};
  if (readerShare === 0 || allowsReaders(workload)) return { readerShare };
  throw new UserError(
    `--readers needs reads of single keys, which workload ${workload.name} does not have: leave it out`,
  );
}

/** Returns the plan's fields `zones` and `rttMs`. Throws UserError if they are not valid. */
function zonesIn({ zones, rttMs, nodes, reproduction }: PlanOptions): Pick<TestPlan, 'zones' | 'rttMs'> {
  const checked = {
    ...(zones === undefined ? {} : { zones: zonesText(zones, reproduction === undefined ? nodes : undefined) }),
    ...(rttMs === undefined ? {} : { rttMs }),
  };
  linksBetweenZones(checked);
  return checked;
}

/** The whole history is in memory until it is judged, which limits the number of operations. */
const MAX_OPERATIONS = 10_000_000;

function refuseTooManyOperations({ rate, timeLimitSeconds, reproduction }: PlanOptions): void {
  const operations = Math.round(rate * timeLimitSeconds);
  if (operations <= MAX_OPERATIONS || reproduction !== undefined) return;
  throw new UserError(
    `--rate ${rate} for --time-limit ${timeLimitSeconds} makes ${operations} operations, and at most ` +
      `${MAX_OPERATIONS} can be judged: lower one of them`,
  );
}

function unknownAttempts(nemesis: string, { name }: Target): UserError {
  const others = Object.values<Target>(targets).filter(({ hasAttempts }) => hasAttempts);
  return new UserError(
    `nemesis ${nemesis} has to know which messages compete, and target ${name} does not say it: ` +
      `choose ${others.map((one) => `--target ${one.name}`).join(' or ')}, or define attemptOf in your own target`,
  );
}

/** Refuses nemeses that name a node outside of the cluster, such as `kill:n1+n9` with five nodes. */
export function refuseUnknownNodes(nemesis: string, nodes: number, protocol: Protocol = {}): void {
  const names = nodeNames({ ...protocol, nodes });
  const unknown = nodesNamedBy(nemesis).find((name) => !names.includes(name));
  if (unknown === undefined) return;
  throw new UserError(
    `nemesis ${nemesis}: there is no node ${unknown}, because a cluster of ${nodes} has ${names[0]} to ${names.at(-1)}`,
  );
}

function refuseProgram(target: Target, { name, runsOnlyServices }: Environment): void {
  if (isService(target) || !runsOnlyServices) return;
  throw new UserError(
    `environment ${name} runs only real systems, and ${target.name} is a protocol: choose --env local or --env docker`,
  );
}

function refuseServiceInSimulation(target: Target, { name, runsServices = false }: Environment): void {
  if (!isService(target) || runsServices || target.isNodeService || target.runsBinaries) return;
  const suitable = Object.values<Environment>(speaksMaelstrom(target) ? target.environments : environments).filter(
    (other) => other.runsServices === true,
  );
  throw new UserError(
    (target.simulationObstacle === undefined
      ? `the nodes of ${target.name} do not run Node.js programs, so environment ${name} cannot run them: `
      : `environment ${name} cannot run ${target.name}, because ${target.simulationObstacle}: `) +
      `choose ${suitable.map((other) => `--env ${other.name}`).join(' or ')}`,
  );
}

/** Returns the plan's field `fabric`. Throws UserError if the environment does not have this fabric. */
export function fabricOf({ name, fabrics }: Environment, requested: string | undefined): { fabric?: string } {
  if (fabrics === undefined) {
    if (requested === undefined) return {};
    throw new UserError(`--fabric ${requested} is for real processes: environment ${name} has its own network`);
  }
  const fabric = requested ?? ANY_FABRIC;
  const known = [ANY_FABRIC, ...fabrics];
  if (!known.includes(fabric)) throw unknownName('fabric', fabric, known);
  return { fabric };
}

/** Returns the plan's field `latencyMs`. Throws UserError if the harness does not carry the messages. */
function latencyOf(target: Target, { name }: Environment, latencyMs: number | undefined): { latencyMs?: number } {
  if (latencyMs === undefined || (latencyMs === 0 && speaksMaelstrom(target))) return {};
  if (kindOfRun({ env: name }).hasVirtualTime || speaksMaelstrom(target)) return { latencyMs };
  throw new UserError(`--latency is for the simulation: in environment ${name}, choose --nemesis packet:delay`);
}

function stepLimitOf(
  target: Target,
  { name }: Environment,
  stepLimit: number | undefined,
): Pick<TestPlan, 'stepLimit'> {
  if (stepLimit === undefined) return {};
  if (showsSteps(target, name)) return { stepLimit };
  throw new UserError(
    `--step-limit counts the steps of a simulated protocol, which ${target.name} does not show in environment ${name}: use --time-limit`,
  );
}

/** Returns the plan's field `failoverSeconds`, which is left out if it is 0 by default. */
function failoverOf(usual: number, seconds = usual): { failoverSeconds?: number } {
  return seconds === 0 && usual === 0 ? {} : { failoverSeconds: seconds };
}

/** Returns the plan's field `image`. Throws UserError if the target does not run in containers of its own. */
function imageOf(target: Target, { name }: Environment, image: string | undefined): { image?: string } {
  if (image === undefined) return {};
  if (kindOfRun({ env: name }).nodes === 'images' && isService(target)) return { image };
  const reason = isService(target) ? `environment ${name} runs no containers: add --env docker` : NOT_A_SERVICE;
  throw new UserError(`--image ${image} is only for real systems in containers, and ${reason}`);
}

/** Returns the plan's fields for its environment, such as `addresses`. Throws UserError. */
function checkedOptions(environment: Environment, all: PlanOptions): EnvironmentOptions {
  const options = optionsIn(all);
  refuseForeignOptions(options, [environment.name]);
  environment.checkOptions?.(options, all.nodes);
  return options;
}

const NOT_A_SERVICE = 'protocols run in an image of the harness';

/** Returns a planted bug of a target by its name. Throws UserError. */
export const bugOf = (targetName: string, name: string): PlantedBug => bugIn(targetNamed(targetName), name);

export function bugIn(target: Target, name: string): PlantedBug {
  const found = target.bugs.find((bug) => bug.name === name);
  if (found !== undefined) return found;
  const owner = Object.keys(targets).find((other) => targetNamed(other).bugs.some((bug) => bug.name === name));
  if (owner !== undefined) {
    throw new UserError(
      `bug ${name} is planted in target ${owner}, not in ${lookupName(target)}: choose --target ${owner}`,
    );
  }
  throw unknownName(
    `bug of target ${lookupName(target)}`,
    name,
    target.bugs.map((bug) => bug.name),
  );
}

/**
 * Converts the user's request, from flags or a plan file, to the entries of a campaign: looks up names, fills in
 * defaults, and refuses what cannot run. Errors name the line of the plan file.
 */

import { isAdversary } from '../../../nemesis/adversary/index.ts';
import { parseNemeses } from '../../../nemesis/index.ts';
import { withForms } from '../../../nemesis/stalls/stall.ts';
import { FAILED_SYNC } from '../../../nemesis/storage/disk.ts';
import { isService, type Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { CAMPAIGN_ROWS, checkOption, valuesOf } from '../../core/options.ts';
import { randomOf } from '../../core/random.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import {
  environmentNamed,
  environmentOf,
  lookupName,
  nemesesOf,
  targetNamed,
  targets,
  workloadNames,
  workloadOf,
} from '../../definitions/names.ts';
import { namedValue } from '../../definitions/settings.ts';
import type { Environment } from '../../environments/environment.ts';
import { protocolOf } from '../../environments/maelstrom/protocol.ts';
import { listedNodes, readOptions, refuseForeignOptions } from '../../environments/options.ts';
import { clusterKindOf, DEFAULTS, defaultEnvironment, defaultsFor } from '../../plan/plan.ts';
import {
  bugIn,
  fabricOf,
  levelOf,
  missingFaults,
  refuseUnknownNodes,
  refuseUnusedUpgrade,
} from '../../plan/plan-of.ts';
import { promisedFaults, survives } from '../../plan/survived-faults.ts';
import { refuseWithoutEnding } from '../../plan/undecidable.ts';
import {
  AMOUNTS,
  amountsOf,
  capAmount,
  DRAWS_FORMAT,
  type Entry,
  parseAmount,
  REAL_SWARM,
  SWARM,
  variantsOf,
} from '../entry.ts';
import { onExistingCluster } from '../existing.ts';
import type { EntryRequest, LocationOf } from '../plan-file.ts';
import { drawableNemeses } from './allowed.ts';
import { drawPlan } from './plan.ts';
import { LONG } from './rows/row.ts';

const REAL_RUNS = 3;
const RANDOM = 'random';

/** Returns an entry for each requested target, or for `only`, in each requested environment. Throws UserError. */
export function entriesOf(request: EntryRequest, locationOf: LocationOf, only?: Target): readonly Entry[] {
  const inField = <T>(field: string | undefined, make: () => T): T => withLocation(locationOf(field), make);
  const environments = inField('env', () => request.env?.map(environmentNamed));
  const named = only ? [only] : inField('target', () => targetsOf(request.target, environments));
  inField(undefined, () => refuseForeignOptions(request.options ?? {}, request.env ?? []));
  const entries = named.flatMap((target) =>
    (request.env ?? [defaultEnvironment(target)]).map((name) => {
      const environment = inField('env', () => environmentOf(target, name, request.options));
      const own = inField(undefined, () => requestIn({ target, environment, request }));
      const entry = entryOf({ target, environment, request: own }, inField);
      assertDrawable(entry, locationOf(undefined), target);
      return entry;
    }),
  );
  if (entries.length === 0) throw new UserError(`${locationOf('target')}nothing is selected: name a target`);
  return entries;
}

/** In a campaign with a time limit, entries in real time use all of it, unless their request has a number of runs. */
export function withAllMinutes(entries: readonly Entry[], { runs }: EntryRequest): readonly Entry[] {
  return entries.map((entry) =>
    !kindOfRun(entry).hasVirtualTime && runs === undefined ? { ...entry, usesAllMinutes: true } : entry,
  );
}

/**
 * Draws a plan on trial. This finds combinations that cannot run, such as a service in the simulation. Throws
 * UserError.
 */
export function assertDrawable(entry: Entry, location: string, target?: Target): void {
  withLocation(location, () => drawPlan(entry, LONG, randomOf(0).fork('trial'), target));
}

/**
 * Without names, all targets that the environments can run. Services are included only if the user asks for `all` in
 * suitable environments.
 */
function targetsOf(names: readonly string[] | undefined, environments: readonly Environment[] | undefined) {
  if (names !== undefined && !names.includes('all')) return names.map(targetNamed);
  const all = Object.values<Target>(targets);
  if (environments?.some(({ runsOnlyServices }) => runsOnlyServices)) return all.filter(isService);
  return environments?.every(({ runsServices }) => runsServices === true) && names !== undefined
    ? all
    : all.filter((target) => !isService(target));
}

interface EntryParts {
  readonly target: Target;
  readonly environment: Environment;
  readonly request: EntryRequest;
}

/** The request with the options of this environment only, and with what follows from them. */
function requestIn({ target, environment, request }: EntryParts): EntryRequest {
  const options = readOptions(({ env }, name) => (env === environment.name ? request.options?.[name] : undefined));
  const nodes = request.nodes ?? listedNodes(options)?.toString();
  const own = { ...request, options, ...(nodes !== undefined && { nodes }) };
  return kindOfRun({ env: environment.name }).nodes === 'running' ? onExistingCluster(target, own) : own;
}

function entryOf({ target, environment, request }: EntryParts, inField: <T>(field: string, make: () => T) => T): Entry {
  const kind = clusterKindOf(target, environment.name);
  const defaults = kindOfRun(kind).hasRealPrograms ? REAL_SWARM : SWARM;
  const amounts = amountsOf(({ field, flag }) => {
    const text = request[flag];
    return text === undefined ? defaults[field] : inField(flag, () => parseAmount(text, flag));
  });
  const { fabric, ...values } = valuesOf<NonNullable<Entry['values']>>(CAMPAIGN_ROWS, (row) => {
    const value = request.values?.[row.field];
    if (value !== undefined) inField(row.flag, () => checkOption(row, value));
    return value;
  });
  const sizes =
    target.services || target.minimumNodes > DEFAULTS.nodes
      ? { choices: [defaultsFor(target).nodes] }
      : capAmount(defaults.nodes, target.defaultNodes ?? target.maximumNodes);
  const nodes = request.nodes === undefined ? sizes : amounts.nodes;
  const maxNodes = 'choices' in nodes ? Math.max(...nodes.choices) : nodes.high;
  inField('nodes', () => {
    if (
      target.services !== undefined &&
      ('choices' in nodes ? nodes.choices : [nodes.low, nodes.high]).some((size) => size !== target.maximumNodes)
    ) {
      throw new UserError(`the nodes of ${target.name} are named services: set replicas in the target file`);
    }
    // Variants can replace the number, so a plan would not refuse it every time.
    if (maxNodes <= target.maximumNodes) return;
    throw new UserError(`nodes must be at most ${target.maximumNodes}, got ${maxNodes}`);
  });
  const nemeses = inField('nemesis', () => nemesesIn(target, environment, request.nemesis));
  inField('nemesis', () => {
    for (const name of target.services ? [] : nemeses) refuseUnknownNodes(name, maxNodes, protocolOf(target));
  });
  inField('upgrade-to', () => refuseUnusedUpgrade(values.upgradeTo, nemeses, target));
  return {
    target: lookupName(target),
    ...kind,
    fabric: inField('fabric', () => fabricOf(environment, fabric)).fabric ?? null,
    ...(request.options && Object.keys(request.options).length > 0 && { options: request.options }),
    ...(Object.keys(values).length > 0 && { values }),
    workloads: inField('workload', () => workloadsOf(target, request.workload, values.level)),
    settings: inField('settings', () => chosenSettings(target, request.settings)),
    nemeses,
    bugs: inField('bug', () => bugsOf(target, request.bug)),
    ...amounts,
    nodes,
    share: request.share ?? 1,
    runs: request.runs ?? REAL_RUNS,
    draws: { version: DRAWS_FORMAT, fixed: fixedFields(request) },
  };
}

function fixedFields(request: EntryRequest): readonly string[] {
  const amounts = AMOUNTS.flatMap(({ field, flag }) => (request[flag] === undefined ? [] : [field]));
  return isAll(request.nemesis) ? amounts : [...amounts, 'nemeses'];
}

const isAll = (names: readonly string[] | undefined): boolean => names === undefined || names.join() === 'all';

function workloadsOf(target: Target, names: readonly string[] | undefined, level?: string): readonly string[] {
  // Refuses a target that has no requests yet.
  workloadOf(target);
  const all = (names ?? workloadNames(target)).map((name) => workloadOf(target, name));
  const withLevels = level === undefined || names !== undefined ? [] : all.filter(({ hasLevels }) => hasLevels);
  const chosen = withLevels.length > 0 ? withLevels : all;
  for (const workload of chosen) {
    levelOf(workload, level);
    // A refused plan is drawn again, which would leave this workload out.
    refuseWithoutEnding(target, workload);
  }
  return chosen.map(({ name }) => name);
}

/** Checks each value. Whether the values work together is checked when a plan is drawn. */
function chosenSettings(target: Target, request: EntryRequest['settings']): Entry['settings'] {
  if (request === undefined) return null;
  return Object.fromEntries(
    Object.entries(request).map(([name, values]) => [name, values.map((value) => namedValue(target, name, value))]),
  );
}

function nemesesIn(target: Target, environment: Environment, names: readonly string[] | undefined): readonly string[] {
  const families = nemesesOf(target);
  if (names === undefined || isAll(names)) {
    const ordinary = variantsOf(target).filter(({ isExtreme }) => !isExtreme);
    const faults = ordinary.map((variant) => promisedFaults(variant, drawableNemeses(environment, families)));
    const all = faults.flat();
    const failsSyncs = target.promises?.survivesFailedSync && survives({ faults: all }, FAILED_SYNC);
    return [...new Set([...all, ...(failsSyncs ? [FAILED_SYNC] : [])])];
  }
  if (names.length === 0) throw new UserError('nothing is selected: name a nemesis, or none for runs without faults');
  const parsed = parseNemeses(names.join(','), families);
  for (const nemesis of parsed) {
    const [{ name }, missing] = [nemesis, missingFaults(nemesis, target, environment)];
    if (missing.length === 0) continue;
    throw new UserError(
      `nemesis ${name} needs ${missing.join(' and ')} faults, which environment ${environment.name} does not support; ` +
        `it supports these nemeses: ${drawableNemeses(environment, families).join(', ') || 'none'}`,
    );
  }
  const withInterval = parsed.find(
    ({ name, everySeconds }) => everySeconds !== undefined && !(isAdversary(name) && names.includes(name)),
  );
  if (withInterval !== undefined) {
    throw new UserError(
      `${withInterval.name} has an interval of its own, but campaigns draw intervals from nemesis-interval: leave it out`,
    );
  }
  return parsed.map((one) => withForms(one, { mayKill: target.promises?.survivesRestart !== false }));
}

function bugsOf(target: Target, names: readonly string[] = []): readonly string[] {
  if (names.length === 1 && names[0] === RANDOM) return target.bugs.map(({ name }) => name);
  return names.filter((name) => name !== 'none').map((name) => bugIn(target, name).name);
}

function withLocation<T>(location: string, make: () => T): T {
  try {
    return make();
  } catch (error) {
    throw error instanceof UserError && location !== '' ? new UserError(`${location}${error.message}`) : error;
  }
}

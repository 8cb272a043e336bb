/**
 * Reads and validates the plan of a stored run or a reproduction. The file may have been edited, and the targets that
 * it names may be gone. Errors name the file.
 */

import { join } from 'node:path';
import { type JsonObject, type OpenedRun, planFile } from '../../histories/index.ts';
import type { NamedService } from '../../targets/named-service.ts';
import type { Settings } from '../../targets/settings.ts';
import type { Limits, Target, TargetFile } from '../../targets/target.ts';
import { excerptOf, UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { ROWS, valuesOf } from '../core/options.ts';
import { changesSince, harnessVersions, type MadeWith } from '../core/versions.ts';
import { HARNESS, shellWord } from '../core/wording.ts';
import { targetOfStoredRun } from '../definitions/loading/target-files.ts';
import { environmentOf, targetNamed } from '../definitions/names.ts';
import { promiseIn } from '../definitions/promises/promise.ts';
import type { Protocol } from '../environments/maelstrom/protocol.ts';
import { readOptions } from '../environments/options.ts';
import { presentPlan } from '../old-formats/plans.ts';
import type { PlanOptions, TestPlan } from './plan.ts';
import { recordedPlanOf } from './plan-of.ts';
import { parseReproduction } from './reproduction/read.ts';
import { ALL, faultsOfAll, usualNemeses } from './survived-faults.ts';

/** A plan does not store these values, although their options may have other defaults. */
const LEFT_OUT = { failoverSeconds: 0, readBack: false };

/** `own` is the loaded target file of the run. It is needed to repeat the run, not to judge it. */
export function planOfRun({ plan, path }: OpenedRun, own?: Target): TestPlan {
  return planIn(plan, join(path, planFile), own);
}

/** The same for any file that contains a plan. */
export function planIn(stored: JsonObject, file: string, own?: Target): TestPlan {
  const plan: JsonObject = { ...LEFT_OUT, ...presentPlan(stored, own) };
  const { field, number, text } = fieldsOf(plan, file);
  const values = valuesOf<PlanOptions>(ROWS, ({ field: name, kind, isRequired }) => {
    if (plan[name] === undefined && !isRequired) return undefined;
    if (kind === 'repeated') return plan[name] === null ? [] : [text(name)];
    if (kind === 'limits') return limitsIn(plan[name], file);
    if (name === 'concurrency') return String(number(name));
    return field(name, kind === 'number' ? kind : kind === 'text' ? 'string' : 'boolean');
  });
  const options: PlanOptions = {
    workload: values.workload,
    settings: settingsIn(plan.settings, file),
    ...values,
    target: own ?? standInOf(plan, file) ?? values.target,
    ...readOptions((_, option) => plan[option], `${file}: `),
    // Without failover, a probe that the plan does not name would change which node each process of a history contacts.
    ...(values.failoverSeconds === 0 && { finalProbe: false }),
    ...(plan.finalProbe !== undefined && { finalProbe: field('finalProbe', 'boolean') === true }),
    ...(plan.reproduction === undefined
      ? {}
      : { reproduction: parseReproduction(plan.reproduction, file, plan.madeWith) }),
  };
  const checked = checkedPlan(options, file);
  const { reproduction, ...drawn } = options;
  const original = reproduction?.original;
  if (original !== undefined)
    checkedPlan({ ...drawn, ...original, concurrency: String(original.concurrency) }, `${file}: reproduction.original`);
  return checked;
}

function fieldsOf(plan: JsonObject, file: string) {
  const field = (name: keyof TestPlan, type: 'number' | 'string' | 'boolean'): unknown => {
    if (typeof plan[name] === type) return plan[name];
    throw new UserError(`${file}: expected ${name} to be a ${type}, got ${excerptOf(plan[name])}`);
  };
  const number = (name: keyof TestPlan): number => field(name, 'number') as number;
  const text = (name: keyof TestPlan): string => field(name, 'string') as string;
  return { field, number, text };
}

/** Stands for a user's target when a run is judged. Undefined for a built-in target. */
export function standInOf(plan: JsonObject, file: string): Target | undefined {
  const { text } = fieldsOf(plan, file);
  const ownFile = targetFileIn(plan, file);
  if (ownFile === undefined && plan.inProgram !== true) return undefined;
  return targetOfStoredRun({
    name: text('target'),
    workload: text('workload'),
    settings: settingsIn(plan.settings, file),
    env: text('env'),
    file: ownFile,
    targetKind: presentPlan(plan).targetKind,
    runsBinaries: plan.runsBinaries === true,
    services: servicesIn(plan.services, file),
    promise: promiseIn(plan.promise, file),
    ...protocolIn(plan, file),
  });
}

function checkedPlan(options: PlanOptions, where: string): TestPlan {
  try {
    return options.nemesis === ALL ? planWithAll(options) : recordedPlanOf(options);
  } catch (error) {
    throw error instanceof UserError ? new UserError(`${where}: ${error.message}`) : error;
  }
}

/** A plan says `all` only if its run had all usual nemeses. It keeps them, whatever its target promises today. */
function planWithAll(options: PlanOptions): TestPlan {
  const target = typeof options.target === 'string' ? targetNamed(options.target) : options.target;
  const { offers } = environmentOf(target, options.env, options);
  const plan = recordedPlanOf({ ...options, nemesis: usualNemeses(target, offers).join() || ALL });
  return faultsOfAll(target, { ...plan, offers }) === ALL ? { ...plan, nemesis: ALL } : plan;
}

/** The target file that a stored plan names; undefined for a built-in target. */
export function targetFileIn({ targetFile: stored }: JsonObject, file: string): TargetFile | undefined {
  if (stored === undefined) return undefined;
  if (typeof stored === 'object' && stored !== null && 'path' in stored && 'sha256' in stored) {
    const { path: where, sha256 } = stored;
    if (typeof where === 'string' && typeof sha256 === 'string') return { path: where, sha256 };
  }
  throw new UserError(`${file}: expected targetFile to have a path and a sha256, got ${excerptOf(stored)}`);
}

function servicesIn(stored: Json | undefined, file: string): Target['services'] {
  const isService = (one: unknown): one is NamedService => {
    const { name, nodes, role } = Object(one);
    return Array.isArray(nodes) && [name, role, ...nodes].every((text) => typeof text === 'string');
  };
  const all: unknown = stored;
  if (all === undefined || (Array.isArray(all) && all.every(isService))) return all;
  throw new UserError(`${file}: expected services with a name, nodes and a role each, got ${excerptOf(stored)}`);
}

function protocolIn({ protocol, nodeNames }: JsonObject, file: string): Protocol {
  if (protocol === undefined) return {};
  if (protocol !== 'maelstrom')
    throw new UserError(`${file}: expected protocol to be maelstrom, got ${excerptOf(protocol)}`);
  if (nodeNames === undefined) return { protocol };
  if (Array.isArray(nodeNames) && nodeNames.every((one) => typeof one === 'string')) return { protocol, nodeNames };
  throw new UserError(`${file}: expected nodeNames to be a list of texts, got ${excerptOf(nodeNames)}`);
}

function limitsIn(stored: Json | undefined, file: string): Limits {
  const limits = settingsIn(stored, file);
  if (Object.values(limits).every((atMost) => typeof atMost === 'number')) return limits as Limits;
  throw new UserError(`${file}: expected limits to be an object of names and numbers, got ${excerptOf(stored)}`);
}

/** Settings that are left out get their defaults. */
function settingsIn(stored: Json | undefined, file: string): Settings {
  if (stored === undefined) return {};
  const refusal = () =>
    new UserError(`${file}: expected settings to be an object of names and values, got ${excerptOf(stored)}`);
  if (typeof stored !== 'object' || stored === null || Array.isArray(stored)) throw refusal();
  const entries = Object.entries(stored).map(([name, value]): [string, string | number] => {
    if (typeof value === 'string' || typeof value === 'number') return [name, value];
    throw refusal();
  });
  return Object.fromEntries(entries);
}

/** What has changed between a stored plan and the run that repeated it. */
export function changesBetween(
  stored: JsonObject,
  { plan, madeWith = harnessVersions() }: { readonly plan: TestPlan; readonly madeWith?: MadeWith },
): readonly string[] {
  const file = targetFileIn(stored, planFile);
  const isEdited = file !== undefined && file.sha256 !== plan.targetFile?.sha256;
  return [
    ...(isEdited ? [`the target file ${file.path} has changed`] : []),
    ...changesSince(stored.madeWith, madeWith),
  ];
}

export const replayLineOf = (file: string): string => `${HARNESS} replay ${shellWord(file)}`;

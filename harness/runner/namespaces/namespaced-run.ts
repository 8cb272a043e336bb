/**
 * Runs a test on real processes in a separate process, inside network namespaces. A program that uses the harness as a
 * library cannot enter namespaces itself, because that changes the whole process. If the run cannot be sent to another
 * process, it runs in this one, on the slower `proxy` network, if the user allows that. Runs that go on side by side also
 * get a process each.
 */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Op } from '../../../histories/op.ts';
import type { Target } from '../../../targets/target.ts';
import { CodeMistake, REBUILD, UserError } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { tokens } from '../../core/tokens.ts';
import { ENDED_IN_LOOP } from '../../definitions/user-code/user-code.ts';
import { ANY_FABRIC } from '../../environments/environment.ts';
import type { Traffic } from '../../environments/gate/traffic.ts';
import type { FabricName } from '../../environments/real/fabric.ts';
import { currentNamespaces, type NamespaceName } from '../../environments/real/inside.ts';
import { type TestPlan, withFabric } from '../../plan/plan.ts';
import { targetIn } from '../../plan/test.ts';
import { ALLOW_BY_VARIABLE, mayUseProxies } from '../isolation.ts';
import type { TestResult } from '../result.ts';
import type { RunOptions, RunProgress } from '../run-options.ts';
import { errorIn, type SentError } from './sent-error.ts';

/** The argument of the separate process, as JSON. */
export interface NamespacedRequest {
  readonly plan: TestPlan;
  readonly store: string | null;
  readonly replay: string | undefined;
  /** Both can be large, so they are sent only on request. */
  readonly wants: { readonly history: boolean; readonly traffic: boolean };
  readonly watchedLogs: readonly string[] | undefined;
  readonly endsTrialsAt: number | undefined;
  /** How a search makes its runs. */
  readonly trying: Pick<RunOptions, 'isTrial' | 'judging'>;
  readonly holdsBackValid: boolean | undefined;
  readonly firstRun: RunOptions['firstRun'];
}

/**
 * A message from the separate process. `userError` is the text of a UserError; `crash` is the stack of any other error.
 */
export type NamespacedMessage =
  | { readonly progress: RunProgress }
  | { readonly warning: string }
  | { readonly history: readonly Op[] }
  | { readonly traffic: Traffic }
  /** With the traffic, which has them in clear text. */
  | { readonly tokens: readonly (readonly [name: string, spelling: string])[] }
  | { readonly result: TestResult }
  | { readonly error: SentError };

/** Either the result of a run in a separate process, or the plan to run in this process, with its network chosen. */
type DelegatedRun = { readonly result: TestResult } | { readonly plan: TestPlan };

export type Runner = (plan: TestPlan, options: RunOptions) => Promise<TestResult>;

/** Chooses the network of a run on real processes, and runs it in a separate process if the network needs one. */
export async function delegateRun(plan: TestPlan, options: RunOptions): Promise<DelegatedRun> {
  const { fabric } = plan;
  if (fabric === undefined || fabric === 'proxy' || currentNamespaces() !== undefined) return { plan };
  const obstacle = delegationObstacle(plan, options);
  if (obstacle !== undefined) {
    if (fabric !== ANY_FABRIC) throw new UserError(`the fabric ${fabric} cannot be used here, because ${obstacle}`);
    refuseUnlessAllowed(plan, `${obstacle}, so it cannot enter network namespaces`);
    options.warn?.(`this run uses the fabric proxy, because ${obstacle}`);
    return { plan: withFabric(plan, 'proxy') };
  }
  const { kind, unavailable } = await chosenFabric(fabric);
  const { name } = kind;
  if (name === 'proxy')
    refuseUnlessAllowed(plan, `this machine has no network namespaces (${unavailable.at(-1)?.reason})`);
  const planWithFabric = withFabric(plan, name);
  return name === 'proxy' ? { plan: planWithFabric } : { result: await runInProcess(planWithFabric, name, options) };
}

function refuseUnlessAllowed(plan: TestPlan, obstacle: string): void {
  if (mayUseProxies(plan)) return;
  const option = plan.inProgram === true ? "fabric: 'proxy'" : '--fabric proxy';
  throw new UserError(
    `${plan.target} could call real hosts, because ${obstacle}: to allow that, add ${option} (for a replay, ${ALLOW_BY_VARIABLE})`,
  );
}

/**
 * Returns a function that makes runs like this one in a process of their own, where they cannot disturb each other:
 * Maelstrom's nodes have only pipes, and other nodes get new namespaces. Undefined if they share ports, files or machines.
 */
export async function runnerApart(like: TestPlan, target?: Target): Promise<Runner | undefined> {
  const { env, protocol, fabric } = like;
  if (!kindOfRun({ env }).hasLocalProcesses || fabric === 'proxy' || delegationObstacle(like, { target }) !== undefined)
    return undefined;
  if (protocol !== undefined) return (plan, options) => runInProcess(plan, undefined, options);
  if ((target ?? targetIn(like)).mayShareFiles) return undefined;
  const name = currentNamespaces()?.fabric ?? (await chosenFabric(fabric)).kind.name;
  return name === 'proxy' ? undefined : (plan, options) => runInProcess(withFabric(plan, name), name, options);
}

async function chosenFabric(fabric: string | undefined) {
  const { chooseFabric } = await import('../../environments/local/fabrics.ts');
  return chooseFabric(fabric === ANY_FABRIC ? undefined : (fabric as FabricName));
}

/** The compiled main module, relative to this file in dist and to its source. */
const MAIN_FILES = ['./namespaced-main.js', '../../../dist/harness/runner/namespaces/namespaced-main.js'];
const mainFile = (): string | undefined =>
  MAIN_FILES.map((place) => fileURLToPath(new URL(place, import.meta.url))).find((path) => existsSync(path));

/** Why a run cannot be sent to another process; undefined if it can. */
function delegationObstacle(
  { targetFile }: TestPlan,
  { observer, judging, target }: Partial<RunOptions>,
): string | undefined {
  if (target !== undefined && target.file === undefined) return 'its target is an object of this process';
  if (observer !== undefined || judging?.onProgress !== undefined || judging?.timeLimitMs === Infinity)
    return 'its observer or judging options exist only in this process';
  if (targetFile !== undefined && !existsSync(resolve(targetFile.path))) {
    return `${targetFile.path} is not found from the working directory`;
  }
  return mainFile() === undefined ? `its compiled program is missing: ${REBUILD}` : undefined;
}

async function runInProcess(
  plan: TestPlan,
  fabric: NamespaceName | undefined,
  options: RunOptions,
): Promise<TestResult> {
  const { enterNamespaces, startBeside } = await import('../../environments/local/enter.ts');
  const wants = { history: options.onHistory !== undefined, traffic: options.onTraffic !== undefined };
  const request: NamespacedRequest = {
    plan,
    store: options.store,
    replay: options.replay,
    watchedLogs: options.watchedLogs,
    endsTrialsAt: options.endsTrialsAt,
    trying: { isTrial: options.isTrial ?? false, judging: options.judging ?? {} },
    holdsBackValid: options.holdsBackValid,
    firstRun: options.firstRun,
    wants,
  };
  let outcome: NamespacedMessage | undefined;
  const main = {
    command: [process.execPath, mainFile() ?? '', JSON.stringify(request)],
    onMessage(message: NamespacedMessage) {
      if ('progress' in message) options.onProgress?.(message.progress);
      else if ('warning' in message) options.warn?.(message.warning);
      else if ('history' in message) options.onHistory?.(message.history);
      else if ('traffic' in message) options.onTraffic?.(message.traffic);
      else if ('tokens' in message) for (const [name, text] of message.tokens) tokens.add(name, [text]);
      else if ('result' in message || 'error' in message) outcome = message;
    },
  };
  const inner = fabric === undefined ? startBeside(main) : enterNamespaces(fabric, main);
  const interrupt = (): void => inner.interrupt();
  options.signal?.addEventListener('abort', interrupt);
  try {
    const ended = inner.begin();
    if (options.signal?.aborted) interrupt();
    const code = await ended;
    if (outcome === undefined && code === ENDED_IN_LOOP)
      throw new CodeMistake(
        `${plan.targetFile?.path}: an endless loop has ended the run: fix the line that it has printed`,
      );
    if (outcome === undefined)
      throw new Error(`the process of the run ended with exit code ${code} and sent no result`);
  } finally {
    options.signal?.removeEventListener('abort', interrupt);
  }
  if ('result' in outcome) return outcome.result;
  throw 'error' in outcome ? errorIn(outcome.error) : new Error('no result');
}

/**
 * Decides whether a run may do without network isolation. Plans come from files that teams share, such as those of bugs,
 * so a plan can only ask for that. The present user allows it: with a typed flag, an option of a call, or a variable.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { kindOfRun } from '../core/run-kind.ts';
import { ANY_FABRIC } from '../environments/environment.ts';
import { ENVIRONMENT_OPTIONS } from '../environments/options.ts';
import { variableOpensNetwork } from '../environments/own-network.ts';
import type { TestPlan } from '../plan/plan.ts';

/** The options that turn isolation off. */
interface Openings {
  readonly fabric?: string | undefined;
  readonly openNetwork?: boolean | undefined;
  readonly sshOpenPorts?: boolean | undefined;
}

export const ALLOW_BY_VARIABLE = 'set HARNESS_ALLOW_OPEN_NETWORK=1';

const ofUser = new AsyncLocalStorage<Openings>();

/** Applies to all runs that `work` makes, also to those whose plans it reads back from files, as shrinking does. */
export const allowing = <T>(openings: Openings, work: () => T): T => ofUser.run(openings, work);

const allowed = (): Openings =>
  variableOpensNetwork() ? { fabric: 'proxy', openNetwork: true, sshOpenPorts: true } : (ofUser.getStore() ?? {});

/** Behind proxies, nodes have the network of this machine. Only built-in targets are known to call no real host. */
export const mayUseProxies = ({ targetFile, inProgram }: TestPlan): boolean =>
  (targetFile ?? inProgram) === undefined || allowed().fabric === 'proxy';

/** Returns the plan without the openings that the user has not allowed. */
export function asAllowed(plan: TestPlan, warn?: (text: string) => void): TestPlan {
  const ignore = (flag: string, rest: TestPlan): TestPlan => {
    warn?.(`ignoring ${flag}, because a file cannot turn network isolation off: to allow that, ${ALLOW_BY_VARIABLE}`);
    return asAllowed(rest, warn);
  };
  // Without a fabric, the nodes would get proxies. Those of Maelstrom have only pipes.
  const needsFabric = kindOfRun(plan).hasLocalProcesses && plan.protocol === undefined && !mayUseProxies(plan);
  if (plan.fabric === undefined && needsFabric) return asAllowed({ ...plan, fabric: ANY_FABRIC }, warn);
  if (plan.fabric === 'proxy' && !mayUseProxies(plan)) return ignore('--fabric proxy', { ...plan, fabric: ANY_FABRIC });
  const refused = (['openNetwork', 'sshOpenPorts'] as const).find((name) => plan[name] && !allowed()[name]);
  if (refused === undefined) return plan;
  const { [refused]: _, ...closed } = plan;
  return ignore(`--${ENVIRONMENT_OPTIONS[refused].flag}`, closed);
}

/** Recognizes target files by their names, and replaces the target of a stored run whose file is missing. */

import { namingServices } from '../../../nemesis/families/named-families.ts';
import type { Setting, Settings } from '../../../targets/settings.ts';
import type { Target } from '../../../targets/target.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import type { Protocol } from '../../environments/maelstrom/protocol.ts';
import { maelstromTarget } from '../maelstrom/maelstrom-target.ts';
import { keeping, type StoredPromise } from '../promises/promise.ts';

/** The extensions of target files: data (YAML or JSON) and code. */
export const TARGET_FILES = {
  data: ['.yaml', '.yml', '.json', '.jsonc'] as readonly string[],
  code: ['.ts', '.mts', '.cts', '.js', '.mjs', '.cjs'] as readonly string[],
};

/** Whether a value of `--target` is a file. Names of built-in targets have neither dots nor slashes. */
export function isTargetFile(name: string): boolean {
  const endings = [...TARGET_FILES.data, ...TARGET_FILES.code];
  return /[/\\]/.test(name) || endings.some((ending) => name.toLowerCase().endsWith(ending));
}

interface StoredTarget extends Protocol {
  readonly targetKind: unknown;
  readonly runsBinaries?: boolean;
  readonly name: string;
  readonly workload: string;
  readonly settings: Settings;
  readonly env: string;
  readonly file?: Target['file'];
  readonly services?: Target['services'];
  readonly promise?: StoredPromise | undefined;
}

/**
 * A target with the workload and settings of a stored run, for use when the target file is missing. It is enough to
 * judge the stored history again, but it cannot run. The workload must be a built-in or a ready one.
 */
export function targetOfStoredRun(stored: StoredTarget): Target {
  const { name, workload, settings, env, file, targetKind, services } = stored;
  const refuse = (): never => {
    throw new Error(`target ${name} cannot run, because its target file was not loaded`);
  };
  return {
    name,
    file,
    summary: 'a user-defined target',
    kind: kindOfRun({ env }).hasVirtualTime && targetKind !== 'service' ? 'program' : 'service',
    ...(kindOfRun({ env }).hasVirtualTime && targetKind === 'service' && { isNodeService: true }),
    ...(stored.runsBinaries && { runsBinaries: true }),
    workloads: [workload],
    nemeses: namingServices({}, services),
    ...(services && { services, contacts: services.flatMap(({ role, nodes }) => (role === 'server' ? nodes : [])) }),
    minimumNodes: 1,
    maximumNodes: 64,
    bugs: [],
    claims: [],
    situations: {},
    logRules: { forbidden: [], allowed: [] },
    hasAttempts: false,
    variants: [],
    settings: Object.fromEntries(Object.entries(settings).map(([flag, value]) => [flag, fixedSetting(value)])),
    refuse: () => undefined,
    run: refuse,
    open: refuse,
    ...(stored.promise && keeping(stored.promise, workload)),
    ...(stored.protocol && { ...maelstromTarget, nodeNames: stored.nodeNames }),
  };
}

function fixedSetting(value: string | number): Setting {
  const describe = 'the value in the stored run';
  return typeof value === 'number'
    ? { kind: 'whole', describe, low: value, high: value, fallback: value }
    : { kind: 'choice', describe, values: [value], fallback: value };
}

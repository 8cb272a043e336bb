/** Writes a plan as text: the command or the call of the library that repeats its run, and a short description. */

import { inspect } from 'node:util';
import { changedRows, type Field, type Fields, flagText, otherOptions, ROWS } from '../core/options.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { placeholderOf, storedVariables } from '../core/variables.ts';
import { HARNESS, shellWord } from '../core/wording.ts';
import { isLoaded, targetNamed, workloadOf } from '../definitions/names.ts';
import { chosenSettings } from '../definitions/settings.ts';
import { ANY_FABRIC } from '../environments/environment.ts';
import { ENVIRONMENT_OPTIONS, listedNodes, optionFlags } from '../environments/options.ts';
import { DEFAULTS, defaultFailover, readsBackByDefault, type TestPlan, threadsOf } from './plan.ts';

/** Describes a plan in a line, such as `raft, workload register, nemesis all, consistency strong`. */
export function describeVariant(plan: TestPlan): string {
  const { target, workload, nemesis, bug } = plan;
  return [
    target,
    `workload ${workload}`,
    `nemesis ${nemesis}`,
    ...(bug === null ? [] : [`planted bug ${bug}`]),
    ...chosenSettings(plan).map(([name, value]) => `${name} ${value}`),
    ...(plan.zones === undefined ? [] : [`zones ${plan.zones}`]),
    ...(plan.rttMs === undefined ? [] : [`round trip ${plan.rttMs} ms`]),
    ...otherOptions(plan),
  ].join(', ');
}

/** The command line that repeats a run. It contains only what differs from the defaults. */
export function replayLine(plan: TestPlan): string {
  if (plan.reproduction !== undefined) return `${HARNESS} replay reproduction.json`;
  if (plan.inProgram === true) return `run(target, ${inspect(libraryOptions(plan), { breakLength: Infinity })})`;
  const { targetFile, failoverSeconds = 0, readBack = false } = plan;
  const values = { ...plan, target: targetFile?.path ?? plan.target, failoverSeconds, readBack };
  const rows = changedRows(ROWS, values, {
    ...defaultsOf(plan),
    // For a user's own target the workload is always named, because the default of its file may change.
    workload: targetFile === undefined ? workloadOf(targetNamed(plan.target)).name : undefined,
    nodes: plan.services ? plan.nodes : (listedNodes(plan) ?? (plan.defaultNodes ? undefined : DEFAULTS.nodes)),
  });
  const unsaid = new Map(rows.map((row) => [row.field, flagText(row, values[row.field])]));
  const take = (...fields: readonly Field[]): readonly string[] =>
    fields.flatMap((field) => {
      const text = unsaid.get(field);
      unsaid.delete(field);
      return text ?? [];
    });
  return [
    ...assignmentsOf(plan),
    `${HARNESS} test`,
    ...take('seed', 'target', 'workload'),
    ...chosenSettings(plan).map(([flag, value]) => flagText({ flag, kind: 'text' }, value)),
    ...take('env', 'fabric'),
    ...optionFlags(plan),
    ...take('upgradeTo'),
    ...unsaid.values(),
  ].join(' ');
}

/** Without its variables, a target file could test another branch and pass. The shell stops if a secret one is not set. */
function assignmentsOf({ targetFile }: TestPlan): readonly string[] {
  if (targetFile === undefined || !isLoaded(targetFile.path)) return [];
  const { variables = {} } = storedVariables(targetNamed(targetFile.path).location);
  return Object.entries(variables).map(
    ([name, value]) => `${name}=${value === placeholderOf(name) ? `"\${${name}:?}"` : shellWord(value)}`,
  );
}

/** What `planOf` makes of the options that have no constant default, if they are left out. */
export const defaultsOf = ({ nodes, targetFile, inProgram, episodes, concurrency, ...plan }: TestPlan): Fields => ({
  // The simulation runs unchanged programs only on request.
  ...(kindOfRun(plan).replaysBy === 'seed' && { env: undefined }),
  ...(plan.defaultRecoverySeconds !== undefined && { recoverySeconds: undefined }),
  concurrency: episodes === undefined ? threadsOf(DEFAULTS.concurrency, nodes) : concurrency,
  bug: null,
  fabric: ANY_FABRIC,
  failoverSeconds: defaultFailover(plan),
  readBack: readsBackByDefault(inProgram === true || targetFile !== undefined, plan),
});

/** The options with which `run()` repeats a run. Needed if the target is an object that no command line can name. */
function libraryOptions(plan: TestPlan): object {
  const values = { ...plan, target: undefined, readBack: plan.readBack === true };
  const rows = changedRows(ROWS, values, { ...defaultsOf(plan), nodes: plan.defaultNodes ?? DEFAULTS.nodes });
  const settings = Object.keys(plan.settings).length === 0 ? [] : ['settings'];
  const names = [...rows.map(({ field }) => field), ...settings, ...Object.keys(ENVIRONMENT_OPTIONS)];
  return Object.fromEntries(Object.entries(values).filter(([name]) => names.includes(name)));
}

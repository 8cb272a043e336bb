/** Names the command that searches harder than a single valid run. */

import { entriesOf } from '../campaign/draws/index.ts';
import { variantsOf } from '../campaign/entry.ts';
import { unlessRefused } from '../core/errors.ts';
import { CAMPAIGN_ROWS, changedRows, flagText } from '../core/options.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { HARNESS, shellWord } from '../core/wording.ts';
import { changedSettings } from '../definitions/settings.ts';
import { optionFlags, optionsIn } from '../environments/options.ts';
import { defaultsFor, type TestPlan } from '../plan/plan.ts';
import { defaultsOf } from '../plan/replay-line.ts';
import { targetIn, targetNameIn } from '../plan/test.ts';
import type { TestResult } from '../runner/result.ts';

/** A run of a real cluster takes about half a minute. */
const MINUTES = { simulated: 1, real: 10 };
const SEEDS = { simulated: 100, real: 10 };

/** A campaign, or a series if no campaign can test the same system. The summary has another hint for planted bugs. */
export function harderSearch({ valid, plan, replay }: TestResult): string | undefined {
  if (valid !== true || plan.bug !== null) return undefined;
  const kind = kindOfRun(plan).hasRealPrograms ? 'real' : 'simulated';
  const flags = campaignFlags(plan);
  if (flags === undefined) return replay.replace(plan.protocol ? / --seed \d+/ : /$/, `$& --test-count ${SEEDS[kind]}`);
  return `${HARNESS} campaign ${flags.join(' ')} --minutes ${MINUTES[kind]}`;
}

function campaignFlags(plan: TestPlan): readonly string[] | undefined {
  const { workload, env, nodes, upgradeTo, limits } = plan;
  const [name, target] = [targetNameIn(plan), targetIn(plan)];
  // These fit only the faults and the load of this run. A campaign reads a comma as the end of a name.
  if ([upgradeTo, limits, plan.protocol && plan.latencyMs].some(Boolean) || name.includes(',')) return undefined;
  const settings = changedSettings(target, plan.settings);
  // A system may be right only with the size that the user chose, such as a single server.
  const isSized = nodes !== defaultsFor(target, optionsIn(plan)).nodes;
  const request = {
    target: [name],
    workload: [workload],
    env: [env],
    options: optionsIn(plan),
    ...(isSized && { nodes: String(nodes) }),
    ...(settings.length > 0 && { settings: Object.fromEntries(settings.map(([key, value]) => [key, [value]])) }),
  };
  const isDrawn = settings.length > 0 || variantsOf(target).some(({ workloads }) => workloads.includes(workload));
  if (!isDrawn) return undefined;
  if (unlessRefused(() => entriesOf(request, () => '')) === undefined) return undefined;
  // The campaign finds more if it chooses these itself.
  const { fabric, stepLimit, latencyMs, failoverSeconds, readBack, ...kept } = plan;
  return [
    `--target ${shellWord(name)}`,
    `--workload ${shellWord(workload)}`,
    ...settings.map(([key, value]) => `--setting ${shellWord(`${key}=${value}`)}`),
    ...(kindOfRun(plan).hasRealPrograms ? [`--env ${env}`] : []),
    ...optionFlags(plan),
    ...changedRows(CAMPAIGN_ROWS, kept, defaultsOf(plan)).map((row) => flagText(row, plan[row.field])),
    ...(isSized ? [`--nodes ${nodes}`] : []),
  ];
}

/** The history of every built-in workload can be given to its checkers as a file, and they judge it as in the run. */
import { expect, test } from 'vitest';
import { checkerNames } from '../../checkers/index.ts';
import type { Target } from '../../targets/target.ts';
import { isService } from '../../targets/target.ts';
import type { Judgement } from '../actions/check/judgement.ts';
import { targets, workloadNames } from '../definitions/names.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

const simulated = Object.values<Target>(targets).filter((target) => !isService(target));
const pairs = simulated.flatMap((target) => workloadNames(target).map((workload) => [workload, target.name] as const));
/** These need the plan: the model, the level, the nemeses, or what the target promises about leaders. */
const WITH_PLAN = ['linearizable', 'isolation', 'nemesis', 'one-leader'];

test.each([...new Map(pairs.toReversed())])('workload %s of %s', async (workload, target) => {
  const settings = workload === 'siblings' ? ' --versions vector' : '';
  const { result } = await sandbox.json(
    `test --target ${target} --workload ${workload} --time-limit 3 --seed 1${settings}`,
  );
  const names = checkerNames.filter((name) => name in result.checkers && !WITH_PLAN.includes(name));
  const judged = await sandbox.json<Judgement>(`check ${result.run}/history.jsonl --checker ${names.join()}`);
  for (const name of names) expect(judged.result.checkers?.[name]?.valid, name).toBe(result.checkers[name]?.valid);
});

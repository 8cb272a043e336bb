/** A reproduction is refused if an operation does not fit `inputs`, so all that a workload generates has to fit. */
import { expect, test } from 'vitest';
import { randomOf } from '../core/random.ts';
import { targets } from '../definitions/names.ts';
import { settingsOf } from '../definitions/settings.ts';
import { simulate } from '../generators/simulate.ts';
import { forms } from './forms.ts';
import { workloads } from './index.ts';
import type { AnyWorkload } from './workload.ts';

const described = Object.values<AnyWorkload>(workloads).filter(({ inputs }) => inputs !== undefined);

test.each(described)('the operations of $name fit its inputs', (workload) => {
  const target = Object.values(targets).find((one) => one.workloads.includes(workload.name));
  const settings = target === undefined ? {} : settingsOf(target, {});
  const generator = workload.generator({ keyCount: 3, opsPerKey: 20, nodes: 3, settings });
  const complete = () => ({ latencyNs: 1_000_000, type: 'fail' }) as const;
  const events = simulate({ generator, concurrency: 6, random: randomOf(1), maxOps: 200, complete });
  const inputs = workload.inputs?.(forms) ?? {};
  expect(events.length).toBeGreaterThan(0);
  for (const { op } of events) {
    expect(inputs[op.f]?.safeParse(op.value), JSON.stringify(op)).toMatchObject({ success: true });
    expect(inputs[op.f]?.safeParse({ misspelt: 1 }).success).toBe(false);
  }
});

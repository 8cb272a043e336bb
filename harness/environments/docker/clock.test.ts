/**
 * Tests of container clocks with libfaketime, for machines where the harness cannot write to the processes of the
 * engine.
 */
import { describe, expect, test, vi } from 'vitest';
import { build } from '../../testing/built.ts';
import { whyNoContainers } from '../../testing/environments/docker.ts';
import { faultsOf, withCluster } from '../../testing/environments/environments.ts';
import type { Answer } from '../../testing/environments/exercise.ts';
import { vdso } from '../real/vdso.ts';
import { chooseContainerClock } from './clock.ts';
import { docker } from './index.ts';

vi.spyOn(vdso, 'control').mockImplementation(() => {
  throw new Error('no permission to write its memory');
});

const reason = await whyNoContainers();
const wallMs = (answer: Answer | undefined): number => answer?.wallMs ?? Number.NaN;

describe.skipIf(reason !== undefined)(
  `libfaketime in containers${reason === undefined ? '' : ` (skipped: ${reason})`}`,
  () => {
    test('bumps a clock, keeps it over a restart, and resets it', async () => {
      await build();
      await withCluster(docker, async ({ cluster, commander, sleep }) => {
        const clock = faultsOf(cluster, 'clock');
        const skewMs = async () => wallMs(await commander.call('n1', { do: 'clocks' })) - Date.now();
        const settles = (low: number, high: number) => async () => {
          await sleep(10);
          const skew = await skewMs();
          expect(skew).toBeGreaterThan(low);
          expect(skew).toBeLessThan(high);
        };
        await clock.bump('n1', 60_000);
        await vi.waitFor(settles(50_000, 70_000), { timeout: 10_000 });
        await faultsOf(cluster, 'process').kill('n1');
        await faultsOf(cluster, 'process').start('n1');
        await vi.waitFor(settles(50_000, 70_000), { timeout: 10_000 });
        await clock.drift('n1', 1_000_000);
        await vi.waitFor(settles(60_500, 1e9), { timeout: 10_000 });
        await clock.reset('n1');
        await vi.waitFor(settles(-10_000, 10_000), { timeout: 10_000 });
      });
    }, 120_000);
  },
);

test('refuses clock faults for services, with the reason', () => {
  const holder = { id: 'none', pid: process.pid } as unknown as Parameters<typeof chooseContainerClock>[0];
  expect(chooseContainerClock(holder, 'node')).toMatchObject({ ok: true });
  expect(chooseContainerClock(holder, 'other')).toEqual({
    ok: false,
    reason: expect.stringMatching(/; and libfaketime does not work for real systems: leave this nemesis out/),
  });
});

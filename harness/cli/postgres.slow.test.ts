/**
 * Kills and pauses PostgreSQL. Its backends run in their own sessions. The history must show that no operation completed
 * while the only node was down, and that operations succeeded before and after. With three nodes, a replica has to take
 * over. The runs continue until this was observed, because the timing depends on the machine.
 */
import { beforeAll, describe, expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { targets } from '../definitions/names.ts';
import { fabrics } from '../environments/local/fabrics.ts';
import { build } from '../testing/built.ts';
import { downtimes, realRun } from '../testing/cli/real-run.ts';
import { reasonToSkip } from '../testing/optional.ts';
import { missing as missingBinary, serviceOf } from '../testing/servers/running.ts';

const missing = missingBinary(serviceOf(targets.postgres)) || undefined;

beforeAll(build);

const probes = await Promise.all(
  Object.values(fabrics).map(async ({ name, probe }) => {
    const probed = await probe();
    const reason = reasonToSkip('local', missing ?? (probed.ok ? undefined : `${name}: ${probed.reason}`));
    return { name, reason };
  }),
);

describe('no operation completes while PostgreSQL is down, and some succeed before and after', {
  concurrent: true,
}, () => {
  for (const { name, reason } of probes) {
    test.skipIf(reason !== undefined)(`${name}${reason === undefined ? '' : ` (skipped: ${reason})`}`, async () => {
      const { history, output } = await realRun(
        `test --target postgres --env local --fabric ${name} --nodes 1 --seed 1 --time-limit 120 --recovery 60 ` +
          '--rate 20 --op-timeout 2 --nemesis kill@4,pause@1.5',
        (soFar) => downtimes(soFar).survived.size === 2,
      );
      const { survived, completed } = downtimes(history);
      expect(completed).toEqual([]);
      expect([...survived].sort(), output).toEqual(['kill', 'pause']);
    });
  }
});

/** The nodes that were killed as primaries, and for which another node has taken over before they started again. */
function replaced(history: readonly Op[]): ReadonlySet<string> {
  const found = new Set<string>();
  let killed: readonly string[] = [];
  for (const { process, type, f, value } of history) {
    if (process === 'nemesis') {
      const { detail } = value as { readonly detail?: { readonly killed?: readonly string[] } };
      killed = f === 'start-kill' ? (detail?.killed ?? []) : [];
    } else if (type === 'ok' && f === 'write') for (const node of killed) found.add(node);
  }
  return found;
}

const reason = reasonToSkip('local', missing);
test.skipIf(reason !== undefined)(`a replica takes over from a killed primary, twice${reason ?? ''}`, async () => {
  const { history, results, output } = await realRun(
    'test --target postgres --env local --nodes 3 --replication sync --seed 1 --time-limit 200 --recovery 60 --rate 20 ' +
      '--op-timeout 2 --nemesis kill:primaries@8',
    (soFar) => replaced(soFar).size > 1,
  );
  expect(replaced(history).size, output).toBeGreaterThan(1);
  expect(results.checkers, output).toMatchObject({ linearizable: { valid: true }, nodes: { valid: true } });
});

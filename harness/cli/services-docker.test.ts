/**
 * Tests the container settings of PostgreSQL and ZooKeeper with images that resemble the official ones, which cannot be
 * pulled everywhere. `.ci/run --all` also runs etcd and Redis in containers.
 */
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { whyNoDisks } from '../environments/docker/disks.ts';
import { notValid } from '../runner/result.ts';
import { build, root } from '../testing/built.ts';
import { hasSurvived, realRun } from '../testing/cli/real-run.ts';
import { Sandbox } from '../testing/cli.ts';
import { whyNoContainers } from '../testing/environments/docker.ts';
import { reasonToSkip } from '../testing/optional.ts';

const POSTGRES = '--env docker --target postgres --image harness/postgres:local';
const ZOOKEEPER = '--env docker --target zookeeper --image harness/zookeeper:local';

const reason = await whyNoContainers(['harness/postgres:local', 'harness/zookeeper:local']);
const noDisks = reason ?? reasonToSkip('disk', await whyNoDisks());

describe.skipIf(reason !== undefined)(`in containers${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
  const sandbox = new Sandbox();
  beforeAll(build, 300_000);

  test.each([
    ['PostgreSQL', `${POSTGRES} --replication sync --nemesis kill:primaries@4`, ['kill']],
    ['ZooKeeper', `${ZOOKEEPER} --nemesis partition@3,pause@3,kill@4,clock@1`, ['partition', 'pause', 'kill', 'clock']],
  ])('%s keeps acknowledged writes', async (_, typed, faults) => {
    // The run goes on until each fault has had an effect, which takes longer on a busy machine.
    const isDone = (history: readonly Op[]) => faults.every((fault) => hasSurvived(history, fault));
    const line = `test ${typed} --nodes 3 --seed 1 --key-count 1 --time-limit 240`;
    const { history, results, output } = await realRun(line, isDone);
    expect(isDone(history), output).toBe(true);
    const valid = { valid: true };
    expect(results.checkers, output).toMatchObject({ linearizable: valid, nemesis: valid, exceptions: valid });
    expect(results.valid, output).not.toBe(false);
  });

  // The runs above are interrupted, so they do not wait for the recovery of the nodes. These runs have a fixed time,
  // in which a fault may have no effect on a busy machine, so their verdict may be unknown.
  test.each([
    ['PostgreSQL', `${POSTGRES} --replication sync --nemesis kill:primaries@2`],
    ['ZooKeeper', `${ZOOKEEPER} --nemesis partition@3,pause@1,kill@2,clock@1`],
  ])('%s recovers after the faults', async (_, typed) => {
    const { result } = await sandbox.json(`test ${typed} --nodes 3 --seed 1 --time-limit 10 --recovery 120`);
    const valid = { valid: true };
    const verdicts = JSON.stringify(notValid(result.checkers));
    expect(result.checkers, verdicts).toMatchObject({ linearizable: valid, nodes: valid, liveness: valid });
    expect(result.valid, verdicts).not.toBe(false);
  });

  test.skipIf(noDisks !== undefined)('disk faults are refused if the engine does not see the disks', async () => {
    const harness = ['node', join(root, 'bin/harness.js'), 'test', ...POSTGRES.split(' ')];
    // In another mount namespace, like a harness that runs in a container.
    const words = ['--mount', ...harness, '--nodes', '1', '--nemesis', 'disk', '--store', sandbox.path('store')];
    const { stderr, exitCode } = await execa('unshare', words, { reject: false });
    expect(stderr).toMatch(
      /^nemesis disk needs .*: the container engine does not see disks that the harness mounts: .+$/,
    );
    expect(exitCode).toBe(254);
  });
});

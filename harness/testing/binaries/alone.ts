/** Runs commands on one simulated node, without a target and without clients. */
import { execFileSync } from 'node:child_process';
import { basename, join } from 'node:path';
import { randomOf } from '../../core/random.ts';
import type { ListedCall } from '../../environments/environment.ts';
import { RunBinaries } from '../../environments/sim/binaries/run-binaries.ts';
import { SimCluster } from '../../environments/sim/cluster.ts';
import type { Incarnation } from '../../environments/sim/host.ts';
import { HostSystems } from '../../environments/sim/services/host-systems.ts';

const LIMIT_NS = 120e9;

export function compileInto(folder: string, source: string, ...flags: readonly string[]): string {
  const program = join(folder, basename(source, '.c'));
  execFileSync('cc', ['-std=gnu23', '-pthread', '-o', program, source, ...flags]);
  return program;
}

/** The node starts again for each command, after a kill or after the power failure before it in the list. */
export async function runAlone(
  steps: readonly (readonly [string, ...string[]] | 'power failure' | 'failing syncs')[],
  { seed = 1, folder = '/', lists = false } = {},
) {
  const [systems, random] = [new HostSystems(['n1']), randomOf(seed)];
  const [lines, ends]: [string[], string[]] = [[], []];
  let finish = (_how: string): void => undefined;
  const listed: ListedCall[] = [];
  const binaries = new RunBinaries({ folder }, '/data', {
    listing: lists ? { nodes: ['n1'], onCall: (call) => listed.push(call) } : undefined,
    onPartFailure: ({ gap, why }) => gap === 'stuck' && finish(why),
  });
  const starts: Incarnation[] = [];
  const node = { status: () => ({ role: 'node', primary: false }) };
  const request = {
    program: { kind: 'program', start: () => node },
    nodes: ['n1'],
    random,
    log: () => undefined,
  } as const;
  const cluster = new SimCluster(request, (incarnation) => Object.assign(node, { starts: starts.push(incarnation) }));
  for (const command of steps) {
    if (command === 'power failure') {
      await cluster.faults.disk?.loseUnsynced('n1');
      continue;
    }
    if (command === 'failing syncs') {
      await cluster.faults.disk?.failSync('n1', 1);
      continue;
    }
    await cluster.faults.process?.start('n1');
    const [host, { addresses }] = [systems.of(starts.at(-1) as Incarnation), systems];
    const network = {
      hostOf: () => host,
      hostNamed: addresses.find.bind(addresses),
      addressOf: addresses.of.bind(addresses),
    };
    const commands = binaries.boot({ network, random, hosts: addresses.all(), userName: 'harness' });
    const ended = new Promise<string>((resolve) => {
      finish = (how) => void cluster.clock.at(cluster.clock.now(), () => resolve(how));
      cluster.clock.at(cluster.clock.now() + LIMIT_NS, () => resolve(cluster.report().crashes[0]?.error ?? 'no end'));
    });
    commands.start(
      { command, environment: {} },
      { mayBeDaemon: true, print: (line) => lines.push(line), ended: ({ how }) => finish(how) },
    );
    ends.push(await cluster.drive(ended).finally(() => commands.end()));
    await cluster.faults.process?.kill('n1');
  }
  return { lines, ends, listed, gaps: [...binaries.gaps.keys()], calls: binaries.calls };
}

/** The page of the reference with the faults of each environment. A cell says whether a plan with the fault is accepted. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needsZones } from '../../../nemesis/aiming/victims.ts';
import { nemesisNames, resolveNemesis, shapesOf } from '../../../nemesis/index.ts';
import { isService, type Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { loadTargetFile } from '../../definitions/loading/loaded.ts';
import { nemesesOf, targets } from '../../definitions/names.ts';
import { environments } from '../../environments/index.ts';
import { NEVER_FOR_SERVICES } from '../../environments/sim/services/service-cluster.ts';
import { defaultsFor, type PlanOptions } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { code, codes, merged, page, type Row, table } from '../docs/markdown.ts';

const SAMPLES = {
  store: {
    ports: 8080,
    local: { command: 'node a.js' },
    docker: { image: 'a' },
    upgrade: { local: { command: 'node --no-opt a.js' }, docker: { image: 'b' } },
    operations: { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}', body: '{{value}}' } },
  },
  backend: {
    services: { db: 'postgres', api: { command: 'node a.js', image: 'a', port: 8080 } },
    environment: { MAIL: '{{smtp.mail.example.url}}' },
    outside: { 'smtp.mail.example': 'mail' },
    requests: { pay: { request: 'POST /pay' } },
    rules: { once: { never: 'select 1' } },
  },
  maelstrom: { protocol: 'maelstrom', command: 'node a.js', workloads: ['echo'] },
};

const MACHINES = ['a', 'b', 'c', 'd', 'e'];
const OPTIONS: { readonly [env: string]: Partial<PlanOptions> } = {
  ssh: { hosts: MACHINES, sshSetClocks: true },
  existing: { addresses: MACHINES.map((host) => `${host}:8080`) },
};

export async function faultsPage(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'harness-faults-'));
  const load = (name: keyof typeof SAMPLES): Promise<Target> => {
    const file = join(folder, `${name}.json`);
    writeFileSync(file, JSON.stringify({ name, ...SAMPLES[name] }));
    return loadTargetFile(file, folder);
  };
  try {
    writeFileSync(join(folder, 'a.js'), '');
    return pageOf([await load('store'), await load('backend')], await load('maelstrom'));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function pageOf(programs: readonly Target[], maelstrom: Target): string {
  return page(
    'Faults by environment',
    'These tables say which faults each environment can inject, and [Choose the faults](../2-basics/faults.md) explains them. A name such as `disk` stands for all shapes of that nemesis, except those that another row names, such as `disk:corrupt`.',
    '## Programs with commands and ports',
    tableFor(programs),
    [
      '- The column `sim` is for Node.js programs with PostgreSQL and Redis. Power failures and disk errors do not hit these two databases. [Unchanged servers in the simulation](../2-basics/simulation.md) also support `disk:corrupt`, and only they support `stall`.',
      '- `upgrade` and `outside` need the field of that name in the target file. `upgrade` also works with `--upgrade-to`.',
      '- `operator` needs the field `operator`. It removes and adds members in `local`, `docker` and `ssh`, and for unchanged servers in the simulation, but not for simulated Node.js programs.',
      '- `clock` over SSH needs `--ssh-set-clocks`.',
    ].join('\n'),
    '## Protocols in TypeScript',
    tableFor([targets.raft]),
    "## Nodes that speak Maelstrom's protocol",
    tableFor([maelstrom]),
    '## What a machine may lack',
    "Outside of the simulation, network, clock and disk faults also depend on [the machine and its network](../2-basics/environments.md#processes): `npx harness doctor` lists what works. `partition:SHAPE+clients` works only in the simulation and with Maelstrom's protocol.",
  );
}

/** One target cannot have all fields, so a fault is possible if one of the samples accepts it. */
function tableFor(samples: readonly Target[]): string {
  const isPossible = (env: string, nemesis: string): boolean => samples.some((one) => accepts(one, env, nemesis));
  const columns = Object.keys(environments).filter((env) => isPossible(env, 'none'));
  const cellsOf = (nemesis: string): Row => columns.map((env) => (isPossible(env, nemesis) ? 'yes' : 'no'));
  const ofTarget = ['upgrade', 'outside'].filter((name) => samples.some((one) => name in nemesesOf(one)));
  const names = [...nemesisNames(), ...ofTarget];
  const rows = names.flatMap((name) => {
    const byCells = new Map([[String(cellsOf(name)), [name]]]);
    for (const shape of shapesOf(name).map((one) => `${name}:${one}`)) {
      if (needsZones(shape) || shape.endsWith('+clients') || resolveNemesis(shape)?.needsAttempts) continue;
      const cells = String(cellsOf(shape));
      const same = byCells.get(cells) ?? [];
      if (same[0] !== name && !same.some((one) => shape.startsWith(`${one}+`))) byCells.set(cells, [...same, shape]);
    }
    return [...byCells].map(([cells, shapes]) => [codes(shapes), ...cells.split(',')]);
  });
  return table(['`--nemesis`', ...columns.map(code)], merged(rows));
}

function accepts(target: Target, env: string, nemesis: string): boolean {
  try {
    planOf({ ...defaultsFor(target), ...OPTIONS[env], target, env, nemesis, seed: 1 });
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
  const { needs = [] } = resolveNemesis(nemesis, nemesesOf(target)) ?? {};
  return !(
    env === 'sim' &&
    isService(target) &&
    !target.runsBinaries &&
    needs.some((kind) => kind in NEVER_FOR_SERVICES)
  );
}

/**
 * Installs the other version of the system: kills a node and restarts it with this version on the same data. In the
 * meantime nodes of both versions must work together. `upgrade` also takes the version back. `upgrade:rolling` replaces one
 * node after the other for good, because some systems cannot go back when all nodes have the new version.
 */

import { affectedNodes, bySpec, drawVictims, type NodeSpec, nodeSpecShapes } from '../aiming/victims.ts';
import { inTurns, isStop, nodesOf } from '../decisions/decision.ts';
import type { Nemesis, NemesisFamily } from '../nemesis.ts';
import { type BuiltInFamily, ofNodes } from '../traits.ts';

const ROLLING = 'installs the other version on one node after the other, and keeps it';

export const upgrade: BuiltInFamily<'version'> = {
  summary: 'installs the other version of the system on nodes, and takes it back',
  needs: ['version'],
  shapes: { ...nodeSpecShapes, rolling: ROLLING },
  describe: (op) =>
    ofNodes(
      nodesOf(op),
      ['runs the other version', 'run the other version'],
      ['runs its first version again', 'run their first version again'],
    ),
  stopsNodes: true,
  of: (shape) => (shape === 'rolling' ? rollingUpgrade('upgrade:rolling') : bySpec('upgrade', upgradeNemesis)(shape)),
};

/** For targets that do not define another version. `--upgrade-to` names its program. */
export const upgradeTo: NemesisFamily<'version'> = {
  summary: `${ROLLING}; --upgrade-to names the version`,
  needs: ['version'],
  mustBeNamed: true,
  shapes: {},
  of: (shape) => (shape === undefined ? { ...rollingUpgrade('upgrade'), needsUpgradeTo: true } : undefined),
};

function rollingUpgrade(name: string): Nemesis<'version'> {
  return {
    name,
    summary: ROLLING,
    needs: ['version'],
    bites: 'nodes upgraded',
    next(view, previous, random) {
      const upgraded = previous === undefined ? [] : nodesOf(previous);
      const next = random.sample(
        view.nodes.filter((node) => !upgraded.includes(node)),
        1,
      );
      if (next.length === 0) return undefined;
      const f = previous === undefined ? 'start-upgrade' : 'change-upgrade';
      return { f, value: { nemesis: name, nodes: [...upgraded, ...next] } };
    },
    async invoke({ version }, op) {
      const replaced = await affectedNodes(nodesOf(op), (node) => version.install(node, 'other'));
      return { bites: replaced.length, detail: { replaced } };
    },
    // Nodes of both versions have to work together for as long as an upgrade takes.
    heal: async () => ({ bites: 0 }),
  };
}

function upgradeNemesis(name: string, fixedSpec: NodeSpec | undefined): Nemesis<'version'> {
  return {
    name,
    summary: upgrade.summary,
    needs: upgrade.needs,
    bites: 'nodes replaced',
    next: inTurns(name, (view, random) => ({ nodes: drawVictims(fixedSpec, view, view.nodes, random) })),
    async invoke(faults, op) {
      const replaced = await affectedNodes(nodesOf(op), (node) =>
        faults.version.install(node, isStop(op) ? 'given' : 'other'),
      );
      return { bites: isStop(op) ? 0 : replaced.length, detail: { replaced } };
    },
    async heal(faults, nodes) {
      return {
        bites: 0,
        detail: { replaced: await affectedNodes(nodes, (node) => faults.version.install(node, 'given')) },
      };
    },
  };
}

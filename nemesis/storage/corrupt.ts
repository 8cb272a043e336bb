/**
 * Damages files: kills a node, changes some bytes that it had written, and starts it again later. The damage stays. A
 * node may notice it and end, but it must not return wrong data.
 *
 * Over the whole run, `disk:corrupt` damages the files of the same minority of the nodes, so a correct cluster loses
 * nothing and continues. `disk:corrupt+all` damages all nodes, and shows what a server without intact replicas notices.
 * More words aim it at nodes, a kind of damage and files: `disk:corrupt+n3+flipped-bit+files=*.wal`.
 */

import { excerptOf, UserError } from '../../harness/core/errors.ts';
import type { Json } from '../../harness/core/json.ts';
import type { Random } from '../../harness/core/random.ts';
import { joinNames } from '../../harness/core/wording.ts';
import type { NamedService } from '../../targets/named-service.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { actOnAll, affectedNodes, drawVictims, minorityOf, type NodeSpec, parseNodeSpec } from '../aiming/victims.ts';
import { fieldsOf, inForce, isStop, nodesOf, numberOf, textOf, wordOf } from '../decisions/decision.ts';
import { type FileDamage, fileDamages } from '../faults.ts';
import type { ClusterView, FaultOp, Nemesis } from '../nemesis.ts';
import { type Sentences, who } from '../traits.ts';
import { patternProblem } from './file-pattern.ts';

export const corruptions = {
  corrupt:
    'some bytes change in the files of nodes that are down, of a minority in the whole run; not part of plain `disk`',
  'corrupt+all': 'the same on all nodes at once, so that no intact copy remains; not part of plain `disk`',
} as const;

/** What the words after `corrupt` say. What they leave out is drawn. */
interface Aim {
  readonly spec: NodeSpec | undefined;
  readonly damage: FileDamage | undefined;
  readonly files: string | undefined;
}

const FILES = 'files=';
/** Other nodes in each fault would soon leave no intact copy, so these stay within one minority, too. */
const WITHIN_MINORITY: readonly (NodeSpec | undefined)[] = [
  undefined,
  'one',
  'primaries',
  'minority',
  'minority-third',
];

/** Takes the words after `corrupt`. Returns undefined if one is unknown. Throws UserError for a wrong pattern. */
export function corrupt(words: readonly string[], services?: readonly NamedService[]) {
  const name = ['disk:corrupt', ...words].join('+');
  const [files, second] = words.filter((word) => word.startsWith(FILES)).map((word) => word.slice(FILES.length));
  const problem = files === undefined ? undefined : patternProblem(files);
  if (problem !== undefined) throw new UserError(`nemesis ${excerptOf(name)}: ${problem}`);
  if (second !== undefined) throw new UserError(`nemesis ${excerptOf(name)}: files is given twice: remove one of them`);
  const damage = fileDamages.find((one) => words.includes(one));
  const victims = words.filter((word) => word !== damage && !word.startsWith(FILES));
  const spec = victims.length === 0 ? undefined : parseNodeSpec(victims.join('+'), services);
  return victims.length > 0 && spec === undefined ? undefined : corruptNemesis(name, { spec, damage, files });
}

function corruptNemesis(name: string, aim: Aim): Nemesis<'file' | 'process'> {
  const fault = aim.spec === 'all' ? 'corrupt+all' : 'corrupt';
  return {
    name,
    summary: corruptions[fault],
    needs: ['file', 'process'],
    // A minority needs a majority.
    ...(WITHIN_MINORITY.includes(aim.spec) && { fewestNodes: 3 }),
    bites: 'files damaged',
    next(view, previous, random) {
      const damaged = previous === undefined ? [] : nodesOf(previous, 'damaged');
      const current = inForce(previous);
      if (current !== undefined) {
        return { f: 'stop-disk', value: { nemesis: name, fault, nodes: nodesOf(current), damaged } };
      }
      const nodes = drawNodes(aim.spec, view, damaged, random);
      const damage = aim.damage ?? random.pick(fileDamages);
      const all = [...new Set([...damaged, ...nodes])];
      const value = { nemesis: name, fault, nodes, damage, seed: random.int(2 ** 31), damaged: all };
      // The checker of liveness knows the two plain shapes by their names. For others it counts the damaged nodes.
      const isCounted = name !== `disk:${fault}` && view.services === undefined;
      const aimed = { ...(aim.files && { files: aim.files }), ...(isCounted && { minority: minorityIn(view) }) };
      return { f: 'start-disk', value: { ...value, ...aimed } };
    },
    async invoke({ file, process }, op) {
      // Nodes that have ended after earlier damage try again, as if a supervisor started them.
      if (isStop(op)) return started(await affectedNodes(nodesOf(op, 'damaged'), (node) => process.start(node)));
      const [damage, seed] = [wordOf(op, 'damage', fileDamages, 'damage'), numberOf(op, 'seed')];
      const files = fieldsOf(op).files === undefined ? undefined : textOf(op, 'files');
      const changes = await actOnAll(
        nodesOf(op),
        async (node) => [node, await file.corrupt(node, damage, seed, files)] as const,
      );
      const changed = changes.flatMap(([node, what]) => (what === undefined ? [] : [[node, what] as const]));
      const isMissed = files !== undefined && changed.length === 0 && changes.length > 0;
      const why = isMissed && {
        noEffect: `${files} matches no file of ${joinNames(nodesOf(op))} that has data to damage`,
      };
      return { bites: changed.length, detail: { changed: Object.fromEntries(changed), ...why } };
    },
    heal: async ({ process }, nodes) => started(await affectedNodes(nodes, (node) => process.start(node))),
    async afterHealing({ file }) {
      const ended = await file.ended();
      return { bites: 0, detail: { ended }, effects: { 'nodes ended': ended.length } };
    },
  };
}

/** `changed` says for each node which file changed, and how. */
export function corruptionText(op: FaultOp, changed: Json | undefined): Sentences {
  const texts = Object.entries(changed ?? {}).map(
    ([node, what]) => `${node} is killed, and a file of it is damaged (${what})`,
  );
  return {
    text: texts.join(', ') || 'no file is damaged',
    over: who(nodesOf(op), ['is started again', 'are started again']),
  };
}

/** Without a spec, it draws one node. Every other one is a leader, because all nodes copy its data. */
function drawNodes(
  spec: NodeSpec | undefined,
  view: ClusterView,
  damaged: readonly NodeId[],
  random: Random,
): readonly NodeId[] {
  const { nodes, members = nodes, up, primaries } = view;
  if (!WITHIN_MINORITY.includes(spec)) return drawVictims(spec, view, up, random);
  // A service that is named as the victim may have only one replica.
  const room = Math.max(minorityIn(view), view.services === undefined ? 0 : 1) - damaged.length;
  const candidates = up.filter((node) => (room > 0 ? members : damaged).includes(node));
  if (spec === undefined) {
    const leaders = candidates.filter((node) => primaries.includes(node));
    return random.sample(leaders.length > 0 && random.chance(0.5) ? leaders : candidates, 1);
  }
  const drawn = drawVictims(spec, view, candidates, random);
  const tooMany = drawn.filter((node) => !damaged.includes(node)).slice(room);
  return drawn.filter((node) => !tooMany.includes(node));
}

const minorityIn = ({ nodes, members = nodes }: ClusterView): number => minorityOf(members.length);

const started = (nodes: readonly NodeId[]) => ({ bites: 0, detail: { started: nodes } });

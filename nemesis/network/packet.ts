/**
 * Makes the network unreliable without cutting it: messages are delayed, lost, duplicated or reordered on all links of
 * some nodes, or these links become slow. This finds targets that rely on a lossless, ordered network. The faults are in their own layer of links,
 * so they add up with those of a partition.
 */
import type { Random } from '../../harness/core/random.ts';
import { duration, joinNames } from '../../harness/core/wording.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { drawProbability, drawSubset, logUniform } from '../aiming/victims.ts';
import { inTurns, isStop, nodesByNodeOf, nodesOf, numbersOf, textOf } from '../decisions/decision.ts';
import type { Link, LinkEffect } from '../faults.ts';
import type { ClusterView, FaultOp, Nemesis } from '../nemesis.ts';
import { type BuiltInFamily, percent } from '../traits.ts';
import { type Grudge, grudgeWhere, isolate, linksOf } from './partition-shapes.ts';

type Effect = Omit<Link, 'from' | 'to' | 'cut'>;

const FAULTS = {
  delay: {
    summary: 'messages are delayed by 5 ms to 1 s, some much longer',
    draw(random: Random): Effect {
      const delayMs = logUniform(5, 1_000, random);
      return { delayMs, jitterMs: random.between(0, delayMs) };
    },
    text: ({ delayMs = 0 }: Effect) => `are delayed by at least ${duration(delayMs)}`,
  },
  loss: {
    summary: '5 % to 80 % of messages are lost',
    draw: (random: Random): Effect => ({ loss: drawProbability(random) }),
    text: ({ loss = 0 }: Effect) => `are lost with a probability of ${percent(loss * 100)}`,
  },
  duplicate: {
    summary: '5 % to 80 % of messages arrive twice',
    draw: (random: Random): Effect => ({ duplicate: drawProbability(random) }),
    text: ({ duplicate = 0 }: Effect) => `are duplicated with a probability of ${percent(duplicate * 100)}`,
  },
  reorder: {
    summary: '5 % to 80 % of messages are overtaken by later ones',
    draw: (random: Random): Effect => ({ reorder: drawProbability(random) }),
    text: ({ reorder = 0 }: Effect) => `are reordered with a probability of ${percent(reorder * 100)}`,
  },
  bandwidth: {
    summary: 'links carry only 50 kbit/s to 5 Mbit/s',
    draw: (random: Random): Effect => ({ kbitPerSecond: Math.round(logUniform(50, 5_000, random)) }),
    text: ({ kbitPerSecond = 0 }: Effect) => `are sent at no more than ${kbitPerSecond} kbit/s`,
  },
};

/**
 * Keeps nodes from deciding, as the adversary of Fischer, Lynch and Paterson (1985) does. Only by name: the target has to
 * say which messages compete.
 */
const DUEL = 'messages that would complete a decision wait until a competing attempt overtakes them';
const HELD_BACK = 'that would complete a decision are held back until a competing attempt overtakes them';

/** A line between two data centers that is bad, while both of them work. */
const ZONES = 'one of these faults on all links between two random zones (with --zones)';

type Kind = keyof typeof FAULTS;
const KINDS = Object.keys(FAULTS) as readonly Kind[];

export const packet: BuiltInFamily<'network'> = {
  summary: 'delays, loses, duplicates or reorders messages between nodes, or slows links down',
  needs: ['network'],
  shapes: { ...Object.fromEntries(KINDS.map((kind) => [kind, FAULTS[kind].summary])), duel: DUEL, zones: ZONES },
  describe(op) {
    const kind = KINDS.find((known) => known === textOf(op, 'fault'));
    const what = kind === undefined ? HELD_BACK : FAULTS[kind].text(effectOf(op));
    return {
      text: `messages to and from ${joinNames(nodesOf(op))} ${what}`,
      over: 'the packet fault ends',
    };
  },
  hitsOnlyMessages: true,
  needsPeers: true,
  undrawnShapes: ['duel'],
  drawsFates: 'on links',
  baselines: ({ handlesMessages }) =>
    handlesMessages
      ? ['loss', 'duplicate', 'reorder'].map((kind) => ({
          name: `packet ${kind}`,
          nemesis: `packet:${kind}`,
          length: 'brief',
        }))
      : [],
  of(shape) {
    if (shape === undefined) return packetNemesis('packet', packet.summary, KINDS);
    if (shape === 'duel') return duel;
    if (shape === 'zones') return packetNemesis('packet:zones', ZONES, KINDS, linksBetweenZones);
    const kind = KINDS.find((known) => known === shape);
    return kind && packetNemesis(`packet:${kind}`, FAULTS[kind].summary, [kind]);
  },
};

/** Selects the links that a fault affects. */
type DrawLinks = (view: ClusterView, random: Random) => { readonly nodes: readonly NodeId[]; readonly links: Grudge };

function packetNemesis(
  name: string,
  summary: string,
  kinds: typeof KINDS,
  drawLinks: DrawLinks = linksOfSomeNodes,
): Nemesis<'network'> {
  const draw = (view: ClusterView, random: Random) => {
    const fault = random.pick(kinds.filter((kind) => isPossible(kind, view)));
    const { nodes, links } = drawLinks(view, random);
    return { fault, nodes, effect: { ...FAULTS[fault].draw(random) }, links };
  };
  return {
    name,
    summary,
    needs: packet.needs,
    effects: kinds.map(effectsOf),
    bites: 'messages touched',
    next: inTurns(name, draw, []),
    async invoke({ network }, op) {
      const links = isStop(op) ? [] : linksOf(nodesByNodeOf(op, 'links'), effectOf(op));
      return { bites: (await network.setLinks(textOf(op, 'nemesis'), links)).touched };
    },
    async heal({ network }) {
      return { bites: (await network.setLinks(name, [])).touched };
    },
  };
}

const duel: Nemesis<'network'> = {
  name: 'packet:duel',
  summary: DUEL,
  needs: ['network'],
  effects: [['duel']],
  needsAttempts: true,
  bites: 'messages held back',
  next: inTurns('packet:duel', ({ nodes }) => ({ fault: 'duel', nodes, links: isolate(nodes, nodes) }), []),
  async invoke({ network }, op) {
    const links = isStop(op) ? [] : linksOf(nodesByNodeOf(op, 'links'), { duel: true });
    return { bites: (await network.setLinks('packet:duel', links)).touched };
  },
  heal: async ({ network }) => ({ bites: (await network.setLinks('packet:duel', [])).touched }),
};

const effectsOf = (kind: Kind): readonly LinkEffect[] => (kind === 'delay' ? ['delay', 'jitter'] : [kind]);

function isPossible(kind: Kind, { effects }: ClusterView): boolean {
  return effects === undefined || effectsOf(kind).every((effect) => effects.has(effect));
}

function linksOfSomeNodes({ nodes: all }: ClusterView, random: Random): ReturnType<DrawLinks> {
  const nodes = drawSubset(all, random);
  return { nodes, links: isolate(all, nodes) };
}

function linksBetweenZones({ nodes: all, zones = [] }: ClusterView, random: Random): ReturnType<DrawLinks> {
  const [one = [], other = []] = random.sample(zones, Math.min(2, zones.length)).map(({ nodes }) => nodes);
  const connects = (a: NodeId, b: NodeId): boolean =>
    (one.includes(a) && other.includes(b)) || (other.includes(a) && one.includes(b));
  return { nodes: [...one, ...other], links: grudgeWhere(all, (receiver, sender) => !connects(receiver, sender)) };
}

const AMOUNTS = ['delayMs', 'jitterMs', 'loss', 'duplicate', 'reorder', 'kbitPerSecond'];

const effectOf = (op: FaultOp): Effect =>
  Object.fromEntries(Object.entries(numbersOf(op, 'effect')).filter(([name]) => AMOUNTS.includes(name)));

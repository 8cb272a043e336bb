/**
 * Disturbs clocks: a jump, a wrong rate, or a clock that flips between two times. The stop decision resets them.
 * Every node gets its own amount, because clocks that are all wrong by the same amount still agree with each other.
 * A reset resets the whole clock, so two clock nemeses in one run (such as `clock:bump,clock:drift`) undo each other's
 * faults. Plain `clock` avoids this: it uses one kind of fault at a time. `clock:clients` and `clock:bump-clients`
 * disturb the clocks of clients and of no node, for clients that rely on a lease.
 */
import type { Random } from '../../harness/core/random.ts';
import { duration } from '../../harness/core/wording.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { actOnAll, drawSubset, logUniform, randomSign } from '../aiming/victims.ts';
import { inTurns, isStop, nodesOf, numbersOf, textOf, wordOf } from '../decisions/decision.ts';
import { parseShape } from '../decisions/parameters.ts';
import type { ClockFaults } from '../faults.ts';
import type { ClusterView, FaultOp, Nemesis } from '../nemesis.ts';
import { type BuiltInFamily, percent, who } from '../traits.ts';

interface ClockFault {
  readonly summary: string;
  /** Draws the parameters of the fault for one node, such as `{ deltaMs: 40 }`. Only `bump` takes `maxMs`. */
  draw(random: Random, maxMs?: number): Readonly<Record<string, number>>;
  act(clock: ClockFaults, node: NodeId, amount: (name: string) => number): Promise<void>;
  /** Continues `n1's clock`. */
  text(amount: (name: string) => number): string;
}

const rateText: ClockFault['text'] = (amount) =>
  `runs ${percent(Math.abs(amount('ppm')) / 10_000)} ${amount('ppm') < 0 ? 'slow' : 'fast'}`;
const jumpText = (deltaMs: number, back: string, forward: string): string =>
  `jumps ${duration(Math.abs(deltaMs))} ${deltaMs < 0 ? back : forward}`;

/** Only errors near the bound use up the margin of a lease, and a logarithmic scale alone hardly ever draws one. */
const drawError = (low: number, high: number, random: Random): number =>
  logUniform(random.chance(0.4) ? 0.9 * high : low, high, random);

const FAULTS = {
  bump: {
    summary: 'wall clocks jump by 11 ms to 288 s, forwards or backwards',
    draw(random, maxMs) {
      const ms = maxMs === undefined ? drawError(11, 288_000, random) : random.between(1, Math.floor(maxMs));
      return { deltaMs: randomSign(ms, random) };
    },
    act: (clock, node, amount) => clock.bump(node, amount('deltaMs')),
    text: (amount) => jumpText(amount('deltaMs'), 'back', 'forward'),
  },
  drift: {
    summary: 'clocks run up to 5 % fast or slow',
    draw: (random) => ({ ppm: randomSign(drawError(100, 50_000, random), random) }),
    act: (clock, node, amount) => clock.drift(node, amount('ppm')),
    text: rateText,
  },
  race: {
    summary: 'clocks run 10 % to 25 % fast or slow, which no real clock does',
    draw: (random) => ({ ppm: randomSign(random.between(100_000, 250_000), random) }),
    act: (clock, node, amount) => clock.drift(node, amount('ppm')),
    text: rateText,
  },
  strobe: {
    summary: 'wall clocks flip between the true time and one up to 262 s off, every 10 ms to 1 s',
    draw: (random) => ({
      deltaMs: randomSign(logUniform(4, 262_144, random), random),
      periodMs: logUniform(10, 1_000, random),
    }),
    act: (clock, node, amount) => clock.strobe(node, amount('deltaMs'), amount('periodMs')),
    text: (amount) =>
      `${jumpText(amount('deltaMs'), 'back and forth', 'forth and back')} every ${duration(amount('periodMs'))}`,
  },
} as const satisfies Record<string, ClockFault>;
const KINDS = Object.keys(FAULTS) as readonly (keyof typeof FAULTS)[];
/** What correct systems survive. */
const REALISTIC_KINDS: typeof KINDS = KINDS.filter((kind) => kind !== 'race');

const CLIENTS = 'clients';

/** For systems that promise something only while the error of clocks has a bound. */
const BOUNDED = { family: 'clock', words: ['bump'], numbers: { max: [1, 86_400_000, 'milliseconds'] } } as const;

export const clock: BuiltInFamily<'clock'> = {
  summary: 'makes clocks jump, drift or flicker, and resets them',
  needs: ['clock'],
  shapes: {
    ...Object.fromEntries(KINDS.map((kind) => [kind, FAULTS[kind].summary])),
    [CLIENTS]: 'the clocks of clients, and of no node',
    ...Object.fromEntries(KINDS.map((kind) => [`${kind}-${CLIENTS}`, `the same as ${kind}, for clients`])),
    'bump+max=5': 'wall clocks jump by 1 to 5 ms, so they stay within this bound',
  },
  describe(op) {
    const texts = nodesOf(op).map((node) => `${node}'s clock ${faultOf(op).text((name) => amountOf(op, name, node))}`);
    const over = who(nodesOf(op), ['has a correct clock again', 'have correct clocks again']);
    return { text: texts.join(', ') || `${textOf(op, 'nemesis')} is active`, over };
  },
  takesService: true,
  plainTest: 'clock skew',
  // Wrong clocks of clients affect only clients with leases, and no real machine shows the unrealistic kinds.
  undrawnShapes: [
    CLIENTS,
    ...KINDS.map((kind) => `${kind}-${CLIENTS}`),
    ...KINDS.filter((kind) => !REALISTIC_KINDS.includes(kind)),
  ],
  tries: (words) => (words.some((word) => word.split('-').at(-1) === CLIENTS) ? [] : ['clock']),
  of(shape) {
    if (shape === undefined) return clockNemesis('clock', REALISTIC_KINDS, 'up');
    if (shape === CLIENTS) return clockNemesis(`clock:${shape}`, REALISTIC_KINDS, 'clients');
    const maxMs = parseShape(shape, BOUNDED)?.numbers.max;
    if (maxMs !== undefined) return clockNemesis(`clock:${shape}`, ['bump'], 'up', maxMs);
    const kind = KINDS.find((known) => shape === known || shape === `${known}-${CLIENTS}`);
    return kind && clockNemesis(`clock:${shape}`, [kind], shape === kind ? 'up' : 'clients');
  },
};

/** `victims`: the nodes that are up, or the clients. A node that is down does not read its clock. */
function clockNemesis(
  name: string,
  kinds: typeof KINDS,
  victims: keyof Pick<ClusterView, 'up' | 'clients'>,
  maxMs?: number,
): Nemesis<'clock'> {
  const [kind] = kinds;
  const summary = kinds.length === 1 && kind !== undefined ? FAULTS[kind].summary : clock.summary;
  return {
    name,
    summary: maxMs === undefined ? summary : `wall clocks jump by at most ${duration(maxMs)}`,
    needs: clock.needs,
    bites: 'clocks disturbed',
    next: inTurns(name, (view, random) => {
      const fault = random.pick(kinds);
      const nodes = drawSubset(view[victims], random);
      const amounts = nodes.map((node) => [node, FAULTS[fault].draw(random, maxMs)] as const);
      return { fault, nodes, ...groupByParameter(amounts) };
    }),
    async invoke(faults, op) {
      const nodes = nodesOf(op);
      // Shrinking can remove a stop. Two jumps would then add up, and exceed their bound.
      if (isStop(op) || maxMs !== undefined) await actOnAll(nodes, (node) => faults.clock.reset(node));
      if (!isStop(op))
        await actOnAll(nodes, (node) => faultOf(op).act(faults.clock, node, (name) => amountOf(op, name, node)));
      return { bites: isStop(op) ? 0 : nodes.length };
    },
    async heal(faults, nodes, clients) {
      await actOnAll(victims === 'up' ? nodes : clients, (one) => faults.clock.reset(one));
      return { bites: 0 };
    },
  };
}

/**
 * Groups the amounts by parameter, then by node: `{ deltaMs: { n1: 40, n3: -7000 } }`. This is easier to read in a
 * history.
 */
function groupByParameter(amounts: readonly (readonly [NodeId, Readonly<Record<string, number>>])[]) {
  const grouped: Record<string, Record<NodeId, number>> = {};
  for (const [node, drawn] of amounts) {
    for (const [name, amount] of Object.entries(drawn)) grouped[name] = { ...grouped[name], [node]: amount };
  }
  return grouped;
}

const faultOf = (op: FaultOp): ClockFault => FAULTS[wordOf(op, 'fault', KINDS, 'clock fault')];

function amountOf(op: FaultOp, name: string, node: NodeId): number {
  const amount = numbersOf(op, name)[node];
  if (amount === undefined)
    throw new Error(`the decision ${op.f} has no ${name} for ${node}: ${JSON.stringify(op.value)}`);
  return amount;
}

/**
 * The adversary watches each step of a simulated protocol, and strikes at steps instead of times. It knows no message,
 * role or target. Each of its decisions draws a strategy for the next seconds: messages.ts then gives fates to messages,
 * as `late` does, and reactions.ts injects the faults of other nemeses.
 *
 * A reproduction has those faults as ordinary decisions. It repeats the fates from the seed in the strategy, until
 * shrinking replaces them by single events. So messages.ts must depend on nothing but what the nodes do.
 */
import { joinNames } from '../../harness/core/wording.ts';
import { familyOf, fieldsOf, isStop, numberOf } from '../decisions/decision.ts';
import { namedOrAll, parseShape } from '../decisions/parameters.ts';
import { endLoadAfter } from '../decisions/step-limit.ts';
import { offered } from '../faults.ts';
import type { Nemesis } from '../nemesis.ts';
import { outcomeOf } from '../network/late.ts';
import type { BuiltInFamily } from '../traits.ts';
import { BEYOND_NODES, MEANS, type Means, nemesesFor, ORDINARY_FAULTS } from './means.ts';
import { AimedMessages, MESSAGE_RATES, messageStrategyOf, repeatsMessages } from './messages.ts';
import { AimedFaults } from './reactions.ts';
import { strategyOf } from './strategy.ts';

export const ADVERSARY = 'adversary';

/** Takes a name with or without a shape. One of the target's `own` nemeses may have taken that name. */
export const isAdversary = (name: string, own: object = {}): boolean =>
  familyOf(name) === ADVERSARY && !Object.hasOwn(own, ADVERSARY);

/** The means that aim the faults of this nemesis, and add no others. A shape that chooses its own victims has none. */
export function meansFor(name: string): readonly Means[] {
  if (familyOf(name) === ADVERSARY) return namedOrAll(name.split(/[:+]/), MEANS);
  if (name === ORDINARY_FAULTS.clients) return ['clients'];
  const ofNodes = MEANS.filter((one) => !BEYOND_NODES.includes(one));
  return ofNodes.filter((one) => name === ORDINARY_FAULTS[one] || name === familyOf(ORDINARY_FAULTS[one]));
}

/** The steps after which an adversary in this list of nemeses ends the load. */
export function stepsIn(nemeses: string): number | undefined {
  const [, steps] = /(?:^|,)adversary:[^,]*\bsteps=([^+@,]+)/.exec(nemeses) ?? [];
  return steps === undefined ? undefined : Number(steps);
}

const NEEDS = ['event', 'timing'] as const;
type Needs = (typeof NEEDS)[number];

export const adversary: BuiltInFamily<Needs> = {
  summary:
    'watches the steps of a protocol, and aims old messages, partitions, crashes and pauses at them (simulation)',
  needs: NEEDS,
  mustBeNamed: true,
  drawnShapes: [],
  shapes: {
    twice: 'only copies of old messages, when a node asks or changes its role',
    once: 'only messages that are held, often until a timer of their receiver',
    partition: 'only partitions and cuts of single links',
    power: 'only power failures, mostly after a send with un-synced writes',
    torn: 'only power failures in the middle of a write',
    kill: 'only kills',
    pause: 'only pauses: of one node across a deadline, or of many, so that timers and requests collide',
    clients: 'only pauses of clients, right after an answer',
    clock: 'only jumps of a wall clock across a deadline',
    network: 'only a slow network',
    disk: 'only slow syncs',
    'twice+client-links': 'with twice, once or partition: also on the links of clients',
    'kill+steps=2000': 'also ends the load after 2000 steps of the nodes',
    'partition+twice': 'several of these; without a shape, all that the target promises to survive',
  },
  describe(op) {
    const { holds, deadlines, lags, rareHolds } = fieldsOf(op);
    const fates = [
      ...(repeatsMessages(fieldsOf(op)) ? ['repeats old messages'] : []),
      ...(holds || deadlines || lags || rareHolds ? ['holds messages'] : []),
    ];
    return {
      text: `the adversary ${joinNames(fates.length > 0 ? fates : ['aims faults at steps of the nodes'])}`,
      over: 'the adversary stops',
    };
  },
  lastsWholeRun: true,
  sharpens: ORDINARY_FAULTS,
  optionalAmounts: MESSAGE_RATES,
  drawsFates: 'late',
  // It loses no message, so `packet` is still to try. Its other faults count under their own names.
  tries: () => [],
  of(text) {
    const shape = parseShape(text, {
      family: ADVERSARY,
      words: MEANS,
      numbers: { steps: [1, 1e9, 'a number of steps'] },
    });
    const name = text === undefined ? ADVERSARY : `${ADVERSARY}:${text}`;
    return shape && adversaryNemesis(name, namedOrAll(shape.words, MEANS), shape.numbers.steps);
  },
};

/** A chain of faults needs several elections under one strategy. */
const STRATEGY_SECONDS = 12;

function adversaryNemesis(name: string, means: readonly Means[], maxSteps: number | undefined): Nemesis<Needs> {
  const heal: Nemesis<Needs>['heal'] = async ({ timing }) =>
    outcomeOf(await offered(timing).setLateness(name, undefined));
  return {
    name,
    summary: adversary.summary,
    needs: NEEDS,
    bites: 'messages late',
    everySeconds: STRATEGY_SECONDS,
    startsAtOnce: true,
    reactions: {
      nemeses: nemesesFor(means),
      begin(context) {
        const limit = maxSteps === undefined ? undefined : endLoadAfter(maxSteps, context);
        const faults = new AimedFaults(context, name, means, limit);
        return (op) => faults.changeStrategy(strategyOf(numberOf(op, 'seed'), means));
      },
    },
    next(_view, previous, random) {
      const seed = random.int(2 ** 31);
      const strategy = strategyOf(seed, means);
      const rates = Object.fromEntries(MESSAGE_RATES.map((field) => [field, strategy[field]]));
      const value = { nemesis: name, theme: strategy.theme, ...rates, seed };
      return { f: `${previous === undefined ? 'start' : 'change'}-${ADVERSARY}`, value };
    },
    async invoke(faults, op) {
      if (isStop(op)) return heal(faults, [], []);
      const strategy = messageStrategyOf(op);
      return outcomeOf(
        await offered(faults.timing?.aim)(
          name,
          (steps) => new AimedMessages(steps, strategy, means.includes('client-links')),
        ),
      );
    },
    heal,
  };
}

/**
 * Disturbs the calls of a system to the stand-ins of its target, such as a payment provider or a mail server. A fault
 * hits the first call, and then each call or each second one, so that a retry sometimes fails and sometimes succeeds.
 */
import { duration, joinNames } from '../../harness/core/wording.ts';
import { logUniform } from '../aiming/victims.ts';
import { fieldsOf, inTurns, isStop, nodesOf, numberOf, wordOf } from '../decisions/decision.ts';
import { type OutsideFault, offered } from '../faults.ts';
import type { FaultOp, Nemesis, NemesisFamily } from '../nemesis.ts';
import type { Traits } from '../traits.ts';

type Shape = OutsideFault['shape'];

const SHAPES: { readonly [shape in Shape]: { readonly summary: string; readonly bites: string } } = {
  lose: { summary: 'calls take effect, and the connection breaks before the answer', bites: 'answers lost' },
  fail: { summary: 'calls have no effect, and are answered with 503, or for mail with 451', bites: 'calls refused' },
  slow: { summary: 'calls take effect, and their answers take 0.05 to 5 s', bites: 'answers delayed' },
  stall: { summary: 'calls take effect, and are not answered until the fault ends', bites: 'answers held' },
};
const WORDS = Object.keys(SHAPES) as readonly Shape[];

const summary = 'makes the stand-ins of outside hosts slow, fail, or lose their answers';

export const outsideFamily = (hosts: readonly string[]): NemesisFamily<'outside'> => ({
  summary,
  needs: ['outside'],
  shapes: {
    ...Object.fromEntries(WORDS.map((shape) => [shape, SHAPES[shape].summary])),
    ...Object.fromEntries(hosts.map((host) => [`lose+${host}`, 'only for this host, as with every other shape'])),
  },
  of(text) {
    const words = text?.split('+') ?? [];
    const shape = WORDS.find((one) => words.includes(one));
    const named = hosts.filter((host) => words.includes(host));
    if (named.length + Number(shape !== undefined) < words.length) return undefined;
    return outsideNemesis(text === undefined ? 'outside' : `outside:${text}`, shape, named.length > 0 ? named : hosts);
  },
});

function outsideNemesis(name: string, fixed: Shape | undefined, hosts: readonly string[]): Nemesis<'outside'> {
  return {
    name,
    summary,
    needs: ['outside'],
    bites: fixed === undefined ? 'calls disturbed' : SHAPES[fixed].bites,
    next: inTurns(
      name,
      (_view, random) => {
        const shape = fixed ?? random.pick(['lose', ...WORDS]);
        const delay = shape === 'slow' && { delayMs: logUniform(50, 5_000, random) };
        return { shape, hosts, every: random.between(1, 2), ...delay };
      },
      ['shape', 'hosts'],
    ),
    invoke: async ({ outside }, op) => ({
      bites: await offered(outside).set(name, isStop(op) ? undefined : faultOf(op)),
    }),
    heal: async ({ outside }) => ({ bites: await offered(outside).set(name, undefined) }),
  };
}

const faultOf = (op: FaultOp): OutsideFault => ({
  shape: wordOf(op, 'shape', WORDS, 'shape of outside'),
  hosts: nodesOf(op, 'hosts'),
  every: Math.max(1, numberOf(op, 'every')),
  ...('delayMs' in fieldsOf(op) && { delayMs: numberOf(op, 'delayMs') }),
});

export const outsideTraits: Traits = {
  describe(op) {
    const { shape, hosts, every, delayMs = 0 } = faultOf(op);
    const effect = {
      lose: 'takes effect, but its answer is lost',
      fail: 'is refused',
      slow: `takes effect, but its answer takes ${duration(delayMs)}`,
      stall: 'takes effect, but is not answered',
    }[shape];
    const calls = every === 1 ? 'each call' : 'the next call, and each second one,';
    const text = `${calls.replace('call', `call to ${joinNames(hosts)}`)} ${effect}`;
    return { text, short: `a call to ${joinNames(hosts)} ${effect}`, over: 'the fault of outside calls ends' };
  },
  wordsOf: () => [],
  baselines: () => [
    { name: 'outside answers lost', nemesis: 'outside:lose', length: 'brief' },
    { name: 'outside calls refused', nemesis: 'outside:fail', length: 'brief' },
    { name: 'outside answers slow', nemesis: 'outside:slow', length: 'failover' },
    { name: 'outside hosts silent', nemesis: 'outside:stall', length: 'outage' },
  ],
};

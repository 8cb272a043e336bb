/**
 * Gives network and disks another time scale, from the start of the load until the healing. Without it a message takes
 * under 1 ms and a timeout 150 ms, so elections hardly ever overlap, and a crash hardly ever meets a running sync.
 */

import { duration } from '../../harness/core/wording.ts';
import { logUniform } from '../aiming/victims.ts';
import { isStop, numberOf, textOf } from '../decisions/decision.ts';
import { parseShape, type Shape } from '../decisions/parameters.ts';
import { offered } from '../faults.ts';
import type { Nemesis } from '../nemesis.ts';
import type { BuiltInFamily } from '../traits.ts';

export const slow: BuiltInFamily<'timing'> = {
  summary: 'makes all messages and syncs slow, each by a random time, until the healing (simulation)',
  needs: ['timing'],
  mustBeNamed: true,
  shapes: {
    network: 'only messages: they take 1 to 100 ms longer on average',
    disk: 'only syncs: they take 1 to 60 ms longer on average',
    'latency=50+sync=30': 'these means in milliseconds; one that is left out is drawn',
  },
  describe(op) {
    const means = Object.entries({ messages: numberOf(op, 'latencyMs'), syncs: numberOf(op, 'syncMs') });
    const texts = means.flatMap(([what, ms]) => (ms ? `${what} take ${duration(ms)} longer` : []));
    const text = texts.length === 0 ? `${textOf(op, 'nemesis')} is active` : `${texts.join(' and ')} on average`;
    return { text, over: 'the slowdown of network and disks ends' };
  },
  lastsWholeRun: true,
  sharpens: { network: 'packet:delay', disk: 'disk:slow-sync' },
  optionalAmounts: ['latencyMs', 'syncMs'],
  latencyAmount: 'latencyMs',
  of(text) {
    const numbers = { latency: [0, 10_000, 'milliseconds'], sync: [0, 10_000, 'milliseconds'] } as const;
    const shape = parseShape(text, { family: 'slow', words: ['network', 'disk'], numbers });
    return shape && slowNemesis(text === undefined ? 'slow' : `slow:${text}`, shape);
  },
};

function slowNemesis(
  name: string,
  { words, numbers }: Shape<'network' | 'disk', 'latency' | 'sync'>,
): Nemesis<'timing'> {
  const isSlow = (part: 'network' | 'disk'): boolean => words.length === 0 || words.includes(part);
  return {
    name,
    summary: slow.summary,
    needs: slow.needs,
    bites: 'messages and syncs slowed',
    startsAtOnce: true,
    next(_view, previous, random) {
      if (previous !== undefined) return undefined;
      const latencyMs = numbers.latency ?? (isSlow('network') ? logUniform(1, 100, random) : 0);
      const syncMs = numbers.sync ?? (isSlow('disk') ? logUniform(1, 60, random) : 0);
      return { f: 'start-slow', value: { nemesis: name, latencyMs, syncMs } };
    },
    async invoke({ timing }, op) {
      const scale = isStop(op) ? undefined : { latencyMs: numberOf(op, 'latencyMs'), syncMs: numberOf(op, 'syncMs') };
      return { bites: await offered(timing).setScale(name, scale) };
    },
    heal: async ({ timing }) => ({ bites: await offered(timing).setScale(name, undefined) }),
  };
}

/** Tests that every nemesis heals before one of them waits for a cluster without faults, even if another one throws or the history cannot be written. */
import { expect, test } from 'vitest';
import type { Nemesis } from '../../../nemesis/nemesis.ts';
import { randomOf } from '../../core/random.ts';
import { sim } from '../../environments/sim/index.ts';
import { Recorder } from '../clients/interpreter.ts';
import { NemesisLoop } from './nemesis-loop.ts';

const fullDisk = new Error('the disk is full');
const stuck = new Error('stuck');

async function heal({ errors, sink }: { errors: readonly (Error | undefined)[]; sink: () => void }) {
  const cluster = await sim.deploy({
    program: { kind: 'program', start: () => ({ status: () => ({ role: 'idle', primary: false }) }) },
    nodes: ['n1'],
    random: randomOf(1),
    log: () => undefined,
  });
  const healed: string[] = [];
  const nemeses = errors.map((error, index): Nemesis => {
    const name = `nemesis-${index}`;
    return {
      name,
      summary: '',
      needs: [],
      bites: 'nothing',
      next: () => ({ f: 'start', value: {} }),
      invoke: async () => ({ bites: 0 }),
      async heal() {
        healed.push(name);
        if (error !== undefined) throw error;
        return { bites: 0 };
      },
      afterHealing() {
        healed.push(`after ${name}`);
        return undefined;
      },
    };
  });
  const recorder = new Recorder({ now: () => 0, sink });
  const loop = new NemesisLoop({ cluster, recorder, nemeses, intervalSeconds: 1, random: randomOf(1) });
  const thrown = await loop.heal().then(
    () => undefined,
    (error: unknown) => error,
  );
  await cluster.stop();
  return { healed, thrown, last: recorder.history.at(-1)?.value };
}

const fails = (): never => {
  throw fullDisk;
};

const done = { phase: 'done' };

test.each([
  ['nothing fails', { errors: [undefined, undefined], sink: () => undefined }, undefined, done],
  [
    'another one throws',
    { errors: [stuck, undefined], sink: () => undefined },
    stuck,
    { nemesis: 'nemesis-1', bites: 0 },
  ],
  ['the history cannot be written', { errors: [undefined, undefined], sink: fails }, fullDisk, expect.anything()],
  [
    'both happens',
    { errors: [stuck, undefined], sink: fails },
    expect.objectContaining({ errors: [fullDisk, stuck] }),
    expect.anything(),
  ],
])('every nemesis heals if %s', async (_name, failures, error, last) => {
  const result = await heal(failures);
  const waits = ['after nemesis-0', 'after nemesis-1'];
  expect(result).toEqual({ healed: ['nemesis-0', 'nemesis-1', ...waits], thrown: error, last });
});

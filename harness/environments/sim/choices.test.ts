import { expect, test } from 'vitest';
import type { Runtime } from '../../../targets/runtime.ts';
import { randomOf } from '../../core/random.ts';
import { programOf, sleepOf } from '../../testing/sim/sim.ts';
import type { Choice } from '../choice.ts';
import type { Cluster } from '../environment.ts';
import { sim } from './index.ts';

type Script = (faults: Cluster['faults'], sleep: (ms: number) => Promise<void>) => Promise<void>;

/** Each node acts after 10, 20 and 30 ms: n1 runs a timer, and the others send it a message. Returns what n1 has handled. */
async function eventsOfN1(choices: 'drawn' | readonly Choice[], script: Script, seed = 1): Promise<string> {
  const seen: string[] = [];
  const start = ({ self, network, timers }: Runtime) => {
    network.receive((from, [number]) => seen.push(`${from}.${number}`));
    for (const number of [1, 2, 3])
      timers.after(10 * number, () =>
        self === 'n1' ? seen.push(`t.${number}`) : network.send('n1', Uint8Array.of(number)),
      );
  };
  const nodes = ['n1', 'n2', 'n3'];
  const cluster = await sim.deploy({ program: programOf(start), nodes, choices, random: randomOf(seed), log() {} });
  await cluster.drive(script(cluster.faults, sleepOf(cluster)).then(() => sleepOf(cluster)(8)));
  await cluster.stop();
  return seen.join(' ');
}

test('a resume has each order of the sources, and keeps the order within each', async () => {
  const paused: Script = async ({ pause }, sleep) => {
    await pause?.pause('n1');
    await sleep(40);
    await pause?.resume('n1');
  };
  const orders = new Set<string>();
  for (let seed = 1; seed <= 40; seed++) orders.add(await eventsOfN1('drawn', paused, seed));
  expect(orders.size).toBe(6);
  for (const order of orders) expect(order).toMatch(/^(?:(\w+)\.1 \1\.2 \1\.3 ?){3}$/);
  const listed = [{ afterMs: 40, kind: 'resume', host: 'n1', sources: ['n3'] }] as const;
  expect(await eventsOfN1(listed, paused)).toBe('n3.1 n3.2 n3.3 t.1 n2.1 t.2 n2.2 t.3 n2.3');
});

const CUT = [{ from: 'n2', to: 'n1', cut: true }];

test.for<[string, Script, string[] | null]>([
  ['in their order', async () => {}, ['n2.1', 'n2.2', 'n2.3']],
  ['not through another cut', async ({ network }) => void (await network?.setLinks('other', CUT)), null],
  [
    'not to a new process',
    async ({ process }) => void (await process?.kill('n1').then(() => process.start('n1'))),
    ['n2.3'],
  ],
])('dropped messages are retransmitted %s', async ([, beforeHealing, expected]) => {
  const listed = [{ afterMs: 0, kind: 'retransmission', host: 'n1', sources: ['n2'] }] as const;
  const seen = await eventsOfN1(listed, async (faults, sleep) => {
    await faults.network?.setLinks('cut', CUT);
    await sleep(25);
    await beforeHealing(faults, sleep);
    await faults.network?.setLinks('cut', []);
  });
  expect(seen.match(/n2\.\d/g)).toEqual(expected);
});

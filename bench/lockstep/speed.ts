/** Lets the default campaigns of built versions take turns, run by run, and prints their steps in a second of processor time. */
import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Totals } from './campaign-side.ts';

export interface Version {
  readonly name: string;
  /** The folder of a built checkout. */
  readonly root: string;
  readonly target: string;
}

const SIDE = fileURLToPath(new URL('campaign-side.js', import.meta.url));

/** What each version gets. With equal time, the faster one also makes later runs, in code that is warmer. */
export interface Share {
  readonly unit: 'ms' | 'runs';
  readonly amount: number;
}

/** A ratio compares a version with the first one. */
export async function compareSpeeds(
  versions: readonly Version[],
  seed: number,
  { unit, amount }: Share,
): Promise<void> {
  const sides = [];
  for (const { name, root, target } of versions) {
    const child = fork(SIDE, [root, target, String(seed)]);
    sides.push({ name, child, totals: await totalsOf(child) });
  }
  for (;;) {
    const next = sides.reduce((a, b) => (b.totals[unit] < a.totals[unit] ? b : a));
    if (next.totals[unit] >= amount) break;
    next.child.send('run');
    next.totals = await totalsOf(next.child);
  }
  let first: number | undefined;
  for (const { name, child, totals } of sides) {
    child.disconnect();
    const { runs, steps, ms, harnessMs } = totals;
    const rate = (1e3 * steps) / ms;
    const ratio = first === undefined ? '' : `, ${(rate / first).toFixed(2)} times as many`;
    const [own, other] = [harnessMs, ms - harnessMs].map((part) => Math.round((1e3 * part) / steps));
    const detail = `${runs} runs with ${steps} steps in ${(ms / 1e3).toFixed(1)} s; a step takes ${own} µs in the harness, and ${other} µs in the program`;
    console.log(`${name}: ${Math.round(rate)} steps/s${ratio} (${detail})`);
    first ??= rate;
  }
}

const totalsOf = (child: ChildProcess): Promise<Totals> =>
  new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error('a campaign has ended: check that its version and target are built'));
    child.once('exit', fail).once('message', (totals: Totals) => {
      child.off('exit', fail);
      resolve(totals);
    });
  });

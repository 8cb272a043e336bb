/**
 * Runs a test with real processes in a temporary folder, and checks that it leaves nothing behind. Also finds in a
 * history the faults that the cluster survived, and the times when the only node was down.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect } from 'vitest';
import { openRun } from '../../../histories/index.ts';
import type { Op } from '../../../histories/op.ts';
import { type Json, objectOf } from '../../core/json.ts';
import { root } from '../built.ts';

export interface RealRun {
  readonly code: number | undefined;
  /** The output of the command, for messages of a test. */
  readonly output: string;
  readonly history: readonly Op[];
  readonly results: { readonly valid: unknown; readonly checkers: { readonly [name: string]: { because?: string } } };
}

/** A run that takes longer is killed. */
const TIMEOUT_MS = 300_000;
const POLL_MS = 500;

/**
 * Fails if the run left a process or a file behind. `isEnough` checks the history regularly; when it returns true, the
 * run is interrupted.
 */
export async function realRun(
  typed: string | readonly string[],
  isEnough?: (soFar: readonly Op[]) => boolean,
): Promise<RealRun> {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'harness-real-run-')));
  const temporary = join(folder, 'tmp');
  try {
    mkdirSync(temporary);
    const words = [join(root, 'bin/harness.js'), ...(typeof typed === 'string' ? typed.split(' ') : typed)];
    const bounds = { timeout: TIMEOUT_MS, killSignal: 'SIGKILL' } as const;
    const options = { cwd: folder, env: { TMPDIR: temporary }, reject: false, all: true, ...bounds } as const;
    const child = execa('node', words, options);
    const latest = join(folder, 'store', 'latest');
    const watching = setInterval(() => {
      if (!isEnough || !existsSync(join(latest, 'history.jsonl')) || !isEnough(openRun(latest).history().history))
        return;
      clearInterval(watching);
      child.kill('SIGINT');
    }, POLL_MS);
    const { all: output, exitCode: code } = await child.finally(() => clearInterval(watching));
    expect(existsSync(latest), output).toBe(true);
    const run = realpathSync(latest);
    expect(readdirSync(temporary).flatMap((one) => readdirSync(join(temporary, one)))).toEqual([]);
    expect(execFileSync('ps', ['-axeww', '-o', 'args='], { encoding: 'utf8' })).not.toContain(temporary);
    const results = JSON.parse(readFileSync(join(run, 'results.json'), 'utf8'));
    return { code, output, history: openRun(run).history().history, results };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Whether a write succeeded, the fault came and went with an effect, and then a read succeeded. */
export function hasSurvived(history: readonly Op[], fault: string): boolean {
  const steps = [
    ({ type, f }: Op) => type === 'ok' && f === 'write',
    ({ f }: Op) => f === `start-${fault}`,
    ({ f, value }: Op) => f.endsWith(`-${fault}`) && Number(objectOf(value).bites) > 0,
    ({ f }: Op) => f === `stop-${fault}`,
    ({ type, f }: Op) => type === 'ok' && f === 'read',
  ];
  for (const op of history) while (steps[0]?.(op)) steps.shift();
  return steps.length === 0;
}

type Down = 'kill' | 'pause';

interface Downtimes {
  /** Number of times that the only node was killed or paused. */
  readonly count: number;
  /** Operations that completed while the node was down. There should be none. */
  readonly completed: readonly Op[];
  /** The kinds of faults for which operations succeeded before and after a fault. */
  readonly survived: ReadonlySet<Down>;
}

/**
 * Finds the downtimes in a history with one node. The start and the end of a fault are recorded twice, before and after
 * they are carried out. The node is certainly down between the second record of the start and the first record of the
 * end. A node that is killed while it is paused counts as killed.
 */
export function downtimes(history: readonly Op[]): Downtimes {
  const completed: Op[] = [];
  const survived = new Set<Down>();
  const over = new Set<Down>();
  let [count, hasServed] = [0, false];
  let down: Down | undefined;
  for (const op of history) {
    const { process, type, f, value } = op;
    const [, step, kind] = /^(start|stop|heal)-(kill|pause)$/.exec(f) ?? [];
    if (process !== 'nemesis') {
      if (type !== 'ok') continue;
      if (down !== undefined) completed.push(op);
      hasServed = true;
      for (const one of over) survived.add(one);
    } else if (step === 'start') {
      if (down === 'kill' || !hasHit(value)) continue;
      down = kind as Down;
      count++;
    } else if (down !== undefined && kind === down) {
      if (hasServed) over.add(down);
      down = undefined;
    }
  }
  return { count, completed, survived };
}

function hasHit(value: Json): boolean {
  const { detail } = (value ?? {}) as { readonly detail?: { readonly killed?: string[]; readonly paused?: string[] } };
  return (detail?.killed ?? detail?.paused ?? []).length > 0;
}

/**
 * The keys that transactions and `kafka` use at a time. Each is twice as likely as the one before it, so some keys are
 * contended and others live long. A key gets the values 1, 2, 3, ..., and is then replaced.
 */
import type { Random } from '../../core/random.ts';
import type { WorkloadOptions } from '../workload.ts';
import { settingOf } from './settings.ts';

export interface KeyPool {
  readonly slots: readonly { readonly key: number; readonly writes: number }[];
  readonly nextKey: number;
  readonly mostWrites: number;
}

/** The chance of more keys would be too small to draw. */
const MOST_KEYS = 64;

export function keyPoolOf({ keyCount, settings }: WorkloadOptions): KeyPool {
  const slots = Array.from({ length: Math.min(keyCount, MOST_KEYS) }, (_, key) => ({ key, writes: 0 }));
  return { slots, nextKey: slots.length, mostWrites: Number(settingOf(settings, 'max-writes-per-key')) };
}

/** A key, the value to write to it next, and the pool after that write. */
export function drawKey(pool: KeyPool, random: Random): { key: number; value: number; written: KeyPool } {
  const { slots, nextKey, mostWrites } = pool;
  const at = Math.floor(Math.log2(1 + random.float() * (2 ** slots.length - 1)));
  const slot = slots[at];
  // Rounding can give the place behind the last key.
  if (slot === undefined) return drawKey(pool, random);
  const { key } = slot;
  const value = slot.writes + 1;
  const written =
    value < mostWrites
      ? { slots: slots.with(at, { key, writes: value }), nextKey, mostWrites }
      : { slots: slots.with(at, { key: nextKey, writes: 0 }), nextKey: nextKey + 1, mostWrites };
  return { key, value, written };
}

/**
 * The progress of a run as JSON lines on stderr, for the program that started it. An environment variable enables them,
 * because a wrapper program between the two passes variables on, but may not accept an additional flag.
 */
import { type Json, objectOf } from '../core/json.ts';
import { numberOf, textOf } from '../explain/stored-verdicts.ts';
import type { JobProgress } from './api.ts';

export const PROGRESS_VARIABLE = 'HARNESS_PROGRESS';
export const AS_LINES = 'json';

export function progressLine({ phase, nowSeconds, totalSeconds, operations, done, step }: JobProgress): string {
  return `${JSON.stringify({ phase, nowSeconds, totalSeconds, operations, done, step })}\n`;
}

/** Undefined if the line is not a progress line. */
export function progressIn(line: string): JobProgress | undefined {
  const fields = objectOf(jsonIn(line));
  const phase = textOf(fields.phase);
  const nowSeconds = numberOf(fields.nowSeconds);
  const totalSeconds = numberOf(fields.totalSeconds);
  const operations = numberOf(fields.operations);
  const [done, step] = [numberOf(fields.done), textOf(fields.step)];
  const isWhole = nowSeconds !== undefined && totalSeconds !== undefined && operations !== undefined;
  if (phase === undefined || done === undefined || !isWhole) return undefined;
  return { phase, nowSeconds, totalSeconds, operations, done, ...(step !== undefined && { step }) };
}

export function jsonIn(text: string): Json | undefined {
  try {
    return JSON.parse(text) as Json;
  } catch {
    return undefined;
  }
}

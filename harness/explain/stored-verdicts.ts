/**
 * Reads the verdicts of a results.json without trusting its shape: the file may be edited, or written by an older
 * version. Fields of an unexpected type are ignored. The accessors for JSON values (`textOf`, `numberOf`, ...) are here
 * too.
 */
import type { Validity } from '../../checkers/checker.ts';
import { type Finding, findingName, isFinding } from '../../histories/finding.ts';
import { isObject, type Json, type JsonObject, objectOf } from '../core/json.ts';
import { presentCommand } from '../old-formats/commands.ts';
import { presentResults } from '../old-formats/results.ts';

export interface StoredVerdict {
  readonly checker: string;
  readonly valid: Validity;
  readonly because: string | undefined;
  /** Undefined if the verdict is not invalid, or was stored without one. */
  readonly finding: Finding | undefined;
  readonly witness: Json | undefined;
  readonly evidence: JsonObject;
}

/** Invalid verdicts first, then unknown, then valid; verdicts of one kind keep the order of the file. */
export function storedVerdicts(results: Json | undefined): readonly StoredVerdict[] {
  const verdicts = Object.entries(objectOf(presentResults(results).checkers)).flatMap(([checker, stored]) => {
    const { valid, because, finding: found, witness, evidence } = objectOf(stored);
    if (!isValidity(valid)) return [];
    const finding = isFinding(found) ? found : undefined;
    return [{ checker, valid, because: textOf(because), finding, witness, evidence: objectOf(evidence) }];
  });
  const rank = ({ valid }: StoredVerdict): number => (valid === false ? 0 : valid === 'unknown' ? 1 : 2);
  return verdicts.sort((a, b) => rank(a) - rank(b));
}

/** The same for reports: each further race is a verdict of its own, such as `serial:2`. */
export const toldVerdicts = (results: Json | undefined): readonly StoredVerdict[] =>
  storedVerdicts(results).flatMap((verdict) => [
    verdict,
    ...(verdict.finding?.others ?? []).map((finding, at) => {
      const checker = findingName(verdict.checker, at + 1);
      return { ...verdict, checker, because: finding.headline, finding, witness: undefined };
    }),
  ]);

/** The verdict of the whole run; `none` if the run ended before it was judged. */
export function storedVerdict(results: Json | undefined): Validity | 'none' {
  const { valid } = presentResults(results);
  return isValidity(valid) ? valid : 'none';
}

/** The command that repeats the run. */
export function storedReplay(results: Json | undefined): string | undefined {
  const { replay } = objectOf(results);
  return typeof replay === 'string' ? presentCommand(replay) : undefined;
}

export function objectsOf(value: Json | undefined): readonly JsonObject[] {
  return listOf(value).filter(isObject);
}

export function listOf(value: Json | undefined): readonly Json[] {
  return Array.isArray(value) ? value : [];
}

export const textOf = (value: Json | undefined): string | undefined => (typeof value === 'string' ? value : undefined);
export const numberOf = (value: Json | undefined): number | undefined =>
  typeof value === 'number' && Number.isFinite(value) ? value : undefined;

function isValidity(value: Json | undefined): value is Validity {
  return value === true || value === false || value === 'unknown';
}

/** A string or a number as text; undefined for every other value. */
export const scalarOf = (value: Json | undefined): string | undefined =>
  typeof value === 'string' ? value : typeof value === 'number' ? String(value) : undefined;

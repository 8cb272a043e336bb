/** Up to 0.6.0, a run that was interrupted could be stored as valid. It is unknown, because its end was not tested. */

import { type Json, type JsonObject, objectOf } from '../core/json.ts';
import { COMPLETION } from '../runner/result.ts';

export function presentResults(stored: Json | undefined): JsonObject {
  const results = objectOf(stored);
  if (results.interrupted !== true || results.valid !== true) return results;
  const completion = { valid: 'unknown', because: 'The run was interrupted before its end.', nothingToJudge: false };
  return { ...results, valid: 'unknown', checkers: { ...objectOf(results.checkers), [COMPLETION]: completion } };
}

/**
 * Makes a finding for an invalid verdict that versions up to 0.2 stored without one. It reads the untyped witness, and
 * classifies a violation of linearizability again from the stored history.
 */

import { witnessOperationOf } from '../../checkers/linearizable/explanation.ts';
import { violationOf, withOrigin } from '../../checkers/linearizable/kinds/index.ts';
import { fetchAndAdd } from '../../checkers/locks/effects.ts';
import { leaseModel } from '../../checkers/locks/lease-model.ts';
import { type AnyModel, modelFor } from '../../checkers/models/index.ts';
import { invalid, shownAs, withFinding } from '../../checkers/violation.ts';
import { UNNAMED_KIND } from '../../histories/finding.ts';
import type { Op } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import { withSharedValues } from '../../histories/values.ts';
import { objectOf } from '../core/json.ts';
import { numberOf, objectsOf, type StoredVerdict, textOf } from '../explain/stored-verdicts.ts';
import type { Found } from '../explain/violation.ts';
import { brokenInvariants, failedNodes } from '../runner/verdict/cluster-verdicts.ts';

export function foundIn(verdict: StoredVerdict, history: readonly Op[]): Found {
  const { finding, because = finding?.headline ?? '' } = verdict;
  if (finding !== undefined) return { because, finding };
  const found = foundInOld(verdict, history);
  return { because: found.because, finding: found.finding };
}

function foundInOld(verdict: StoredVerdict, history: readonly Op[]): Found {
  const because = verdict.because ?? `The checker ${verdict.checker} found a violation.`;
  const { op, write, kept, lost } = objectOf(verdict.witness);
  const ops = [op, ...[kept, write, lost].map((one) => objectOf(one).op)].flatMap((one) => numberOf(one) ?? []);
  return (
    ofNodes(verdict) ??
    classifiedAgain(verdict, because, history) ??
    ofOperations(verdict, because) ??
    withFinding({ valid: false, because, witness: { ops } }, history)
  );
}

function ofNodes({ witness }: StoredVerdict): Found | undefined {
  const all = objectsOf(witness).flatMap(({ node, timeNs, step, ...texts }) => {
    const [invariant = '', message = '', error = ''] = [texts.invariant, texts.message, texts.error].map(textOf);
    if (typeof node !== 'string' || typeof timeNs !== 'number') return [];
    return [{ node, timeNs, step: numberOf(step) ?? 0, invariant, message, error }];
  });
  return brokenInvariants(all.filter(({ invariant }) => invariant)) ?? failedNodes(all.filter(({ error }) => error));
}

function classifiedAgain(
  { witness, evidence }: StoredVerdict,
  because: string,
  history: readonly Op[],
): Found | undefined {
  const { blocked, operations, minimal, key } = objectOf(witness);
  const ids = new Set(objectsOf(operations).map(({ id }) => id));
  if (typeof blocked !== 'number' || typeof evidence.model !== 'string') return undefined;
  try {
    const ofLocks = [leaseModel, fetchAndAdd].find(({ name }) => name === evidence.model);
    const model = (ofLocks as unknown as AnyModel | undefined) ?? modelFor(evidence.model);
    const part = operationsOf(withSharedValues(history)).filter(
      (one) => model.fs.includes(one.f) && (model.partition?.(one) ?? '') === (key ?? ''),
    );
    const shown = part.filter(({ id }) => ids.has(id)).map((one) => witnessOperationOf(one, model));
    if (shown.length < ids.size) return undefined;
    const rest = { minimal: minimal === true, prefix: { length: 0, last: [], states: [] }, rejected: [] };
    const found = violationOf({ because, witness: { blocked, operations: shown, ...rest } }, part, model);
    return withOrigin(found, history);
  } catch {
    // The model is a user's, or the history is damaged. The stored witness is shown as it is.
    return undefined;
  }
}

function ofOperations({ witness }: StoredVerdict, because: string): Found | undefined {
  const { operations: stored, blocked = objectsOf(stored).at(-1)?.id, minimal, cycle } = objectOf(witness);
  const operations = objectsOf(stored).flatMap(({ id, process, outcome, callTime, returnTime, text }) => {
    if (typeof id !== 'number' || typeof process !== 'number' || typeof callTime !== 'number') return [];
    const one = {
      id,
      process,
      outcome: String(outcome),
      callTime,
      ...(typeof returnTime === 'number' && { returnTime }),
    };
    return [shownAs(one, id === blocked ? 'culprit' : 'evidence', textOf(text) ?? '')];
  });
  const dependencies = objectsOf(cycle).map(({ from, to, relation, because: why }) => {
    return { from: `T${from}`, to: `T${to}`, relation: String(relation), because: String(why) };
  });
  return operations.length === 0
    ? undefined
    : invalid(UNNAMED_KIND, because, { operations, facts: { minimal }, dependencies });
}

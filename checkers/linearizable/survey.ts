/**
 * Finds out what a check must know before it begins. It reads the operations once, because for an easy history each pass
 * is a noticeable share of the check.
 */
import type { Operation, Vocabulary } from '../../histories/op.ts';
import type { Keyed } from '../../histories/vocabularies.ts';
import type { Model } from '../models/model.ts';
import { partitionByKey } from '../models/texts.ts';
import { isTied } from './timeline.ts';

export interface Survey<V extends Vocabulary> {
  /** The first operation whose function the model does not support. */
  readonly unsupported: Operation<V> | undefined;
  /** False if no operation is tied to an earlier one of its process. */
  readonly hasTies: boolean;
  /** False if the model separates operations by key, and there are only operations without one. */
  readonly hasKeys: boolean;
}

/** For operations that are known to be supported. */
export const UNSURVEYED = { unsupported: undefined, hasTies: true, hasKeys: true } as const;

/** Expects operations in the order of their calls. */
export function survey<V extends Vocabulary, S>(model: Model<V, S>, operations: readonly Operation<V>[]): Survey<V> {
  const { fs } = model;
  const ended: number[] = [];
  let hasTies = false;
  let hasKeys = (model.partition as unknown) !== partitionByKey || operations.length === 0;
  for (let at = 0; at < operations.length; at++) {
    const operation = operations[at] as Operation<V>;
    const { f, input, process } = operation;
    // A plain loop is the fastest here, because a model has few functions.
    let i = 0;
    while (i < fs.length && fs[i] !== f) i++;
    if (i === fs.length) return { unsupported: operation, hasTies, hasKeys };
    hasKeys ||= input === null || input === undefined || (input as Keyed).key !== undefined;
    const before = ended[process];
    hasTies ||= before !== undefined && isTied(before, operation.call);
    ended[process] = operation.return;
  }
  return { unsupported: undefined, hasTies, hasKeys };
}

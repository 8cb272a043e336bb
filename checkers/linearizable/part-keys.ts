/** Decides which part of a history an operation belongs to. */
import type { Operation, Vocabulary } from '../../histories/op.ts';
import { isOpaque, valueSharer } from '../../histories/values.ts';
import type { Model } from '../models/model.ts';

/** Without types, a model may return a key of the history as it is. Equal dates or vectors then name one part. */
export function partKeys<V extends Vocabulary, S>(model: Model<V, S>): (operation: Operation<V>) => string | undefined {
  const share = valueSharer();
  return (operation) => {
    const key = model.partition?.(operation);
    return typeof key === 'object' && !isOpaque(key) ? share(key) : key;
  };
}

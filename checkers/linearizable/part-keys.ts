/** Decides which part of a history an operation belongs to. */
import type { Operation, Vocabulary } from '../../histories/op.ts';
import { isOpaque, valueSharer } from '../../histories/values.ts';
import type { Model } from '../models/model.ts';
import type { Part } from './explanation.ts';
import { textsIn } from './guards/fields.ts';
import type { ModelGuard } from './guards/index.ts';
import { ModelMistake, modelError, named } from './model-error.ts';

/** Without types, a model may return a key of the history as it is. Equal dates or vectors then name one part. */
export function partKeys<V extends Vocabulary, S>(model: Model<V, S>): (operation: Operation<V>) => string | undefined {
  const share = valueSharer();
  return (operation) => {
    const key = model.partition?.(operation);
    return typeof key === 'object' && !isOpaque(key) ? share(key) : key;
  };
}

export function partsOf<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  model: Model<V, S>,
  guard: ModelGuard<V, S> | undefined,
): readonly Part<V>[] | Error {
  if (!model.partition) return [{ key: undefined, operations }];
  const partKey = partKeys(model);
  let current: Operation<V> | undefined;
  let [withKey, withoutKey]: (Operation<V> | undefined)[] = [];
  const keyOf = (operation: Operation<V>): string => {
    current = operation;
    const key = partKey(operation);
    if (key == null) withoutKey ??= operation;
    else if (key !== 'undefined') withKey ??= operation;
    return key ?? '';
  };
  try {
    if (guard === undefined) return split(operations, keyOf);
    return guard.limits.callModel(() => {
      const parts = split(operations, keyOf);
      guard.assertParts(parts.length);
      withoutKey ??= keylessKindIn(parts);
      if (parts.length > 1 && withKey && withoutKey)
        throw new ModelMistake(
          model,
          `partition returned nothing for ${named(withoutKey)}, but a part for ${named(withKey)}; give each operation a part, or remove partition if one spans several`,
        );
      return parts;
    });
  } catch (error) {
    return modelError('partition', model, current, error);
  }
}

/**
 * The type of `partition` asks for a text, so many models return `String(input.key)`. That may rightly name a default
 * object, but not for a kind of operation that never has a key, such as a listing.
 */
function keylessKindIn<V extends Vocabulary>(parts: readonly Part<V>[]): Operation<V> | undefined {
  const keyless = parts.find(({ key }) => key === 'undefined');
  if (keyless === undefined) return undefined;
  const keyed = new Set(parts.flatMap((part) => (part === keyless ? [] : part.operations.map(({ f }) => f))));
  const isKeyless = ({ f, input }: Operation<V>) => !keyed.has(f) && !textsIn(input).includes('undefined');
  return keyless.operations.every(isKeyless) ? keyless.operations[0] : undefined;
}

function split<V extends Vocabulary>(
  operations: readonly Operation<V>[],
  keyOf: (operation: Operation<V>) => string,
): readonly Part<V>[] {
  const [first] = operations;
  if (first === undefined) return [];
  const firstKey = keyOf(first);
  let sameKey = 1;
  while (sameKey < operations.length && keyOf(operations[sameKey] as Operation<V>) === firstKey) sameKey++;
  if (sameKey === operations.length) return [{ key: firstKey, operations }];
  // Operations on the same key often follow each other, which saves looking up the part.
  let lastKey = firstKey;
  let last = operations.slice(0, sameKey);
  const parts = new Map([[lastKey, last]]);
  for (let i = sameKey; i < operations.length; i++) {
    const operation = operations[i] as Operation<V>;
    const key = keyOf(operation);
    if (key !== lastKey) {
      lastKey = key;
      last = parts.get(key) ?? [];
      parts.set(key, last);
    }
    last.push(operation);
  }
  return Array.from(parts, ([key, members]) => ({ key, operations: members }));
}

/** The errors by which a model makes a verdict unknown. Their messages name the model and the operation. */
import type { Operation, Vocabulary } from '../../histories/op.ts';
import { TimeIsUp } from './limits.ts';

/** The model threw an error, or one of its hints is wrong. The part is undecided. */
export class ModelError extends Error {
  override readonly name = 'ModelError';
}

/** `step` or `key` breaks its contract, so no part of the history can be judged. */
export class ModelMistake extends ModelError {
  constructor(model: { readonly name: string }, mistake: string) {
    super(`model ${model.name} has a mistake: ${mistake}`);
  }
}

/** The model has more distinct states than the memory limit allows. */
export class StatesExhausted extends Error {
  override readonly name = 'StatesExhausted';
}

export const named = ({ id, f }: { readonly id: number; readonly f: string }): string => `operation ${id} (${f})`;

/** Calls a function of the model. Turns its errors into a ModelError that names the operation. */
export function guarded<V extends Vocabulary, T>(
  method: string,
  model: { readonly name: string },
  operation: Operation<V> | undefined,
  call: () => T,
): T {
  try {
    return call();
  } catch (error) {
    throw modelError(method, model, operation, error);
  }
}

export function modelError<V extends Vocabulary>(
  method: string,
  model: { readonly name: string },
  operation: Operation<V> | undefined,
  error: unknown,
): Error {
  if (error instanceof StatesExhausted || error instanceof ModelError || error instanceof TimeIsUp) return error;
  const open = operation?.outcome === 'info' ? ', whose outcome is unknown, so it has no output' : '';
  const where = operation ? ` on ${named(operation)}${open}` : '';
  const what = error instanceof Error ? error.message : String(error);
  return new ModelError(`model ${model.name} threw in ${method}${where}: ${what}`, { cause: error });
}

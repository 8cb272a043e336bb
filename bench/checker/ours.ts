/** Calls our checker for the benchmark. No other file of the benchmark does so. */
import { checkLinearizable } from '../../checkers/linearizable/index.ts';
import { type AnyModel, modelFor } from '../../checkers/models/index.ts';
import type { Operation } from '../../histories/op.ts';
import { ownModel } from '../own-models/objects.ts';
import type { Task } from './task.ts';
import { kvMap } from './whole-map.ts';

export interface Answer {
  readonly valid: boolean | 'unknown';
  readonly because: string;
  readonly algorithm: string;
  readonly configurations: number;
}

type CheckerOptions = Pick<Task, 'source' | 'model' | 'algorithm' | 'timeLimitMs' | 'memoryLimitBytes'>;

/**
 * Returns the function to measure. It starts from paired operations, so reading a file is not included. By default it
 * does not explain invalid verdicts, because the peer does not do so either.
 */
export function checkerFor(
  { source, model: name, algorithm, timeLimitMs, memoryLimitBytes }: CheckerOptions,
  explain = false,
) {
  const options = { algorithm, timeLimitMs, memoryLimitBytes, explain };
  // The type has no vocabulary, as in `modelFor`, because the model is chosen by name at run time.
  const own = source.kind === 'own' ? ownModel(source.object) : name === kvMap.name && kvMap;
  const model = own ? (own as unknown as AnyModel) : modelFor(name);
  return async (operations: readonly Operation[]): Promise<Answer> => {
    const result = await checkLinearizable(operations, model, options);
    const because = result.valid === true ? '' : result.because;
    return { valid: result.valid, because, algorithm: result.algorithm, configurations: result.configurations };
  };
}

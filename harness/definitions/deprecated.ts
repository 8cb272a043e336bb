/** Turns fields that users' files had in release 85fa564 into today's: `openService` of targets, `$import` of configurations. */
import type { AnyDefinition } from '../../targets/definition.ts';
import { excerptOf } from '../core/errors.ts';
import { errorAt, type Source } from './fields/problems.ts';

export function withoutOpenService({ openService, ...definition }: AnyDefinition, source: Source): AnyDefinition {
  if (openService === undefined) return definition;
  if (definition.open !== undefined || definition.operations !== undefined) {
    throw errorAt(source, { path: ['openService'], text: 'there are two clients: remove this deprecated one' });
  }
  return {
    ...definition,
    open: ({ nodes, listen, route, clock, timers, random, node, timeoutMs, settings }) =>
      openService({ nodes, listen, route, clock, timers, random }, node, { timeoutMs, settings }),
  };
}

/** The paths in the field `$import` of a configuration. They begin at the folder of its file. */
export function importedPaths($import: unknown, source: Source): readonly string[] {
  const paths: readonly unknown[] = $import === undefined ? [] : [$import].flat();
  if (paths.every((path) => typeof path === 'string')) return paths;
  throw errorAt(source, { path: ['$import'], text: `expected a path or a list of paths, got ${excerptOf($import)}` });
}

/** An option of a later file replaces an imported one, except that lists are joined. */
export const mergedOption = (imported: unknown, later: unknown): unknown =>
  Array.isArray(imported) && Array.isArray(later) ? [...imported, ...later] : later;

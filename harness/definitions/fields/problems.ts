/** Mistakes in files that users wrote, and the places where they are. */
import { UserError } from '../../core/errors.ts';

/** The names and indexes that lead to a field: `['workloads', 0]`. */
export type FieldPath = readonly (string | number)[];

/** A mistake in a file. */
export interface Problem {
  readonly path: FieldPath;
  /** What is wrong, without the name of the field: `expected a number, got "x"`. */
  readonly text: string;
  /** Whether the field itself is unknown. Then `text` already contains its name. */
  readonly isUnknown?: boolean;
}

/** A file that was read, in any format. */
export interface Source {
  /** The name of the file in messages. */
  readonly file: string;
  /** The line of a field, or of the nearest field that contains it. Undefined if the line is unknown. */
  lineOf(path: FieldPath): number | undefined;
}

/** The error for a problem, such as `my.yaml:2: ports.http: expected a number, got "x"`. */
export function errorAt(source: Source, { path, text, isUnknown = false }: Problem): UserError {
  const line = source.lineOf(path);
  const place = line === undefined ? source.file : `${source.file}:${line}`;
  const field = isUnknown || path.length === 0 ? '' : `${path.join('.')}: `;
  return new UserError(`${place}: ${field}${text}`);
}

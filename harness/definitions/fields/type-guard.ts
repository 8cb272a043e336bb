/** A schema for a type that zod cannot describe, such as a function, for use in a union. */
import { z } from 'zod';

/**
 * Refuses a value as one of another type. With the predicate of `z.custom`, zod 4.7 would take this branch for the one that
 * the user meant, and drop the messages of the union and of its other branches.
 */
export const typeGuard = <T>(accepts: (value: unknown) => boolean, message: string): z.ZodCustom<T, T> =>
  z.custom<T>().check(({ value, issues }) => {
    if (!accepts(value)) issues.push({ code: 'custom', input: value, message });
  });

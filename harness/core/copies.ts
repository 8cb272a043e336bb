/**
 * One thread can have several copies of this package: the command runs from bundles, Node gives a target file in
 * JavaScript the unbundled modules, and a library of clients may install a version of its own. So what passes between
 * the harness and a user's code must not depend on the identity of a class or a symbol.
 */

/**
 * Makes `instanceof` accept the errors of this class in all copies. Call it in a static block. An error without the
 * mark is recognized by its name.
 */
export function shareError(kind: abstract new (...all: never[]) => Error, name: string): void {
  const mark = Symbol.for(`consistency-harness.${name}`);
  Object.defineProperty(kind.prototype, mark, { value: true });
  Object.defineProperty(kind, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // Subclasses inherit this function.
      if (this !== kind) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === 'object' && value !== null && (mark in value || (value as Error).name === name);
    },
  });
}

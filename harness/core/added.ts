/**
 * Members that a public type got after a release. A program that builds the type, such as a unit test, can leave them
 * out. A program that reads them needs no check for `undefined`, because the harness always sets them.
 *
 * TypeScript adds `undefined` to a mapped optional member unless its type mentions `void`. Use this type only for objects
 * and functions: `number & void` is `never`, which no longer mentions it.
 */
export type Added<Members> = { [Name in keyof Partial<Members>]: Members[Name] | (Members[Name] & Omitted) };

// biome-ignore lint/suspicious/noConfusingVoidType: see above
type Omitted = { readonly omitted?: never } & void;

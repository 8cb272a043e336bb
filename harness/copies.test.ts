/** Errors mean the same, whichever copy of the package has made them. */
import { expect, test, vi } from 'vitest';

async function newCopy() {
  vi.resetModules();
  const { UserError, StartFailure, ClientMistake } = await import('./core/errors.ts');
  const { DidNotHappen, ClientDefect } = await import('../targets/client.ts');
  const { NoSpace } = await import('../targets/runtime.ts');
  return { UserError, StartFailure, ClientMistake, DidNotHappen, ClientDefect, NoSpace };
}

const [ours, theirs] = [await newCopy(), await newCopy()];
const kindsOf = (error: unknown) => Object.entries(ours).flatMap(([name, kind]) => (error instanceof kind ? name : []));

test.each([
  ['UserError', ['UserError']],
  ['StartFailure', ['UserError', 'StartFailure']],
  ['ClientMistake', ['UserError', 'ClientMistake']],
  ['DidNotHappen', ['DidNotHappen']],
  ['ClientDefect', ['ClientDefect']],
  ['NoSpace', ['NoSpace']],
] as const)('%s of another copy is %j', (name, kinds) => {
  expect(theirs[name]).not.toBe(ours[name]);
  const kind: new (text: string) => Error = theirs[name];
  expect(kindsOf(new kind('text'))).toEqual(kinds);
});

test('a subclass with its own name is its parent, and the parent is not the subclass', () => {
  class Refused extends theirs.DidNotHappen {}
  expect(kindsOf(Object.assign(new Refused(), { name: 'Refused' }))).toEqual(['DidNotHappen']);
  expect([new Refused() instanceof Refused, new theirs.DidNotHappen() instanceof Refused]).toEqual([true, false]);
});

test('an error of an earlier release is recognized by its name, and other values are not', () => {
  expect(kindsOf(Object.assign(new Error(), { name: 'DidNotHappen' }))).toEqual(['DidNotHappen']);
  expect([new Error('DidNotHappen'), 'DidNotHappen', null, undefined].flatMap(kindsOf)).toEqual([]);
});

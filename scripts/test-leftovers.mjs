/** Fails the quick test file that leaves something in the product, which the next files of its worker would see. */
import { afterAll } from 'vitest';
import { hasSecrets } from '../harness/core/secrets.ts';
import { hasUserCode } from '../harness/definitions/user-code/user-code.ts';

const leftovers = () => [hasSecrets() && 'a secret', hasUserCode() && 'the code of a user'].filter(Boolean);
const before = leftovers();

afterAll(() => {
  const left = leftovers().find((one) => !before.includes(one));
  if (left) throw new Error(`this file leaves ${left} in a shared worker: add it to \`alone\` in vitest.config.ts`);
});

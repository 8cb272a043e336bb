/** Tests that the generated parts of documents are what the code gives today. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../tidy/source.ts';
import { generated, masked } from './generated.ts';

/** Each document comes with texts that its generated parts must contain, so that the test cannot pass on empty parts. */
export function testGeneratedParts(
  withGeneratedParts: readonly (readonly [name: string, parts: readonly string[]])[],
): void {
  test.each(withGeneratedParts)(
    'generated parts of %s are current (UPDATE_DOCS=1 regenerates them)',
    async (name, parts) => {
      const store = mkdtempSync(join(tmpdir(), 'harness-docs-'));
      try {
        const current = readFileSync(`${ROOT}${name}`, 'utf8');
        const updated = await generated(current, store);
        if (process.env.UPDATE_DOCS === '1') writeFileSync(`${ROOT}${name}`, updated);
        else expect(masked(current)).toBe(masked(updated));
        for (const part of parts) expect(updated).toContain(part);
      } finally {
        rmSync(store, { recursive: true, force: true });
      }
    },
  );
}

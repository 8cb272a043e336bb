/** Compares the documents with the code: examples compile, and transcripts are current. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { compileExamples } from './docs/compile.support.ts';
import { generated, masked } from './docs/generated.support.ts';
import { ROOT, repository } from './tidy/source.support.ts';

describe('examples in TypeScript', () => {
  test('compile against the sources', () => {
    expect(compileExamples(repository().filter(({ path }) => path.endsWith('.md')))).toEqual([]);
  });

  test('report the line of a compile error', () => {
    const markdown =
      "# A\n\n```ts check=nemesis/a.ts\nimport type { Nemesis } from './nemesis.ts';\nconst a: Nemesis = 1;\nexport { a, b };\n```\n";
    const complaints = compileExamples([{ path: 'A.md', text: markdown }]);
    expect(complaints).toEqual([
      expect.stringMatching(/^A\.md:5: .*Nemesis/),
      expect.stringMatching(/^A\.md:6: .*'b'/),
    ]);
  });
});

/**
 * The documents with generated parts, and texts that these parts must contain, so that the test cannot pass on empty
 * parts.
 */
const withGeneratedParts: readonly (readonly [name: string, parts: readonly string[]])[] = [
  ['README.md', ['INVALID', 'Lost update']],
  ['docs/test-a-service.md', ['request: GET /kv/{{key}}', 'open: (', 'Node.js program']],
  ['docs/test-a-backend.md', ['idempotency-key']],
  ['docs/test-a-protocol.md', ['decodeMessage: decode', 'Why it happened']],
  ['docs/check-a-history.md', ['"type":"invoke"', 'Stale read']],
  ['docs/test-a-database.md', ['read committed']],
  ['docs/node-services.md', ['contacts: [n2, n3]']],
  ['docs/leader-election.md', ['Two leaders at the same time', 'longestOutageMs', 'VALID']],
  ['docs/five-ways-to-agree.md', ['delays', 'kill:']],
  ['docs/zones.md', ['epaxos', 'LOCAL_QUORUM', 'Stale read']],
  ['docs/transactions.md', ['Write skew (G2-item)', 'fit into no order']],
];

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

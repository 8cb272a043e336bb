/** Compares the documents with the code: examples compile, and transcripts are current. */
import { describe, expect, test } from 'vitest';
import { reasonWithout } from '../sim/server/servers.ts';
import { repository } from '../tidy/source.ts';
import { compileExamples } from './compile.ts';
import { testGeneratedParts } from './current.ts';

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

const withoutPostgres = reasonWithout('postgres');
describe.skipIf(withoutPostgres)(withoutPostgres ?? 'with PostgreSQL', () => {
  testGeneratedParts([
    ['docs/2-basics/simulation.md', ['select id from payments', 'api.mjs:13']],
    ['docs/3-systems/backend.md', ['race 1 of 2', 'accounts.balance', 'close and close', 'idempotency-key']],
  ]);
});

testGeneratedParts([
  ['README.md', ['Stale read', 'Cause', 'client 3 read', 'loses the write to snapshot.tmp']],
  ['docs/1-start/1-test-a-cluster.md', ['request: GET /kv/{{key}}', 'Stale read']],
  ['docs/2-basics/clients.md', ['request: POST /invoke', 'bin/client {{listen}}', 'open: (', 'VALID  all']],
  ['docs/3-systems/sql-database.md', ['sqlClient(pg)', 'Write skew (G2-item)', 'fit into no order']],
  ['docs/3-systems/library.md', ['python3 -B node.py']],
  ['docs/2-basics/workloads.md', ['Lost change', 'from revision 57 -> [key-4=319@60']],
  ['docs/3-systems/protocol.md', ['decodeMessage: decode', 'Why it happened']],
  ['docs/4-histories/check-a-history.md', ['anna,write', 'Stale read', '(line 6)', '"type":"invoke"']],
  ['docs/1-start/2-read-a-failure.md', ['2*', 'n2 answers null', 'to c0    404']],
  ['docs/2-basics/verdicts-and-runs.md', ['After         2 operations', 'Not tried']],
  ['docs/2-basics/faults.md', ['Faults        partition', 'isolate-leader, kill-leader', 'Zone p50']],
  ['docs/3-systems/storage-engine.md', ['engine.put(key, value)', 'crash points seen', 'snapshot.tmp']],
]);

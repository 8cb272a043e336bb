/** Compares the documents with the code: examples compile, and transcripts are current. */
import { cpSync, readFileSync } from 'node:fs';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { binariesObstacle } from '../../environments/launch/server-command.ts';
import { Sandbox } from '../cli.ts';
import { reasonToSkip } from '../optional.ts';
import { reasonWithout } from '../sim/server/servers.ts';
import { ROOT, repository } from '../tidy/source.ts';
import { blocksOf } from './blocks.ts';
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

const withoutCompiler = reasonToSkip('servers', binariesObstacle());
describe.skipIf(withoutCompiler)(withoutCompiler ?? 'with a C compiler', () => {
  const sandbox = new Sandbox();
  /** Another compiler gives other times and values, but the same lines of source, such as `server.c:47`. */
  const wordsOf = (text: string): string => text.replaceAll(/\s+/g, ' ').replaceAll(/ [\d.]+(?: [mµ]?s\b)?/g, ' #');

  test('the race in README.md has the function and the verdict that it quotes', async () => {
    const block = blocksOf(readFileSync(`${ROOT}README.md`, 'utf8')).find(({ text }) => text.startsWith('$ cc '));
    const [typed = '', ...quotes] = block?.text.split('\n...\n').filter(Boolean) ?? [];
    const [build = '', command = ''] = typed.replaceAll(/[\s\\]+/g, ' ').split(' && npx harness ');
    cpSync(`${ROOT}examples/threaded-server`, sandbox.path('examples/threaded-server'), { recursive: true });
    await execa('cc', build.split(' ').slice(2), { cwd: sandbox.path() });
    const { code, out } = await sandbox.run(command);
    expect([code, quotes.length]).toEqual([1, 2]);
    for (const quote of quotes) expect(wordsOf(out)).toContain(wordsOf(quote));
  });
});

const withoutPostgres = reasonWithout('postgres');
describe.skipIf(withoutPostgres)(withoutPostgres ?? 'with PostgreSQL', () => {
  testGeneratedParts([
    ['docs/node-services.md', ['select id from payments', 'api.mjs:13']],
    ['docs/races.md', ['race 1 of 2', 'accounts.balance', 'close and close']],
  ]);
});

testGeneratedParts([
  ['README.md', ['Stale read', 'Cause', 'loses the write to snapshot.tmp']],
  ['docs/test-a-service.md', ['request: GET /kv/{{key}}', 'Stale read']],
  ['docs/write-a-wrapper.md', ['request: POST /invoke', 'bin/client {{listen}}']],
  ['docs/test-a-sql-database.md', ['sqlClient(pg)']],
  ['docs/test-a-library.md', ['python3 -B node.py']],
  ['docs/etcd.md', ['Lost change', 'from revision 57 -> [key-4=319@60']],
  ['docs/test-a-backend.md', ['idempotency-key']],
  ['docs/test-a-protocol.md', ['decodeMessage: decode', 'Why it happened']],
  ['docs/check-a-history.md', ['anna,write', 'Stale read', '(line 6)']],
  ['docs/histories.md', ['"type":"invoke"']],
  ['docs/transactions.md', ['Write skew (G2-item)', 'fit into no order']],
  ['docs/reading-a-failure.md', ['read -> null', '7*', 'n1 answers null']],
  ['docs/runs.md', ['After         2 operations', 'Not tried']],
  ['docs/faults.md', ['Faults        partition', 'isolate-leader, kill-leader']],
  ['docs/test-a-storage-engine.md', ['engine.put(key, value)', 'crash points seen', 'snapshot.tmp']],
  ['docs/zones.md', ['Zone p50']],
  ['docs/write-a-client.md', ['open: (', 'VALID  all']],
]);

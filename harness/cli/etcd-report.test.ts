/** `harness check` on reports of etcd's robustness tests, and on our own histories with revisions. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const REPORTS = fileURLToPath(new URL('../../histories/codecs/etcd/fixtures/', import.meta.url));
const HISTORIES = fileURLToPath(new URL('../../checkers/mvcc/fixtures/', import.meta.url));
const scratch = mkdtempSync(join(tmpdir(), 'etcd-report-'));
afterAll(() => rmSync(scratch, { recursive: true }));

/** The exit code, and all output on one line. */
async function check(command: string): Promise<readonly [number, string]> {
  const { code, out, err } = await sandbox.run(`check ${command}`);
  return [code, `${out} ${err}`.replace(/\s+/g, ' ')];
}
const says = (code: number, text: string) => [code, expect.stringContaining(text)];

test.each([
  ['legal', 0, 'all 3 checkers passed'],
  ['revision-skipped', 1, 'no operation can have made revision 3'],
  ['write-gets-answered-revision', 1, 'A write made no new revision'],
  ['removed-twice', 1, 'it was removed at revision 3'],
  ['key-outlives-revoke', 1, 'Lease 7 was revoked, but its key a was not removed'],
  ['timed-out-cas-ignores-condition', 1, 'mod of a = 2 did not hold'],
  ['read-below-compaction', 1, 'read revision 2 afterwards'],
  ['watch-invents-removal', 1, 'the removal of a at revision 3'],
  ['watch-repeats-under-new-revision', 1, 'with revision 3, but it was written at revision 2'],
  ['watch-outside-prefix', 1, 'although it watched only a*'],
  ['watch-loses-everything', 1, 'Lost change'],
])('the history %s', async (name, code, text) => {
  expect(await check(`${HISTORIES}${name}.jsonl`)).toEqual(says(code, text));
});

test.each([
  ['legal', 0, 'all 2 checkers passed'],
  ['revision-skipped', 1, 'no operation can have made revision 3'],
  ['revision-skipped --writers others', 0, 'VALID'],
  ['watch-invents-removal', 1, 'the removal of a at revision 3'],
  ['legal/client-1', 254, 'check the whole report'],
  ['legal/client-1/operations.json', 254, 'check the whole report'],
])('the report %s', async (name, code, text) => {
  expect(await check(`${REPORTS}${name}`)).toEqual(says(code, text));
});

describe('the legal report with changed files', () => {
  function changed(change: (text: string) => string | Buffer): string {
    const folder = mkdtempSync(join(scratch, 'r'));
    cpSync(`${REPORTS}legal`, folder, { recursive: true });
    const file = join(folder, 'client-1', 'operations.json');
    writeFileSync(file, change(readFileSync(file, 'utf8')));
    return folder;
  }

  test.each<[string, (text: string) => string | Buffer]>([
    ['line ends of Windows and a byte order mark', (text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
    ['one object on each line', (text) => text.replace(/\n(?!\{)\s*/g, '')],
    ['a list', (text) => `[${text.replaceAll('\n{', ',\n{')}]`],
  ])('reads %s', async (_name, change) => {
    expect(await check(changed(change))).toEqual(says(0, '12 operations'));
  });

  test('names the file, line and field of a wrong value', async () => {
    let line = 0;
    const folder = changed((text) => {
      line = text.slice(0, text.indexOf('"ModRevision"')).split('\n').length;
      return text.replace(/"ModRevision": (\d+)/, '"ModRevision": "$1"');
    });
    const refusal = `client-1/operations.json:${line}: Output.Range.KVs[0].ModRevision: expected a whole number`;
    expect(await check(folder)).toEqual(says(254, refusal));
  });

  test.each<[string, (text: string) => string, string]>([
    ['a file that is cut off', (text) => text.slice(0, -20), 'the file is cut off'],
    ['an unknown request', (text) => text.replace('"txn"', '"move"'), 'Input.Type: expected one of'],
    ['a missing comma', (text) => text.replace(',', ''), 'this is not JSON'],
    ['other text', (text) => `PASS\n${text}`, 'operations.json:1: expected a JSON object'],
    ['each operation twice', (text) => text + text, 'still waits for its request'],
  ])('refuses %s', async (_name, change, text) => {
    expect(await check(changed(change))).toEqual(says(254, text));
  });

  test('refuses an empty file, because the report would lack its operations', async () => {
    expect(await check(changed(() => ''))).toEqual(says(254, 'operations.json:1: the file is empty'));
  });

  test('refuses a compressed file, because the report would lack its operations', async () => {
    const folder = changed((text) => text);
    renameSync(join(folder, 'client-1', 'operations.json'), join(folder, 'client-1', 'operations.json.xz'));
    expect(await check(folder)).toEqual(says(254, 'unpack or rename this file'));
  });
});

describe('what reports record', () => {
  type Exchange = readonly [input: object, output: object];

  function report(exchanges: readonly Exchange[], watch?: object, traffic: object = {}): string {
    const folder = mkdtempSync(join(scratch, 'r'));
    const lines = exchanges.map(([Input, Output], at) =>
      JSON.stringify({ Input, Output, Call: 2 * at + 1, Return: 2 * at + 2 }),
    );
    mkdirSync(join(folder, 'client-1'));
    writeFileSync(join(folder, 'client-1', 'operations.json'), lines.join('\n').replace(/"(\d{19})"/g, '$1'));
    writeFileSync(join(folder, 'traffic.json'), JSON.stringify(traffic));
    if (watch !== undefined) writeFileSync(join(folder, 'client-1', 'watch.json'), JSON.stringify(watch));
    return folder;
  }
  const step = (Key: string, Value: string, LeaseID?: string) => ({
    Type: 'put-operation',
    Put: { Key, Value: { Value }, LeaseID },
  });
  const puts = (Revision: number, ...steps: object[]): Exchange => [
    { Type: 'txn', Txn: { OperationsOnSuccess: steps } },
    { Txn: { Results: steps.map(() => ({})) }, Revision },
  ];
  const list = (Revision: number, KVs: object[], options: object = {}): Exchange => [
    { Type: 'range', Range: { Start: 'a', End: 'z', ...options } },
    { Range: { KVs, Count: KVs.length }, Revision },
  ];
  const lease = (Type: string, LeaseID: string, Revision: number): Exchange => [
    { Type, LeaseGrant: { LeaseID }, LeaseRevoke: { LeaseID } },
    { Revision },
  ];
  const [one, other] = ['7587883143209152001', '7587883143209152002'];
  const leased = [lease('leaseGrant', one, 1), lease('leaseGrant', other, 1), puts(2, step('a', '1', one))];
  const long = puts(2, step('a', '012345678901234567890'));
  const both = [puts(2, step('a', '1'), step('b', '2'))];
  const Events = ['a', 'b'].map((Key, at) => ({
    Type: 'put-operation',
    Key,
    Value: { Value: `${at + 1}` },
    Revision: 2,
  }));
  const watch = { Request: { WithPrefix: true }, Responses: [{ Events, Time: 9 }] };

  test.each<[string, number, Parameters<typeof report>]>([
    ['a long value and its hash', 0, [[long, list(2, [{ Key: 'a', Value: { Hash: 1_991_849_079 }, ModRevision: 2 }])]]],
    ['a long value and another hash', 1, [[long, list(2, [{ Key: 'a', Value: { Hash: 7 }, ModRevision: 2 }])]]],
    ['keys only', 0, [[long, list(2, [{ Key: 'a', ModRevision: 2 }], { KeysOnly: true })]]],
    ['the revoke of the lease of a key', 0, [[...leased, lease('leaseRevoke', one, 3), list(3, [])]]],
    ['the revoke of a lease that differs in its last digit', 1, [[...leased, lease('leaseRevoke', other, 3)]]],
    ['a lease that expires', 1, [[...leased, list(3, [])]]],
    ['a watch from before IsCreate', 0, [both, watch]],
    ['two keys in a revision that must be unique', 1, [both, watch, { expectuniquerevision: true }]],
    ['a silent watch', 0, [both, { Request: { Key: 'a', Revision: 2 } }]],
  ])('%s', async (_name, code, files) => {
    expect((await check(report(...files)))[0]).toBe(code);
  });
});

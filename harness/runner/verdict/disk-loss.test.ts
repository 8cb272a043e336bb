/** From the calls of a program, through the record of its disk and the history, to the sentences of a finding. */
import { expect, test } from 'vitest';
import { invalid } from '../../../checkers/violation.ts';
import { type FindingOperation, isFinding } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import type { Json } from '../../core/json.ts';
import { randomOf } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import type { CrashKind } from '../../environments/disk-faults.ts';
import { HostDisk } from '../../environments/sim/disk.ts';
import { RECORDED } from '../../environments/sim/disk-log.ts';
import { HostFiles } from '../../environments/sim/os/file-system.ts';
import { type DiskRun, gapsOf, withDiskLosses } from './disk-loss.ts';

const ROOT = 1;

/** Each step takes 1 ms. The files `data`, `head` and `LOG` exist, and the program has synced the first two. */
class Store {
  #nowMs = 0;
  readonly files = new HostFiles('/', () => this.#nowMs);
  readonly #inodes = new Map([['.', ROOT]]);
  #lastInode = ROOT;
  readonly #history: Op[] = [];
  readonly #operations: FindingOperation[] = [];

  constructor(script: string) {
    this.#play('create data, create head, create LOG, cut data 9000, sync data, sync head, sync ., power lose');
    this.#nowMs = 0;
    this.#history.length = 0;
    this.#play(script);
  }

  /** With operations, the last one contradicts the first one. With `hasFailed`, the node fails at the end. */
  told({ hasFailed, ...run }: Partial<DiskRun> & { readonly hasFailed?: true } = {}) {
    const operations = [...this.#operations.slice(0, 1), ...this.#operations.slice(-1)];
    const found = hasFailed
      ? invalid('node-failed', 'It failed.', { nodes: ['n1'], timeNs: msToNs(this.#nowMs) })
      : invalid('stale-read', 'It is stale.', { operations });
    const usual = { history: this.#history, nodes: ['n1'], isReproduction: false };
    const verdict = withDiskLosses({ found }, { ...usual, ...run }).found;
    const finding = verdict?.valid === false ? verdict.finding : undefined;
    expect(isFinding(JSON.parse(JSON.stringify(finding)))).toBe(true);
    return finding?.diskLoss;
  }

  #play(script: string): void {
    for (const step of script.split(', ')) {
      const [verb = '', name = '', more = '0'] = step.split(' ');
      this.#nowMs++;
      if (verb === 'put' || verb === 'get') this.#operate(verb === 'put' ? 'write' : 'read', Number(name));
      else if (verb === 'power') this.#cutPower(name as CrashKind);
      else this.#call(verb, name, more);
    }
  }

  #call(verb: string, name: string, more: string): void {
    const { files } = this;
    if (verb === 'create') {
      this.#inodes.set(name, ++this.#lastInode);
      files.apply(['create', this.#lastInode, 'file', '']);
      files.apply(['link', ROOT, name, this.#lastInode]);
    }
    const inode = this.#inodes.get(name) ?? expect.fail(`no file ${name}`);
    if (verb === 'write') files.apply(['write', inode, Number(more), Uint8Array.of(1, this.#nowMs)]);
    if (verb === 'print') files.apply(['write', inode, Number(more), Buffer.from('started\n')]);
    if (verb === 'cut') files.apply(['truncate', inode, Number(more)]);
    if (verb === 'remove') files.apply(['unlink', ROOT, name]);
    if (verb === 'rename') files.apply(['rename', [ROOT, name], [ROOT, more]]);
    const sync = files.file(inode, verb === 'msync' ? { start: 0, end: 4096 } : undefined);
    if (verb === 'sync' || verb === 'msync') sync.makeDurable(sync.lastWrite);
    if (verb === 'fail') sync.drop?.(sync.lastWrite);
  }

  #operate(f: string, value: number): void {
    const [id, fromNs] = [this.#history.length, msToNs(this.#nowMs)];
    for (const type of ['invoke', 'ok']) this.#add({ process: 0, type, f, value: { key: 0, value } });
    this.#operations.push({
      id,
      role: f === 'read' ? 'culprit' : 'evidence',
      process: 0,
      fromNs,
      toNs: fromNs,
      text: f,
    });
  }

  #cutPower(kind: CrashKind): void {
    const { writes } = this.files.crash(kind, randomOf(1));
    const { record } = this.files.log;
    const detail = { writesLost: writes, disks: record && [{ node: 'n1', ...record }] };
    const value = { nemesis: 'crash', decision: { fault: 'power', nodes: ['n1'] }, bites: 1, detail };
    this.#add({ process: 'nemesis', type: 'info', f: 'start-crash', value });
  }

  #add(fields: Record<string, Json>): void {
    this.#history.push({ index: this.#history.length, time: msToNs(this.#nowMs), ...fields } as Op);
  }
}

const REPLACE = 'create tmp, write tmp, sync tmp, rename tmp data';

test.each([
  ['write data, write data 2, power lose', 'loses 2 writes to data; the file was not yet synced.'],
  [`${REPLACE}, power lose`, 'loses the rename of tmp to data; its directory was not synced.'],
  [`${REPLACE}, power lose-names`, 'loses the rename of tmp to data; its directory was not synced.'],
  [`${REPLACE}, sync head, power lose-names`, 'loses the rename of tmp to data; its directory was not synced.'],
  [
    `${REPLACE}, cut head, sync head, power lose-names`,
    'loses the rename of tmp to data; its directory was not synced. POSIX allows this loss, but ext4 would have kept the name. If your machines use ext4, put fileSystem: ext4 into the target.',
  ],
  [
    'create tmp, write tmp, cut head, sync head, power lose-names',
    'loses the creation of tmp; its directory was not synced.',
  ],
  [
    'create tmp, write tmp, rename tmp data, power keep-last',
    'loses the write to tmp at byte 0; the later rename of tmp to data reached the disk before tmp was synced. POSIX allows this order, but ext4 avoids it by default (auto_da_alloc). If your machines use ext4, put fileSystem: ext4 into the target.',
  ],
  [
    'write data 5000, write data, power keep-last',
    'loses the write to data at byte 5,000; the later write to data at byte 0 reached the disk before data was synced.',
  ],
  [
    'write data, write head, power keep-last',
    'loses the write to data at byte 0; the later write to head at byte 0 reached the disk before data was synced.',
  ],
  ['cut data 0, power keep-last', 'keeps the unsynced truncation of data to 0 bytes, and loses no write.'],
  [
    'write data 5000, msync data, power lose',
    'loses the write to data at byte 5,000; the last sync of that file began too early, or was for another range.',
  ],
  [
    'write data, fail data, sync data, power lose',
    'loses the write to data at byte 0; a sync of that file had failed, and no later sync stores what it dropped.',
  ],
  [
    'print head, print LOG, print LOG 8, power lose',
    'loses the write to head at byte 0; the file was not yet synced. Changes are also lost in 1 more file.',
  ],
  [
    'create a\n\u001b[31m, power lose',
    'loses the creation of "a\\n\\u001b[31m"; its directory was not synced. The cause may lie elsewhere.',
  ],
])('%j', (script, expected) => {
  // A sync is missing if the answer comes before it. A wrong order also harms older values.
  const steps = script.includes('power lose') ? script.replace('power', 'put 1, power') : `put 1, ${script}`;
  const text = new Store(`${steps}, get 0`).told()?.sentences.join(' ');
  expect(text?.replace(/^In the power failure at \S+ s, n1 /, '')).toBe(expected);
});

test.each([
  ['tear', 1, /loses the write to head at byte 0 only in part \(a torn write\);/],
  ['tear', 100, /loses \d+ writes to head, at least one only in part \(a torn write\);/],
  ['lose', 1, /loses the write to head at byte 0;/],
])('tells a torn append from a lost one: %s of %i', (kind, length, expected) => {
  const appends = Array.from({ length }, (_, at) => `print head ${8 * at}`).join(', ');
  expect(new Store(`${appends}, put 1, power ${kind}, get 0`).told()?.sentences[0]).toMatch(expected);
});

const HARMLESS = 'write head, power lose';

test('a write that was under way is no missing sync', () => {
  expect(new Store(`put 1, ${HARMLESS}, get 0`).told()?.sentences[1]).toMatch(/^A correct program can lose/);
});

test.each([
  ['the first after the write', `${HARMLESS}, write data, put 1, power lose, cut data 0, power keep-last, get 0`, 5, 2],
  ['none before a read that saw it', `put 1, ${HARMLESS}, get 1, ${HARMLESS}, get 0, ${HARMLESS}`, 6, 1],
  [
    'an early rename among others',
    `put 1, ${HARMLESS}, create tmp, write tmp, rename tmp data, sync ., power lose, ${HARMLESS}, get 0`,
    8,
    3,
  ],
  ['data before a text log', `print LOG, put 1, power lose, ${HARMLESS}, get 0`, 5, 2],
])('the choice of the crash: %s', (_, script, timeMs, crashes) => {
  expect(new Store(script).told()).toMatchObject({ timeNs: msToNs(timeMs), crashes });
});

test('a failed node is told by the crashes since it last served, as an estimate', () => {
  const reordered = 'write data, write head, power keep-last';
  const loss = new Store(`${reordered}, put 1, ${reordered}, ${HARMLESS}`).told({ hasFailed: true });
  expect(loss?.timeNs).toBe(msToNs(7));
  expect(loss?.sentences.at(-1)).toBe(
    'Of 2 crashes before the violation, this is the likeliest cause, but that is a guess.',
  );
});

test('nothing is told of a crash that the value has survived, or of a write under way on a replica', () => {
  expect(new Store(`put 1, ${HARMLESS}, get 1, get 0`).told()).toBeUndefined();
  const nodes = ['n1', 'n2', 'n3'];
  expect(new Store(`put 1, ${HARMLESS}, get 0`).told({ nodes })).toBeUndefined();
  expect(new Store('write data, put 1, power lose, get 0').told({ nodes })?.node).toBe('n1');
});

test('a lost element is searched from its own call, also if the finding shows no operation', () => {
  const history = ['invoke', 'ok'].map(
    (type, index) => ({ index, time: 5 + index, process: 0, type, f: 'add', value: 1 }) as Op,
  );
  const { finding } = invalid('lost-element', 'It is lost.', {});
  expect(gapsOf({ ...finding, affected: { how: 'lost', ids: [0] } }, history)).toEqual([
    { fromNs: 5, confirmedNs: 6, toNs: Infinity },
  ]);
});

test('a traced kill is told by its record', () => {
  const { record = expect.fail('no record') } = new Store(HARMLESS).files.log;
  const value = { nemesis: 'kill', decision: { nodes: ['n1'] }, bites: 1 };
  const timeNs = msToNs(1);
  const history = [{ index: 0, time: timeNs, process: 'nemesis', type: 'info', f: 'start-kill', value } as Op];
  const loss = new Store('put 1').told({
    hasFailed: true,
    history,
    traced: [{ timeNs, disk: { node: 'n1', ...record } }],
  });
  expect(loss?.sentences[0]).toContain('In the kill at 0.001 s, n1 loses the write to head');
});

test('a record is bounded, and keeps an old loss of data among many text logs', () => {
  const logs = Array.from({ length: 200 }, (_, at) => `create f${at}, print f${at}`).join(', ');
  const { record } = new Store(`${'write data, '.repeat(500)}${logs}, power lose`).files.log;
  expect(record?.moreFiles).toBe(201 - RECORDED.filesWithLoss);
  expect(record?.files[0]).toMatchObject({ path: 'data', lost: [{ times: 500 }], calls: { length: RECORDED.calls } });
});

test('a file has its old name again after a lost rename', () => {
  const { record } = new Store('rename data new, power lose, write data, power lose').files.log;
  expect(record?.files.map(({ path }) => path)).toEqual(['data']);
});

test('the disk of a protocol makes a record', () => {
  const disk = new HostDisk(randomOf(1), () => 0);
  for (const name of ['log', 'log', 'head']) disk.fileToWrite(name).append(Uint8Array.of(1));
  disk.file('log').makeDurable(1);
  const fates = disk.crash('keep-last').record?.files.map(({ calls }) => calls.map(({ call, fate }) => fate ?? call));
  expect(fates).toEqual([['durable', 'lost', 'sync'], ['kept']]);
});

test('a lost write comes before the lost removal of an old file', () => {
  const told = new Store('remove head, write data, put 1, power lose, get 0').told();
  expect(told?.sentences[0]).toContain('loses the write to data');
});

test('the loss of a text log is not stated as the cause', () => {
  expect(new Store('print LOG, put 1, power lose, get 0').told()?.sentences).toContain('The cause may lie elsewhere.');
});

test('a recovery that empties its log too early comes before a write that was under way', () => {
  const script =
    'write data, sync data, put 1, write data 8, power lose, cut data 0, sync data, create table, write table';
  const told = new Store(`${script}, power keep-last, get 0`).told();
  expect(told?.sentences[0]).toContain('keeps the truncation of data to 0 bytes');
});

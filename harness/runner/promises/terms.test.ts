import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import type { Promises } from '../../../targets/target.ts';
import { notValid } from '../result.ts';
import { ReportedTerms } from './terms.ts';
import { PromiseFindings } from './verdict.ts';

const BOTH = { risingTerms: true, oneLeaderPerTerm: true };

/**
 * `n1 leads 2 500`: n1 reports for 500 ms that it leads in term 2, and writes succeed at it. With `idle` after it, none
 * does. With `late`, only writes succeed that began before. With `contacted`, the client does not say who has served.
 * `n1+n2` report side by side.
 */
function judged(script: string, promises: Promises = BOTH, source = {}) {
  const findings = new PromiseFindings(promises);
  const terms = new ReportedTerms(findings, { isPolled: true, knowsWrites: true, ...source });
  let time = 0;
  for (const [node = '', role, term, ms = 0, writes] of script.split(', ').map((step) => step.split(' '))) {
    const [value, since] = [{ nemesis: node, decision: { task: role } }, time];
    if (node === 'operator' || node === 'fresh-start')
      terms.record({ index: 0, time, process: 'nemesis', type: 'info', f: node, value } as Op);
    for (; time < since + Number(ms) * 1e6; time += 2e7) {
      for (const one of node.split('+')) {
        terms.see(one, { role: String(role), primary: role === 'leads', term: Number(term) }, time);
        if (writes !== 'idle')
          terms.served(one, writes === 'late' ? since - 1 : time, { isNamed: writes !== 'contacted' });
      }
    }
  }
  terms.conclude();
  const names = notValid(findings.verdicts).map(([name, { valid }]) => (valid === false ? name : `${name}?`));
  return [names, Object.keys(findings.warnings)];
}

test.each([
  ['a failover', 'n1 leads 1 500, n2 leads 2 500, n1 leads 1 500, n1 follows 2 500', [], []],
  ['a role and a term from two moments', 'n1 leads 1 500, n2 leads 2 500, n1 leads 2 100', [], ['election-safety']],
  ['a term that was lost before its sync', 'n1 follows 1 2000, n1 asks 2 100, n1 follows 1 2000', [], []],
  [
    'a default during the start',
    'n1 leads 1 500, n1 follows 0 3000, n1 follows 1 500, n1 leads 2 500',
    [],
    ['term-never-falls'],
  ],
  ['a member that joins anew', 'n1 leads 5 500, operator remove, n1 follows 1 2000', [], []],
  ['a new leader of an old term', 'n1 leads 2 500, n1 follows 0 100, n3 leads 1 300, n1 follows 1 100', ['terms'], []],
  ['a fresh start', 'n1 leads 5 2000, fresh-start, n1 leads 1 2000, n2 leads 5 500', [], []],
  ['two leaders before a fresh start', 'n1 leads 1 500, n2 leads 1 500, fresh-start', ['term-leaders'], []],
  ['two leaders', 'n1 leads 1 500, n2 leads 1 500', ['term-leaders'], []],
  ['a second election in one term', 'n1 leads 1 500, n1 follows 0 100, n1 leads 1 500', ['terms'], []],
  ['a node that stays in an old term', 'n1 follows 5 2000, n1 follows 2 2000', ['terms'], []],
])('%s', (_name, script, violations, warnings) => {
  expect(judged(script)).toEqual([violations, warnings]);
});

const CONVICTED = [['term-leaders'], []];
const SUSPECTED = [[], ['election-safety']];
const UNDECIDED = [['term-leaders?'], []];

test.each([
  ['a term that lags until a write', 'n2 leads 6 3000 idle, n2 leads 8 500', SUSPECTED],
  ['a term that lags until a kill', 'n2 leads 6 3000 idle', SUSPECTED],
  ['a write that it had forwarded', 'n2 leads 6 3000 late', SUSPECTED],
  ['an answer that may be from before the write', 'n2 leads 6 500 idle, n2 leads 6 40', SUSPECTED],
  ['a term that lags behind writes', 'n2 leads 6 3000, n2 leads 8 500', SUSPECTED],
  ['a term that lags while n1 is cut off', 'n1+n2 leads 6 3000 idle, n2 leads 8 500, n1 leads 6 500 idle', SUSPECTED],
  ['writes through another node', 'n2 leads 6 400 contacted, n2 follows 8 1000', SUSPECTED],
  ['such writes after a long lag', 'n2 leads 6 3000 idle, n2 leads 6 400 contacted', SUSPECTED],
  [
    'such writes while n1 is cut off',
    'n1+n2 leads 6 400 contacted, n2 follows 8 20, n1 leads 6 3000 contacted',
    SUSPECTED,
  ],
  ['a lasting successor behind ordinary clients', 'n2 leads 6 1500 contacted, n2 follows 8 100', CONVICTED],
  ['a former leader that forwards', 'n2 leads 6 500 idle, n3 leads 9 500, n1 leads 6 500, n2 follows 9 20', SUSPECTED],
  ['a second leader that serves', 'n2 leads 6 100, n2 follows 7 100', CONVICTED],
  ['a second leader that is cut off', 'n2 leads 6 500 idle, n1 leads 6 500, n2 follows 7 100', CONVICTED],
  ['a second leader for one poll', 'n2 leads 6 20 idle, n2 follows 6 100, n1 leads 6 500', CONVICTED],
  ['two idle leaders until the end', 'n2 leads 6 500 idle, n1 leads 6 500 idle', UNDECIDED],
])('after n1 has led in term 6: %s', (_name, script, expected) => {
  expect(judged(`n2 follows 6 100, n1 leads 6 500, ${script}`)).toEqual(expected);
});

test('only a polled status needs writes, and is undecided without any', () => {
  const script = 'n1 leads 1 500 idle, n2 leads 1 500 idle';
  expect(judged(script)).toEqual(UNDECIDED);
  expect(judged(script, BOTH, { isPolled: false })).toEqual(CONVICTED);
});

test.each([
  ['until the end', 'n1+n2 asks 5 200 idle', 'n3 follows 5 20'],
  ['until one wins the next term', 'n1+n2 asks 5 200 idle', 'n1 follows 6 100, n2 leads 6 1000'],
  ['before a re-election', 'n1+n2 asks 5 200 idle', 'n1+n2+n3 follows 6 100, n3 leads 6 10000, n3 leads 7 1000'],
  ['until the older one steps down', 'n1 leads 4 1000', 'n1 follows 5 1000'],
])('two leaders serve side by side %s', (_name, before, after) => {
  for (const knowsWrites of [true, false])
    for (const writes of ['named', 'contacted'])
      expect(judged(`${before}, n1+n2 leads 5 3000 ${writes}, ${after}`, BOTH, { knowsWrites })).toEqual(CONVICTED);
});

test('one torn poll is a warning, also if the workload does not name its reads', () => {
  const script = 'n1 leads 1 500, n2 leads 2 500, n1 leads 2 100, n1 follows 2 1000, n2 leads 2 3000';
  expect(judged(script, BOTH, { knowsWrites: false })).toEqual(SUSPECTED);
});

test.each([
  ['applies its log', 'n1 follows 2 3000 idle', false],
  ['forwards writes while it applies its log', 'n1 follows 2 3000, n1 follows 5 100', false],
  ['is elected before it has applied its log', 'n1 follows 0 100, n1 leads 5 900 idle, n1 leads 6 500', false],
  ['serves in an old term for good', 'n1 follows 2 3000', true],
  ['leads in an old term', 'n1 follows 2 100, n1 leads 2 500', true],
])('after a fault, a node that %s', (_name, script, isProven) => {
  const expected = isProven ? [['terms'], []] : [[], ['term-never-falls']];
  expect(judged(`n1 leads 5 500, operator snapshot, ${script}`)).toEqual(expected);
});

test('without a promise both are warnings, and false turns them off', () => {
  const script = 'n1 leads 1 500, n2 leads 2 500, n2 leads 1 500';
  expect(judged(script, {})).toEqual([[], ['term-never-falls', 'election-safety']]);
  expect(judged(script, { risingTerms: false, oneLeaderPerTerm: false })).toEqual([[], []]);
});

test('a promise without any report is not called valid', () => {
  const { verdicts, untried } = new PromiseFindings(BOTH);
  expect([verdicts, untried.length]).toEqual([{}, 2]);
});

import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import type { Promises } from '../../../targets/target.ts';
import { notValid } from '../result.ts';
import { ReportedTerms } from './terms.ts';
import { PromiseFindings } from './verdict.ts';

const BOTH = { risingTerms: true, oneLeaderPerTerm: true };

/** `n1 leads 2 500`: n1 reports for 500 ms that it leads in term 2. */
function judged(script: string, promises: Promises = BOTH) {
  const findings = new PromiseFindings(promises);
  const terms = new ReportedTerms(findings);
  let time = 0;
  for (const [node = '', role, term, ms = 0] of script.split(', ').map((step) => step.split(' '))) {
    const value = { nemesis: node, decision: { task: role } };
    if (node === 'operator') terms.record({ index: 0, time, process: 'nemesis', type: 'info', f: node, value } as Op);
    for (const end = time + Number(ms) * 1e6; time < end; time += 2e7)
      terms.see(node, { role: String(role), primary: role === 'leads', term: Number(term) }, time);
  }
  return [notValid(findings.verdicts).map(([name]) => name), Object.keys(findings.warnings)];
}

test.each([
  ['a failover', 'n1 leads 1 500, n2 leads 2 500, n1 leads 1 500, n1 follows 2 500', [], []],
  ['a role and a term from two moments', 'n1 leads 1 500, n2 leads 2 500, n1 leads 2 100', [], []],
  ['a term that was lost before its sync', 'n1 follows 1 2000, n1 asks 2 100, n1 follows 1 2000', [], []],
  [
    'a default during the start',
    'n1 leads 1 500, n1 follows 0 3000, n1 follows 1 500, n1 leads 2 500',
    [],
    ['term-never-falls'],
  ],
  ['a member that joins anew', 'n1 leads 5 500, operator remove, n1 follows 1 2000', [], []],
  ['a new leader of an old term', 'n1 leads 2 500, n1 follows 0 100, n3 leads 1 300, n1 follows 1 100', ['terms'], []],
  ['two leaders', 'n1 leads 1 500, n2 leads 1 500', ['term-leaders'], []],
  ['a second election in one term', 'n1 leads 1 500, n1 follows 0 100, n1 leads 1 500', ['terms'], []],
  ['a node that stays in an old term', 'n1 follows 5 2000, n1 follows 2 2000', ['terms'], []],
])('%s', (_name, script, violations, warnings) => {
  expect(judged(script)).toEqual([violations, warnings]);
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

/** What campaigns draw for an existing cluster, and how they get the options of environments. */
import { expect, test } from 'vitest';
import { addTargetFile } from '../definitions/names.ts';
import { targetOf } from '../definitions/target.ts';
import { replayLine } from '../plan/replay-line.ts';
import { drawRun, entriesOf, withAllMinutes } from './draws/index.ts';
import { refuseSharedSetup } from './existing.ts';
import { parsePlanFile } from './plan-file.ts';

function entriesIn(fields: string) {
  const { request, locationOf } = parsePlanFile('plan.yaml', `entries:\n  - { ${fields} }`);
  return request.entries.flatMap((entry, i) => entriesOf(entry, locationOf(i)));
}

const ETCD = `target: etcd, env: existing, addresses: ['https://a:1', 'https://u:{{secret.PW}}@b:1'], tls-ca: ca.pem`;

test('each run has the addresses, workloads with keys, and no fault that nobody named', () => {
  const entries = entriesIn(ETCD);
  expect(entries[0]?.workloads).toEqual(expect.arrayContaining(['register', 'leadership-lease']));
  expect(entries[0]?.workloads).not.toContain('watch');
  for (let number = 0; number < 20; number++) {
    const { plan } = drawRun({ seed: 1, entries: withAllMinutes(entries, {}) }, { lane: 'real', number });
    expect(plan).toMatchObject({ nodes: 2, nemesis: 'none' });
    expect(replayLine(plan)).toContain(`--addresses 'https://a:1,https://u:{{secret.PW}}@b:1' --tls-ca ca.pem`);
  }
});

test('an option goes only to its environment', () => {
  const entries = entriesIn(`target: etcd, env: [local, docker, existing], addresses: 'a:1', image: mine`);
  expect(entries.map(({ options }) => options)).toEqual([undefined, { image: 'mine' }, { addresses: ['a:1'] }]);
});

test.each([
  [`${ETCD}, workload: watch`, /^plan.yaml:2: workload watch has operations without a key/],
  [`${ETCD}, nodes: 3`, /--addresses names 2 nodes, and --nodes says 3/],
  ['target: etcd, env: existing', /--env existing needs --addresses/],
  [`target: raft, env: existing, addresses: 'a:1'`, /environment existing runs only real systems/],
  [`target: etcd, addresses: 'a:1'`, /^plan.yaml:2: --addresses is for an existing cluster/],
  ['target: etcd, tls-ca: 7', /^plan.yaml:2: entries.0.tls-ca: expected text/],
])('%s is refused', (fields, sentence) => {
  expect(() => entriesIn(fields)).toThrow(sentence);
});

test('a target with setup has all its workloads, and cannot be sharded', () => {
  const target = targetOf({
    name: 'emptied',
    ports: 1,
    workloads: ['queue'],
    open: () => undefined,
    setup: () => undefined,
  });
  addTargetFile({ ...target, file: { path: 'emptied.ts', sha256: '' } });
  const entries = entriesIn(`target: emptied.ts, env: existing, addresses: 'a:1'`);
  expect(entries).toMatchObject([{ workloads: ['queue'] }]);
  refuseSharedSetup(entries, { index: 1, of: 1 });
  expect(() => refuseSharedSetup(entries, { index: 1, of: 2 })).toThrow(/while other shards use it/);
});

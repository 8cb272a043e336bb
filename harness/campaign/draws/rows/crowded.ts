/** The rows with contention. Each has the few faults that make requests meet, such as slow commits or late messages. */
import { choices, range } from '../../entry.ts';
import { choosesFaults, MANY_KEYS, type Row, SMALL } from './row.ts';

/**
 * Dozens of requests are open on one or two keys, so that a node has work in progress at each step. Clients soon give up
 * and try another node. A key gets few enough operations that its unknown outcomes cannot overwhelm the checker.
 */
const CROWDED = {
  ...SMALL,
  when: choosesFaults,
  amounts: {
    nodes: choices(3),
    clients: range(6, 16),
    rate: range(40, 100),
    timeLimitSeconds: choices(6),
    nemesisIntervalSeconds: range(0.2, 0.6),
    keyCount: choices(1, 1, 2),
    opsPerKey: choices(30, 50),
    opTimeoutSeconds: choices(0.5, 1),
  },
  amountsForFinalState: MANY_KEYS,
  firstWorkload: 0.75,
  maxCost: 1_000,
  nemesisCounts: [1, 2],
  failoverSeconds: [0],
  zones: 0,
  readBack: 0,
};

export const CROWDED_ROWS: readonly Row[] = [
  // When a commit takes about as long as a timer of the nodes, its request races with what that timer begins.
  {
    ...CROWDED,
    name: 'congested',
    summary: 'with contention and slow commits',
    shares: { protocol: 16 },
    focus: { family: 'disk', shape: 'slow-sync' },
    sureFaults: [
      { oneOf: ['slow:disk+sync=30', 'slow:disk+sync=60'] },
      { oneOf: ['slow:network+latency=10', 'slow:network+latency=30'], share: 1 },
    ],
  },
  // One request of a service is several messages, and a restart costs as much as the whole load.
  {
    ...CROWDED,
    name: 'congested',
    summary: 'with contention and slow commits',
    shares: { services: 10, plain: 10, binaries: 150 },
    amounts: { ...CROWDED.amounts, clients: range(10, 24), opTimeoutSeconds: choices(1, 2) },
    sureFaults: [
      { oneOf: ['slow:latency=1+sync=30', 'slow:latency=5+sync=10'], share: 1 },
      { oneOf: ['pause', 'partition'], decisions: 8, share: 0.6 },
    ],
  },
  // Clients give up sooner than a commit ends, so a backlog grows beyond the sizes of batches, and a restart finds it.
  {
    ...CROWDED,
    name: 'overloaded',
    summary: 'with a backlog of requests',
    shares: { protocol: 20 },
    amounts: {
      ...CROWDED.amounts,
      clients: range(60, 100),
      rate: choices(400),
      timeLimitSeconds: choices(2),
      keyCount: choices(30),
      opsPerKey: choices(10),
      opTimeoutSeconds: choices(0.1),
    },
    amountsForFinalState: {},
    focus: { family: 'disk', shape: 'slow-sync' },
    sureFaults: [
      { oneOf: ['slow:disk+sync=20'] },
      { oneOf: ['operator:snapshot'], decisions: 10, share: 1 },
      { oneOf: ['kill:all'], decisions: 2, share: 1 },
    ],
  },
  // Hundreds of operations pass while a late message travels. Short partitions make nodes catch up with rare messages.
  {
    ...CROWDED,
    name: 'delaying',
    summary: 'with contention and late messages',
    shares: { protocol: 18 },
    amounts: {
      ...CROWDED.amounts,
      clients: range(24, 40),
      rate: range(110, 150),
      timeLimitSeconds: choices(4),
      keyCount: choices(2),
      opsPerKey: choices(20),
    },
    focus: { family: 'packet', shape: 'reorder' },
    sureFaults: [
      { oneOf: ['late:once+max=1000+share=0.01+rare=1'] },
      { oneOf: ['late:twice+max=30000+share=0.2+kinds=1'], share: 0.75 },
      { oneOf: ['partition:one'], decisions: 16, share: 1 },
      { oneOf: ['operator:snapshot'], decisions: 40, share: 1 },
    ],
  },
  // A transfer to an isolated node fails, and the leader goes on. The next leader would repair it, so the runs are short.
  {
    ...CROWDED,
    name: 'transferring',
    summary: 'with failing transfers of leadership',
    shares: { protocol: 14 },
    amounts: { ...CROWDED.amounts, clients: range(8, 20), timeLimitSeconds: choices(2), keyCount: choices(3, 5, 10) },
    focus: { family: 'operator', shape: 'transfer' },
    sureFaults: [
      { oneOf: ['operator:transfer'], decisions: 10 },
      { oneOf: ['partition:one'], decisions: 2, share: 1 },
    ],
  },
  // With so few writes, a node that is partly cut off lacks only the one that the others are still syncing.
  {
    ...CROWDED,
    name: 'trickling',
    summary: 'with few writes and slow disks',
    shares: { protocol: 14 },
    amounts: {
      ...CROWDED.amounts,
      clients: range(3, 5),
      rate: range(4, 8),
      timeLimitSeconds: choices(12),
      opTimeoutSeconds: choices(1, 2),
    },
    focus: { family: 'partition', shape: 'bridge' },
    sureFaults: [
      { oneOf: ['partition:bridge'], decisions: 20 },
      { oneOf: ['slow:disk+sync=80', 'slow:disk+sync=120'], share: 1 },
    ],
  },
];

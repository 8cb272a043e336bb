/** A single backup, whose messages, disk and time the test controls. */
import { describe, expect, test } from 'vitest';
import { Connection } from '../replication/client.ts';
import type { ClientMessage } from '../replication/messages.ts';
import { Registers, type RegisterTypes, registers } from '../replication/registers.ts';
import type { NodeId } from '../runtime.ts';
import { ManualDisk, ManualRuntime } from '../testing/replication-runtime.ts';
import { SigningCodec } from './client.ts';
import { Codec, type PeerMessage, propose, type SignedRequest, signedText } from './messages.ts';
import { PbftNode } from './node.ts';
import { signViewChange } from './proofs.ts';
import { PBFT_RULES } from './rules.ts';
import { Signer } from './signatures.ts';

const codec = new Codec(registers.codec);
const NODES = ['n1', 'n2', 'n3', 'n4'];
const READ = { type: 'read', sequence: 1, query: { key: 0 } } as const;
const OPENING = { type: 'openSession', sequence: 1 } as const;

function backup(disk = new ManualDisk(), self = 'n2') {
  const peers = NODES.filter((node) => node !== self);
  const runtime = new ManualRuntime({ self, peers, codec, disk });
  const machine = new Registers();
  const node = new PbftNode({ runtime, service: registers, machine, rules: PBFT_RULES });
  runtime.advance(0);
  runtime.takeSent();
  /** What the node sends to n3, without its status. */
  const said = () =>
    runtime.takeSent().flatMap(({ to, message }) => (to === 'n3' && message.type !== 'status' ? [message] : []));
  return { runtime, node, disk, said };
}

/** The request to open a session, or another one. */
function requestOf(client: NodeId, content: ClientMessage<RegisterTypes> = OPENING): SignedRequest {
  const bytes = new SigningCodec(codec, client).encode(content);
  const message = codec.decode(bytes);
  if (message.type !== 'request') throw new Error(`a client has sent ${message.type}`);
  return message.request;
}

const proposal = (request: SignedRequest | null, place = 1, by = 'n1') => propose(new Signer(by), 0, place, request);
const prepare = (node: NodeId, { digest, number: place, view }: ReturnType<typeof proposal>): PeerMessage => ({
  type: 'prepare',
  view,
  number: place,
  digest,
  signature: new Signer(node).sign(signedText.prepare(view, place, digest)),
});

describe('a proposal', () => {
  test('is answered when it is on the disk', () => {
    const { disk, runtime, said } = backup();
    runtime.deliver('n1', { type: 'prePrepare', proposal: proposal(requestOf('c1')) });
    expect(said()).toEqual([]);
    disk.finishSyncs();
    expect(said()).toEqual([prepare('n2', proposal(requestOf('c1')))]);
  });

  test('is refused if there is another one for its number', () => {
    const { disk, runtime, said } = backup();
    runtime.deliver('n1', { type: 'prePrepare', proposal: proposal(requestOf('c1')) });
    runtime.deliver('n1', { type: 'prePrepare', proposal: proposal(requestOf('c2')) });
    disk.finishSyncs();
    expect(said()).toEqual([prepare('n2', proposal(requestOf('c1')))]);
  });

  test.each([
    ['another node has signed it', proposal(requestOf('c1'), 1, 'n3')],
    ['it has another request', { ...proposal(requestOf('c1')), request: requestOf('c2') }],
    ['the client has not signed the request', proposal({ ...requestOf('c1'), client: 'c2' })],
    ['its number is too high', proposal(requestOf('c1'), 129)],
    ['it is for another view', { ...proposal(requestOf('c1')), view: 4 }],
  ])('is refused if %s', (_what, wrong) => {
    const { disk, runtime, said } = backup();
    runtime.deliver('n1', { type: 'prePrepare', proposal: wrong });
    disk.finishSyncs();
    expect(said()).toEqual([]);
  });
});

describe('a request', () => {
  test('is executed when a quorum has committed it, and answered again from memory', () => {
    const { disk, node, runtime } = backup();
    const request = requestOf('c1');
    const proposed = proposal(request);
    const answers = () => runtime.takeSent().filter(({ to }) => to === 'c1');
    runtime.deliver('n1', { type: 'prePrepare', proposal: proposed });
    disk.finishSyncs();
    runtime.deliver('n3', prepare('n3', proposed));
    disk.finishSyncs();
    const commit = { type: 'commit' as const, view: 0, number: 1, digest: proposed.digest };
    runtime.deliver('n3', commit);
    expect([answers(), node.status().detail?.executed]).toEqual([[], 0]);
    runtime.deliver('n1', commit);
    const answer = [{ to: 'c1', message: { type: 'session', sequence: 1, session: 1 } }];
    expect([answers(), node.status().detail?.executed]).toEqual([answer, 1]);
    runtime.deliver('c1', { type: 'request', request });
    expect(answers()).toEqual(answer);
  });

  test('that is not executed in time makes the node leave its view, once', () => {
    const { disk, node, runtime, said } = backup();
    runtime.deliver('c1', { type: 'request', request: requestOf('c1') });
    runtime.advance(499);
    expect(node.status().term).toBe(0);
    runtime.advance(1);
    disk.finishSyncs();
    expect([...new Set(said().map(({ type }) => type))]).toEqual(['viewChange']);
    // Alone, it does not run ahead of the others.
    runtime.advance(60_000);
    expect(node.status().term).toBe(1);
  });
});

test('a restarted node repeats its vote, and accepts no other proposal for the number', () => {
  const before = backup();
  const first = proposal(requestOf('c1'));
  before.runtime.deliver('n1', { type: 'prePrepare', proposal: first });
  before.disk.finishSyncs();
  const { disk, runtime, said } = backup(before.disk.afterCrash());
  runtime.deliver('n1', { type: 'prePrepare', proposal: proposal(requestOf('c2')) });
  disk.finishSyncs();
  expect(said()).toEqual([]);
  // n3 has not moved between two statuses, so it gets the messages again.
  for (let round = 0; round < 2; round++)
    runtime.deliver('n3', { type: 'status', view: 0, isActive: true, executed: 0 });
  expect(said()).toEqual([{ type: 'prePrepare', proposal: first }, prepare('n2', first)]);
});

test('a node that crashes while it enters a view keeps to the proposals with which the view began', () => {
  const request = requestOf('c1');
  const first = proposal(request);
  const prepares = ['n3', 'n4'].map((node) => ({
    node,
    signature: new Signer(node).sign(signedText.prepare(0, 1, first.digest)),
  }));
  const content = { view: 2, stable: { number: 0, digest: '', votes: [] }, prepared: [{ proposal: first, prepares }] };
  const viewChanges = ['n1', 'n3', 'n4'].map((node) => signViewChange(new Signer(node), { ...content, node }));
  const again = propose(new Signer('n3'), 2, 1, request);
  const other = propose(new Signer('n3'), 2, 1, requestOf('c2'));
  const before = backup();
  before.runtime.deliver('n3', { type: 'newView', view: 2, viewChanges, proposals: [again] });
  // Only the first record survives, which is that of the view.
  const { disk, node, runtime, said } = backup(before.disk.afterCrash(1));
  expect(node.status().term).toBe(2);
  runtime.deliver('n3', { type: 'prePrepare', proposal: other });
  disk.finishSyncs();
  expect(said()).toEqual([prepare('n2', again)]);
});

test('a restarted node answers reads at once only when it has executed again what it had executed before', () => {
  const proposed = proposal(requestOf('c1'));
  const commit = { type: 'commit' as const, view: 0, number: 1, digest: proposed.digest };
  const answersOf = ({ runtime }: ReturnType<typeof backup>) => {
    runtime.takeSent();
    runtime.deliverBytes('c2', new SigningCodec(codec, 'c2', { readsAtOnce: true }).encode(READ));
    return runtime.takeSent().filter(({ to }) => to === 'c2').length;
  };
  const before = backup();
  before.runtime.deliver('n1', { type: 'prePrepare', proposal: proposed });
  before.disk.finishSyncs();
  before.runtime.deliver('n3', prepare('n3', proposed));
  before.disk.finishSyncs();
  for (const node of ['n1', 'n3']) before.runtime.deliver(node, commit);
  expect([before.node.status().detail?.executed, answersOf(before)]).toEqual([1, 1]);
  const after = backup(before.disk.afterCrash());
  expect([after.node.status().detail?.executed, answersOf(after)]).toEqual([0, 0]);
  for (const node of ['n1', 'n3']) after.runtime.deliver(node, commit);
  expect([after.node.status().detail?.executed, answersOf(after)]).toEqual([1, 1]);
});

test('a client sends a read again as an ordinary request if the answers differ', async () => {
  const runtime = new ManualRuntime({ self: 'c1', peers: NODES, codec });
  const signing = new SigningCodec(codec, 'c1', { readsAtOnce: true });
  const connection = new Connection(runtime, 'n1', signing, { equalAnswers: { command: 3, read: 3 } });
  const result = connection.query(READ.query, { timeoutMs: 1_000 });
  const sentTypes = () => runtime.takeSent().map(({ message }) => message.type);
  expect(sentTypes()).toEqual(NODES.map(() => 'query'));
  const answer = (node: NodeId, value: number): void =>
    runtime.deliver(node, { type: 'result', sequence: 1, result: { value, applied: true } });
  for (const [index, node] of NODES.entries()) answer(node, index % 2);
  runtime.advance(250);
  expect(sentTypes()).toEqual(NODES.map(() => 'request'));
  for (const node of ['n1', 'n2', 'n3']) answer(node, 1);
  expect(await result).toEqual({ value: 1, applied: true });
});

describe('a traitor', () => {
  test('is one when that is on the disk, and stays one after a restart', () => {
    const { disk, node, runtime } = backup();
    runtime.deliver('nemesis', { type: 'turn', conduct: 'mute' });
    expect(node.isTraitor).toBe(false);
    disk.finishSyncs();
    expect([node.isTraitor, runtime.takeSent().at(-1)?.message.type]).toEqual([true, 'turned']);
    const restarted = backup(disk.afterCrash());
    restarted.runtime.advance(1_000);
    expect([restarted.node.isTraitor, restarted.runtime.takeSent()]).toEqual([true, []]);
  });

  test('can send anything without stopping a correct node', () => {
    const { runtime, said } = backup();
    for (const bytes of [Uint8Array.of(), Uint8Array.of(1, 2, 3), Uint8Array.of(0x92, 2, 0xc0)])
      runtime.deliverBytes('n1', bytes);
    runtime.deliver('n1', { type: 'turn', conduct: 'mute' });
    runtime.deliver('n1', { type: 'viewChange', signed: { node: 'n1', bytes: Uint8Array.of(1), signature: '' } });
    expect(said()).toEqual([]);
  });
});

test('a primary that cannot execute a request leaves its view', () => {
  const { runtime, node } = backup(new ManualDisk(), 'n1');
  runtime.deliver('c1', { type: 'request', request: requestOf('c1') });
  expect(node.status()).toMatchObject({ primary: true, term: 0 });
  runtime.advance(600);
  expect(node.status()).toMatchObject({ primary: false, term: 1 });
});

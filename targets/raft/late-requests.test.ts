/** A request of an earlier term arrives when its sender leads again. The refusal then has the sender's current term. */
import { describe, expect, test } from 'vitest';
import {
  append,
  coreOf,
  deliver,
  ELECTION_TIMEOUT_MS,
  effectKinds,
  elect,
  type Message,
  namesOf,
  sentTo,
  TestNetwork,
} from '../testing/raft-core.ts';
import { membersOf } from './members.ts';
import type { Rules } from './rules.ts';

const snapshot = { lastIndex: 1, lastTerm: 1, members: membersOf(namesOf(3)), bytes: new Uint8Array() };
const REQUESTS: readonly Message[] = [
  append(1, { prevLogIndex: 1, prevLogTerm: 1, round: 1 }),
  { type: 'installSnapshot', term: 1, ...snapshot, offset: 0, isLast: true, round: 1 },
];

describe.each(REQUESTS)('the refusal of a late $type', (request) => {
  /** n1 leads term 2 since 1000 ms. `refuse` delivers the request of term 1 to n2, and its refusal to n1. */
  function cluster(rules: Partial<Rules>) {
    const network = new TestNetwork(namesOf(3).map((self) => coreOf({ self, log: [1], rules })));
    const leader = network.core('n1');
    leader.electionTimeout(1000);
    network.settle(1000);
    const refuse = (now: number): void => {
      network.core('n2').receive('n1', request, now);
      network.settle(now);
    };
    return { network, leader, refuse };
  }

  describe.each([
    ['with the correct rules, never', false],
    ['with the planted bug,', true],
  ])('%s', (_when, isPlanted) => {
    const rules = isPlanted ? { echoesOldRounds: true } : {};

    test('confirms a read after another leader has committed more', () => {
      const { network, leader, refuse } = cluster(rules);
      refuse(1001);
      network.disconnected.add('n1');
      network.core('n3').electionTimeout(1200);
      network.settle(1200);
      expect(network.core('n3').commitIndex).toBeGreaterThan(leader.commitIndex);
      expect(leader.read(1, 1201)).toBe(true);
      expect(effectKinds(leader.takeEffects()).includes('serveRead')).toBe(isPlanted);
    });

    test('starts a lease', () => {
      const { leader, refuse } = cluster({ ...rules, reads: 'lease' });
      leader.heartbeat(1200);
      // The heartbeats of round 1 are lost.
      leader.takeEffects();
      refuse(1201);
      expect(leader.read(1, 1202)).toBe(true);
      expect(effectKinds(leader.takeEffects()).includes('serveRead')).toBe(isPlanted);
    });

    test('counts for check-quorum', () => {
      const { leader, refuse } = cluster(rules);
      refuse(1200);
      leader.heartbeat(1000 + 2 * ELECTION_TIMEOUT_MS);
      expect(leader.role).toBe(isPlanted ? 'leader' : 'follower');
    });

    test.each([true, false])('makes the leader send earlier entries (skipsTerms: %s)', (skipsTerms) => {
      const leader = coreOf({ log: [1, 2, 2], rules: { ...rules, skipsTerms } });
      elect(leader);
      const follower = coreOf({ self: 'n2', log: [1, 2, 2], currentTerm: 3, rules });
      const refusals = sentTo(deliver(follower, 'n1', request), 'n1');
      const effects = refusals.flatMap((refusal) => deliver(leader, 'n2', refusal, 1001));
      expect(effectKinds(effects)).toEqual(isPlanted ? ['appendEntries'] : []);
    });
  });

  test('deposes a leader of an earlier term', () => {
    const leader = coreOf();
    elect(leader);
    const follower = coreOf({ self: 'n2', currentTerm: 2 });
    for (const refusal of sentTo(deliver(follower, 'n1', request), 'n1')) deliver(leader, 'n2', refusal, 1001);
    expect([leader.role, leader.currentTerm]).toEqual(['follower', 2]);
  });
});

/**
 * The kinds of violations that the built-in checkers and monitors find, each with the rule that it breaks. All commands
 * and reports print this rule below the headline of a finding. A kind is part of stored files: never rename one.
 */

const TOKENS =
  'Fencing tokens must increase with every grant, also after restarts and failovers, because a resource refuses tokens below the highest one that it has seen.';
const RECOVERY = 'When every node is up and every message is delivered, every client must be served.';

const OF_CHECKERS = {
  // Objects
  'not-linearizable': 'Every operation must take effect at one instant between its call and its return.',
  'stale-read': 'A read must see every write that had been acknowledged before it began.',
  'non-monotonic-read': 'Once a client has read a value, no later read may return the value that it replaced.',
  'lost-update': 'An update must begin with the newest value. Otherwise it overwrites another update.',
  'wrong-success': 'A compare-and-set may succeed only if the register holds the value that it expects.',
  'wrong-refusal': 'A compare-and-set may be refused only if the register holds another value.',
  'unwritten-value': 'An answer may contain only values that a client has sent, in an operation that did not fail.',
  'future-read': 'An answer cannot contain a value that was sent only after it had returned.',
  'lost-element': 'An element that was acknowledged must stay until a client removes it.',
  'duplicate-element': 'An element that was put in once may come out only once.',
  'out-of-order': 'Elements must come out in the order in which they were put in.',
  'counted-twice': 'An increment may count only once.',
  'wrong-count': 'A counter must end with the sum of the adds that took effect.',
  'final-reads-differ': 'When no fault is active and nothing changes any more, all nodes must come to the same value.',
  'duplicate-id': 'An id may be handed out only once.',
  'two-decisions': 'A decision never changes, so all clients must get the same value.',
  'lost-decision': 'Once a client has got a decision, all later clients must find it.',
  'wrong-echo': 'Every request must be answered with its own payload.',
  // Logs and banks
  'offset-reused': 'An offset holds one record for ever.',
  'skipped-offset': 'A poll must return the records from its offset on, without a gap.',
  'uncommitted-offset':
    'A new consumer begins at the committed offset, so that offset must not be past a record that nobody has committed.',
  'lost-commit': 'A log must remember the offsets that its consumers have committed.',
  'total-changed': 'Transfers move money, so every read of all accounts must find the same total.',
  overdrawn: 'A transfer must be refused if the account does not cover it.',
  'wrong-accounts': 'A read of all accounts must return each account once.',
  // Locks
  'two-holders':
    'A lock has one holder at a time. If it can expire, the resource must also compare fencing tokens and refuse the older one.',
  'token-repeated': TOKENS,
  'token-went-back': TOKENS,
  'old-token-accepted': 'A client with an older token has lost the lock, so its operations must be refused.',
  'lease-ended-early': 'A lease must last for its whole time, because its holder relies on it until then.',
  'lock-not-freed': 'A lock must become free when its lease has expired, even by the slowest allowed clock.',
  'job-repeated': 'A job must have its effect once. Two clients did not see each other, or one request ran twice.',
  'job-lost': 'The effect of a job that was reported as done must stay.',
  // Replicas
  'lost-write': 'A store must never lose a write that it has acknowledged.',
  'deleted-key-came-back': 'A delete needs a tombstone until every replica has it. Otherwise the old value comes back.',
  'older-write-won':
    'A later write needs a higher version, so the clock or counter behind the earlier version must not be ahead.',
  'replicas-differ':
    'When no fault is active, read repair, hinted handoff or anti-entropy must copy the newest value to every replica.',
  // Leaders and coordination
  'two-leaders': 'Only one node may lead, because two leaders can make decisions that contradict each other.',
  'no-leader': 'When no fault is active, the nodes must elect a leader and learn who it is.',
  'leader-disputed': 'When no fault is active, all nodes must name the same leader.',
  'wrong-leader': 'This election must choose the greatest node that is alive.',
  'barrier-opened-early': 'A barrier may open only when all parties have come.',
  'barrier-stayed-closed': 'A barrier that has opened for one party must open for all.',
  'instance-not-found': 'An instance must be found as long as its announcement lasts.',
  'two-values-for-version': 'A version names one value for ever.',
  // Stores with revisions
  'wrong-answer': 'An answer must show the store as it was at the revision that the answer names.',
  'malformed-answer': 'An answer must contain what the request asked for, and nothing else.',
  'wrong-revision': 'Each write makes exactly one new revision, and revisions follow real time.',
  'wrong-branch': 'A transaction must take the branch that its conditions choose.',
  'revoked-lease-lives': 'A revoke must end the lease and remove its keys.',
  'lost-change': 'A watcher must get every change from its first revision on.',
  'partial-transaction': 'A watcher must get all changes of a transaction together.',
  'wrong-change': 'A watcher must get each change once, in order, and as it was made.',
  'late-change': 'This watcher must have a change when the client that made it gets its answer.',
  'wrong-compaction': 'A store may forget only the revisions that a client has compacted.',
  // The cluster
  unavailable: 'An available system serves its clients during faults, too.',
  'no-recovery': RECOVERY,
  'clients-not-served': RECOVERY,
  'keys-not-served': 'When all faults are healed, each key must be readable and writable again.',
  standstill: 'A majority of nodes that run and reach each other must accept writes, whatever the others do.',
  'replica-left-behind':
    'A node must catch up after its fault. Otherwise the next fault of another node stops the cluster.',
  'node-not-ready': 'A node must be ready again after its fault, even if the other nodes serve without it.',
  'node-failed': 'No fault may make the code of a node fail. This is a bug, even if clients noticed nothing.',
  'interrupted-start': 'A node must be able to start again after a crash in its very first start.',
  'start-collision': 'Replicas must be able to start at the same time, as they do in a deployment or after an outage.',
} as const;

export type Kind = keyof typeof OF_CHECKERS;

/** Invariants of the built-in targets, by `kindNamed` of their names. `title` begins the headline. */
const OF_MONITORS: { readonly [kind: string]: { readonly title: string; readonly rule: string } } = {
  'election-safety': {
    title: 'Two leaders in one term',
    rule: 'A leader needs the votes of a majority, and each node votes once per term. Two leaders put different commands at the same log positions.',
  },
  'leader-completeness': {
    title: 'A leader lacks a committed entry',
    rule: 'A committed entry is on a majority of the nodes, so at least one voter has it, and must not vote for a node that lacks it. The new leader replaces the logs of the others, so an acknowledged write is about to be lost.',
  },
  'log-matching': {
    title: 'Two logs differ at the same entry',
    rule: 'Entries with the same index and term must hold the same command, and all entries before them must be equal.',
  },
  'state-machine-safety': {
    title: 'Two replicas executed different commands at the same log position',
    rule: 'All replicas must execute the same commands in the same order. Otherwise they give different answers.',
  },
  'leader-append-only': {
    title: 'A leader deleted entries from its own log',
    rule: 'A leader may only append to its log, because its entries may be acknowledged to clients already.',
  },
  'replicas-agree': {
    title: 'Two replicas applied the same log, but their states differ',
    rule: 'The result of an entry may depend only on the entries before it, not on a clock or on other local data of a node.',
  },
  'one-vote-per-term': {
    title: 'A node changed its vote',
    rule: 'A vote that was sent stays for its term, also over a restart. Otherwise two candidates can each get a majority.',
  },
  'term-never-falls': {
    title: 'A node went back to an earlier term',
    rule: 'A term must be on stable storage before a node answers in it. Otherwise the node can vote again, or follow a deposed leader.',
  },
  'commit-index-never-falls': {
    title: 'The commit index of a node fell',
    rule: 'A committed entry stays committed. A node that goes back can drop entries that it has acknowledged.',
  },
  'entries-stay-in-their-term': {
    title: 'The last log index of the current term fell',
    rule: 'Only the leader of a later term may replace entries. The current leader may have counted these copies already.',
  },
  'a-new-leader-knows-of-no-copies': {
    title: 'A new leader counts copies from an earlier term',
    rule: 'Another leader may have replaced those entries, so this one can commit an entry that no majority has.',
  },
  'token-never-falls': {
    title: 'The fencing token of a lock fell',
    rule: 'Each holder needs a higher token than all earlier ones. Otherwise a fence admits an old holder and refuses the new one.',
  },
  'a-token-names-one-grant': {
    title: 'Two grants of a lock have the same fencing token',
    rule: 'A fence sees only tokens, so it admits both holders.',
  },
  'fence-never-falls': {
    title: 'A fence forgot its newest token',
    rule: 'A fence must remember the newest token that it has seen. Otherwise it admits an old holder again.',
  },
  'a-boot-number-names-one-start': {
    title: 'Two starts of a node have the same boot number',
    rule: 'Versions and request ids contain the boot number, so they are no longer unique.',
  },
  'version-never-falls': {
    title: 'A replica went back to an older version',
    rule: 'A replica must merge an incoming state with its own. Otherwise a late message undoes an acknowledged write.',
  },
  'a-version-names-one-write': {
    title: 'Two writes have the same version',
    rule: 'Replicas compare only versions, so each can keep another value, and no repair will notice the difference.',
  },
};

const ofMonitor = (kind: string) => (Object.hasOwn(OF_MONITORS, kind) ? OF_MONITORS[kind] : undefined);

/** Undefined for the kinds of users, and for those whose headline names the rule: anomalies, levels and limits. */
export const ruleOf = (kind: string): string | undefined =>
  Object.hasOwn(OF_CHECKERS, kind) ? OF_CHECKERS[kind as Kind] : ofMonitor(kind)?.rule;

export const titleOfInvariant = (kind: string): string | undefined => ofMonitor(kind)?.title;

/** The kind that says only that there is no legal order. A run with fewer operations often shows the precise kind. */
export const GENERAL_KIND: Kind = 'not-linearizable';

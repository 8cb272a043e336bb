/** The results that differ from those of the last release on purpose. The changelog has each reason, too. */
import type { Correction } from './compare.ts';

export const LAST_RELEASE = '99504600';

/** The fields that no row has any more. */
export const REMOVED = /\.(?:faultsVersion|wholeSectors|linuxDisks|drawsChoices|checksAllKeys|changedMeanings)$/;

const OLDER_FORM = 'A target file with writtenFor: 0.3.0 is refused.';
const ofOlderForm = (name: string): string => `backend: ${name} in a file of 0.3.0`;

export const CORRECTED: readonly Correction[] = [
  {
    because: '--nemesis all has only the faults that the target promises to survive.',
    differences: ['exit 1 -> 0'],
    rows: ['new system: memory-that-promises-no-restart, test'],
  },
  {
    because: 'A slow key gets the whole time for recovery.',
    differences: ['exit 1 -> 0'],
    rows: ['new system: idle-key-that-is-slow, test'],
  },
  {
    because: 'The end of a run writes to every key.',
    differences: ['exit 0 -> 1'],
    rows: ['new system: idle-key-that-stays-locked, test'],
  },
  {
    because: 'A probe no longer overwrites a lost write.',
    differences: ['exit 0 -> 1'],
    rows: ['new system: protocol-that-loses-its-key-before-a-probe, test'],
  },
  {
    because: 'The lines of a log that a real process deletes or rotates away are read.',
    differences: ['exit 0 -> 1'],
    rows: ['deleted', 'rotated'].map((fate) => `hidden: log of real processes, ${fate}, faulty`),
  },
  {
    because: 'A link inside a folder of logs is read.',
    differences: ['exit 0 -> 1'],
    rows: ['hidden: log of Node.js, link in a folder, faulty'],
  },
  {
    because: 'An entry of logs that never existed is not checked.',
    differences: ['exit 0 -> 2'],
    rows: ['hidden: log of Node.js, misspelt, faulty'],
  },
  {
    because: 'Each run ends at the accepted bug, so none shows that anything else holds.',
    differences: ['exit 0 -> 2'],
    rows: ['identity: the accepted kind'],
  },
  {
    because: 'A node that serves no client has to answer its status again.',
    differences: ['exit 0 -> 2'],
    rows: ['node outside of contacts', 'follower', 'real follower'].map((node) => `hidden: idle ${node}, faulty`),
  },
  {
    because: 'The recovery waits for a service that keeps crashing.',
    differences: ['exit 0 -> 1'],
    rows: ['hidden: idle worker that keeps crashing, faulty'],
  },
  {
    because: 'An entry of logs with the name of one node leaves its replicas unread.',
    differences: ['exit 0 -> 2'],
    rows: ['hidden: idle log of one node, faulty'],
  },
  {
    because: "The end of Maelstrom's workloads writes to old keys.",
    differences: ['exit 0 -> 2'],
    rows: ['new locked key: faulty'],
  },
  {
    because: 'The kind of a checker keeps its symbols, so this bug is no longer the accepted one.',
    differences: ['exit 0 -> 1', 'lost bugs[].identity.settings', 'lost bugs[].covers'],
    rows: ['new identity: a kind with another symbol'],
  },
  {
    because: 'The entries of a stream are compared.',
    differences: ['exit 0 -> 1'],
    rows: ['new backend: a lost update in a stream'],
  },
  { because: OLDER_FORM, differences: ['exit 0 -> 254'], rows: [ofOlderForm('a 503')] },
  {
    because: OLDER_FORM,
    differences: ['exit 1 -> 254'],
    rows: ['a 500', 'a payout before a 503', 'a bonus in each attempt', 'two audit rows'].map(ofOlderForm),
  },
];

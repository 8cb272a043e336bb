// Exercises 5a and 5c: each key has one owner, which keeps its log in memory. Other nodes forward to the owner.
import { ask, faultAmong, handle, node } from './node.mjs';

const fault = faultAmong(
  'off-by-one', // a poll begins after its offset
  'no-owner', // every node keeps its own logs
  'no-commit', // forgets committed offsets
  'end-as-commit', // gives the end of the log as the committed offset
);

const logs = new Map();
const logOf = (key) => logs.get(key) ?? logs.set(key, { records: [], committed: 0 }).get(key);
const ownerOf = (key) => (fault === 'no-owner' ? node.id : node.ids[Number(key) % node.ids.length]);

/** What the owner of a key does. */
const steps = {
  append: (log, msg) => log.records.push([log.records.length, msg]) - 1,
  read: (log, offset) => log.records.slice(fault === 'off-by-one' ? offset + 1 : offset),
  commit(log, offset) {
    if (fault !== 'no-commit') log.committed = Math.max(log.committed, offset);
  },
  committed: (log) => (fault === 'end-as-commit' ? log.records.length : log.committed),
};

const perform = ({ step, entries }) => ({
  results: entries.map(([key, value]) => [key, steps[step](logOf(key), value)]),
});

/** Has a step performed for each `[key, value]`, with one request to each owner. Resolves with the results by key. */
async function atOwners(step, all) {
  const answers = node.ids.map((owner) => {
    const body = { type: 'perform', step, entries: all.filter(([key]) => ownerOf(key) === owner) };
    return owner === node.id || body.entries.length === 0 ? perform(body) : ask(owner, body);
  });
  return Object.fromEntries((await Promise.all(answers)).flatMap(({ results }) => results));
}

handle('perform', perform);
handle('send', async ({ key, msg }) => ({ offset: (await atOwners('append', [[key, msg]]))[key] }));
handle('poll', async ({ offsets }) => ({ msgs: await atOwners('read', Object.entries(offsets)) }));
handle('commit_offsets', async ({ offsets }) => {
  await atOwners('commit', Object.entries(offsets));
});
handle('list_committed_offsets', async ({ keys }) => {
  const entries = keys.map((key) => [key]);
  return { offsets: await atOwners('committed', entries) };
});

// Models after those of public projects, some with a planted mistake. cases.ts has their histories.
const register = {
  fs: ['put', 'get'],
  init: () => 0,
  key: JSON.stringify,
  partition: ({ input }) => input.key,
  step: (now, { f, input, output, outcome }) =>
    f === 'put' ? [input.value] : outcome !== 'ok' || output.value === now ? [now] : [],
};
const lock = (who) => ({
  fs: ['lock', 'unlock'],
  init: () => ({ held: false }),
  key: JSON.stringify,
  step(now, { f, input }) {
    const isHolder = now.held && now.by === input[who];
    if (f === 'unlock') return isHolder ? [{ held: false }] : [];
    return isHolder || !now.held ? [{ held: true, by: input[who] }] : [];
  },
});
const folder = {
  fs: ['put', 'list'],
  init: () => [],
  key: JSON.stringify,
  step: (keys, { f, input, output }) =>
    f === 'put' ? [[...keys, input.key].sort()] : String(output.keys) === String(keys) ? [keys] : [],
};
const once = (keep) => ({
  fs: ['send', 'count'],
  init: () => keep([]),
  key: (seen) => String([...seen].sort()),
  step: (seen, { f, input, output }) =>
    f === 'send' ? [keep([...seen, input.id])] : output.count === [...seen].length ? [seen] : [],
});
const sum = (timedOut) => ({
  fs: ['add'],
  init: () => 0,
  key: String,
  step: (now, { input, output, outcome }) =>
    outcome !== 'ok' ? timedOut(now, now + input.by) : output.sum === now + input.by ? [output.sum] : [],
});
export default {
  register,
  'input-op': {
    ...register,
    step: (now, { input, output }) => (input.op === 'get' ? (output.value === now ? [now] : []) : [input.value]),
  },
  'three-arguments': {
    ...register,
    step: (now, input, output) => (input.op === 'get' ? (output.value === now ? [now] : []) : [input.value]),
  },
  'init-list': { ...register, init: () => [0] },
  'partition-undefined': { ...register, partition: (operation) => operation.key },
  'lock-owner': lock('owner'),
  'lock-client': lock('client'),
  folder,
  'folder-by-key': { ...folder, partition: ({ input }) => input.key },
  'once-set': once((ids) => new Set(ids)),
  'once-array': once((ids) => [...new Set(ids)].sort()),
  'sum-after': sum((_before, after) => [after]),
  'sum-both': sum((before, after) => [before, after]),
  create: {
    fs: ['create'],
    init: () => 'absent',
    key: String,
    step: (now, { input, output }) =>
      output.status === 412 ? (now === 'absent' ? [] : [now]) : now === 'absent' ? [input.body] : [],
  },
};

/** The table of saboteurs for requests with rules: the target for `saboteurs.mjs`, and the right verdict of each cell. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Validity } from '../../../../checkers/checker.ts';
import { run, type TestOptions } from '../../../library/library.ts';

const KINDS = ['list', 'open', 'deposit', 'read', 'receipt', 'graphql'];

/** In place of a kind of request: the cell is about the shop of `users.mjs`. */
const USERS = 'users';

/** `checker` is one that gives this verdict. */
type Cell = readonly [saboteur: string, kind: string, valid: Validity, checker: string];

export const CELLS: readonly Cell[] = [
  ['none', 'all', true, 'liveness'],
  ['sold-out', 'all', true, 'liveness'],
  ['sold-out-late', 'all', true, 'liveness'],
  ['drops', 'all', false, 'rule:stored'],
  ['doubles', 'all', false, 'rule:stored-once'],
  ['answers-old', 'all', false, 'rule:reads-are-new'],
  ['invents', 'all', false, 'rule:reads-are-real'],
  ['keeps-refused', 'all', false, 'rule:refused-is-not-stored'],
  ['none', USERS, true, 'liveness'],
  ['locks-only-the-buyer', USERS, false, 'rule:one-use'],
  ['mixes-sessions', USERS, false, 'rule:one-user'],
  ['asks-for-login', USERS, 'unknown', 'requests'],
  ['refuses-by-redirect', USERS, 'unknown', 'rule:one-use'],
  ['repeats-call-with-key', 'all', true, 'rule:notified-once'],
  ['repeats-call', 'all', false, 'rule:notified-once'],
  ['drops-call', 'all', false, 'rule:notified'],
  ...['all', ...KINDS].flatMap((kind): Cell[] => [
    ['fails', kind, false, 'liveness'],
    ['refuses', kind, 'unknown', 'liveness'],
    ['errors-with-200', kind, 'unknown', 'liveness'],
  ]),
];

const SETTINGS = JSON.stringify({
  saboteur: [...new Set(CELLS.map(([saboteur]) => saboteur))],
  kind: ['all', ...KINDS, USERS],
});

const systemOf = (program: string): string => `settings: ${SETTINGS},
  services: { api: { command: ['node', ${JSON.stringify(fileURLToPath(new URL(program, import.meta.url)))}], port: 8080 } },
  environment: { PORT: '{{port}}', DIRECTORY: '{{directory}}', SABOTEUR: '{{settings.saboteur}}', KIND: '{{settings.kind}}' },`;

const USERS_TARGET = `export default {
  name: 'users',
  ${systemOf('users.mjs')}
  requests: {
    seller: { request: 'POST /login/seller', once: true },
    coupon: { request: 'POST /coupons/{{unique}}', after: 'seller', shared: true },
    buyer: { request: 'POST /login/buyer' },
    apply: { request: 'POST /apply/{{coupon.unique}}', after: 'buyer', fail: 409 },
    pay: { request: 'POST /pay/{{coupon.unique}}', after: 'apply', fail: 409 },
  },
  rules: {
    'one use': { never: ({ ok, groupBy }) => groupBy(ok.pay, (one) => one.earlier.coupon.request).filter((all) => all[1]) },
    'one user': { never: ({ ok }) => ok.apply.filter(({ body, earlier }) => body.user !== earlier.buyer.body.user) },
  },
};`;

const TARGET = `
const rest = { ok: { 'body.error': null }, fail: 409, unknown: 200 };
const stored = async (get) => (await get('/audit')).body.deposits;
const sameAccount = (read, deposit) => read.earlier.open.body.id === deposit.earlier.open.body.id;
export default {
  name: 'accounts',
  ${systemOf('saboteurs.mjs')}
  outside: { 'bank.test': { notice: { request: 'POST /:deposit', idempotencyKey: 'headers.key' } } },
  requests: {
    list: { request: 'GET /list', ...rest },
    open: { request: 'POST /open', ...rest },
    deposit: { request: 'POST /deposit/{{open.body.id}}/{{unique}}', ...rest },
    read: { request: 'GET /read/{{open.body.id}}', ...rest },
    receipt: { request: 'GET /receipt/{{deposit.body.id}}', ...rest },
    graphql: { request: 'POST /graphql', body: { query: '{ rate }' }, fail: 409 },
  },
  rules: {
    stored: {
      async never({ ok, get }) {
        const all = await stored(get);
        return ok.deposit.filter(({ inputs }) => !all.includes(inputs.unique));
      },
    },
    'stored once': { never: async ({ get }) => (await stored(get)).filter((one, at, all) => all.indexOf(one) < at) },
    'refused is not stored': {
      async never({ sent, get }) {
        const all = await stored(get);
        return sent.deposit.filter(({ outcome, inputs }) => outcome === 'fail' && all.includes(inputs.unique));
      },
    },
    'notified once': { never: ({ calls, groupBy }) => groupBy(calls.notice, ({ path }) => path).filter((all) => all.length > 1) },
    // Only some layers call the bank at all.
    notified: {
      never: ({ ok, calls }) => calls.notice.length === 0 ? [] : ok.deposit.filter(({ inputs }) =>
        !calls.notice.some(({ params }) => Number(params.deposit) === inputs.unique)),
    },
    'reads are new': {
      never: ({ ok }) => ok.read.filter((read) => ok.deposit.some((one) =>
        sameAccount(read, one) && one.answeredMs < read.sentMs && !read.body.deposits.includes(one.inputs.unique))),
    },
    'reads are real': {
      never: ({ ok, sent }) => ok.read.filter((read) => read.body.deposits.some((seen) =>
        !sent.deposit.some((one) => sameAccount(read, one) && one.inputs.unique === seen))),
    },
  },
};`;

/** The verdicts of the run and of the checker of this cell. The API is killed about once in two seconds. */
export async function verdictsOf([saboteur, kind, , checker]: Cell, options: TestOptions) {
  const store = mkdtempSync(join(tmpdir(), 'harness-saboteurs-'));
  try {
    const file = join(store, 'target.mjs');
    writeFileSync(file, kind === USERS ? USERS_TARGET : TARGET);
    const faults = { nemesis: 'kill:api', nemesisIntervalSeconds: 1 };
    const { valid, checkers } = await run(file, {
      ...faults,
      ...options,
      settings: { saboteur, kind },
      store,
      jobs: 1,
    });
    return [valid, checkers[checker]?.valid];
  } finally {
    rmSync(store, { recursive: true, force: true });
  }
}

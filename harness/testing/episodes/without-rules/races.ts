/** The requests for each race of service.mjs. None has a rule. */
import type { ApiRequest, ApiRequests } from '../../../../targets/api-definition.ts';
import type { AnyDefinition } from '../../../../targets/definition.ts';

const post = (action: string, body: ApiRequest['body'] = {}, rest: Partial<ApiRequest> = {}): ApiRequest => ({
  request: `POST /${action}`,
  body,
  fail: 409,
  ...rest,
});

/** The comparison was tuned on these. */
export const FIRST: { readonly [race: string]: ApiRequests } = {
  'double-insert': { signup: post('signup', { email: '{{key}}@example.com' }) },
  'lost-update': { view: post('view') },
  'write-skew': {
    shift: post('shift', { shift: '{{unique}}' }),
    ann: post('leave', { shift: '{{shift.body.shift}}', name: 'ann' }, { unknown: 500 }),
    bob: post('leave', { shift: '{{shift.body.shift}}', name: 'bob' }, { unknown: 500 }),
  },
  overdraft: {
    open: post('open'),
    large: post('withdraw', { id: '{{open.body.id}}', amount: 60 }),
    small: post('withdraw', { id: '{{open.body.id}}', amount: 10 }),
  },
  'one-time-token': { issue: post('issue'), redeem: post('redeem', { token: '{{issue.body.token}}' }) },
  'redis-read-modify-write': { add: post('add', { cart: '{{key}}', item: '{{unique}}' }) },
};

/** These were written afterwards. */
export const LATER: typeof FIRST = {
  oversell: { stock: post('stock'), buy: post('buy', { id: '{{stock.body.id}}' }) },
  'check-then-delete': {
    folder: post('folder'),
    upload: post('upload', { id: '{{folder.body.id}}', name: 'f{{unique}}' }),
    remove: post('remove', { id: '{{folder.body.id}}' }),
  },
  'half-a-transfer': {
    pair: post('pair'),
    transfer: post('transfer', { from: '{{pair.body.from}}', to: '{{pair.body.to}}' }),
    balances: { request: 'GET /balances?from={{pair.body.from}}&to={{pair.body.to}}' },
  },
  'duplicate-number': { invoice: post('invoice') },
  'ship-and-cancel': {
    order: post('order'),
    ship: post('ship', { id: '{{order.body.id}}' }),
    cancel: post('cancel', { id: '{{order.body.id}}' }),
  },
  'stale-cache': {
    stock: post('stock'),
    price: { request: 'GET /price?id={{stock.body.id}}' },
    raise: post('raise', { id: '{{stock.body.id}}' }),
  },
};

/** `folder` has service.mjs and schema.sql. */
export const targetOf = (race: string, isRepaired: boolean, folder: string): AnyDefinition => ({
  name: race,
  services: {
    db: { use: 'postgres', schema: `${folder}/schema.sql` },
    cache: 'redis',
    api: { command: ['node', `${folder}/service.mjs`], replicas: 2, port: 8080 },
    worker: { command: ['node', `${folder}/service.mjs`, 'worker'] },
  },
  environment: {
    RACE: race,
    REPAIRED: String(isRepaired),
    DATABASE_URL: '{{db.url}}',
    REDIS_URL: '{{cache.url}}',
    PORT: '{{port}}',
    HOST: '{{host}}',
  },
  requests: FIRST[race] ?? LATER[race],
});

export default {
  name: 'price',
  settings: { repaired: ['no', 'yes'] },
  services: {
    db: { use: 'postgres', schema: 'schema.sql' },
    cache: 'redis',
    api: { command: 'node later.mjs', replicas: 2, port: 8080 },
  },
  environment: {
    DATABASE_URL: '{{db.url}}',
    REDIS_URL: '{{cache.url}}',
    PORT: '{{port}}',
    REPAIRED: '{{settings.repaired}}',
  },
  requests: {
    add: { request: 'POST /products' },
    quote: { request: 'POST /products/{{add.body.id}}/quote' },
    reprice: { request: 'POST /products/{{add.body.id}}/reprice', fail: 409 },
  },
  rules: {
    'no old price stays in the cache': {
      async never({ ok, redis }) {
        const ids = ok.reprice.map(({ earlier }) => earlier.add.body.id);
        const prices = ids.length === 0 ? [] : await redis('mget', ...ids.map((id) => `price:${id}`));
        return ids.filter((_, at) => prices[at] === '1');
      },
    },
  },
};

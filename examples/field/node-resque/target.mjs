export default {
  name: 'node-resque',
  services: {
    store: 'redis',
    api: { command: 'node app.cjs', port: 8080, restart: 'on-failure' },
    worker: { command: 'node app.cjs worker', replicas: 2, restart: 'on-failure' },
  },
  environment: { REDIS_URL: '{{store.url}}', PORT: '{{port}}', HOST: '{{host}}' },
  // No delayed jobs: version 8.0.4 still loses one if its scheduler dies between taking it and adding it to its queue.
  requests: { now: { request: 'POST /now/{{job}}/{{unique}}', inputs: { job: ['ship', 'broken'] } } },
  rules: {
    'a job is done or in the failed queue': {
      when: 'in the end',
      // The lock of a killed leader lasts three minutes.
      within: 240,
      async never({ ok, redis }) {
        const failed = await redis('lrange', 'resque:failed', '0', '-1');
        const shipped = await redis('smembers', 'shipped');
        const known = new Set([...failed.map((job) => JSON.parse(job).payload?.args?.[0]), ...shipped]);
        return ok.now.filter(({ inputs }) => !known.has(String(inputs.unique)));
      },
    },
  },
};

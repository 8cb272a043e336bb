// Redis keeps the users that ACL SAVE has saved. Each element of the set is a user.
import { defineTarget } from 'consistency-harness';
import Redis from 'ioredis';

export default defineTarget({
  name: 'redis-acl',
  workloads: ['set'],
  nodes: [1, 1],
  ports: 6379,
  files: { 'users.acl': '' },
  local: {
    command: 'redis-server --bind {{host}} --port {{port}} --protected-mode no --aclfile {{directory}}/users.acl',
  },
  ready: { tcp: 'PING\r\n', answer: 'PONG' },
  async open({ address: { host, port }, timeoutMs }) {
    const redis = new Redis({ host, port, lazyConnect: true, retryStrategy: null, commandTimeout: timeoutMs });
    // Each error also rejects a command.
    redis.on('error', () => {});
    await redis.connect();
    return {
      async invoke({ f, value }) {
        const answer = await (f === 'add' ? redis.acl('SETUSER', value.element) : redis.acl('USERS'));
        // A read saves, too, because it may have seen a user that another client has not saved yet.
        await redis.acl('SAVE');
        return f === 'add' ? value : { elements: answer.filter((name) => name !== 'default').map(Number) };
      },
      close: () => redis.disconnect(),
    };
  },
});

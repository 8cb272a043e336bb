// Ships the queued orders. It has one mistake, which repaired.mjs does not have.
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

const options = { maxRetriesPerRequest: null, socketTimeout: 5000 };
const redis = new Redis(process.env.REDIS_URL, options).on('error', console.error);

for (;;) {
  const [, order] = (await redis.blpop('orders', 1)) ?? [];
  if (order === undefined) continue;
  await sleep(20); // Prints the label.
  await redis.sadd('shipped', order);
}

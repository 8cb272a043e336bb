// Ships the queued orders. An order stays in the list of its worker until it is shipped, so it survives a crash.
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

const options = { maxRetriesPerRequest: null, socketTimeout: 5000 };
const redis = new Redis(process.env.REDIS_URL, options).on('error', console.error);
const taken = `taken:${process.env.WORKER_NAME}`;

for (;;) {
  const order = (await redis.lindex(taken, 0)) ?? (await redis.blmove('orders', taken, 'LEFT', 'RIGHT', 1));
  if (order === null) continue;
  await sleep(20); // Prints the label.
  await redis.sadd('shipped', order); // After a crash this may run again, so it has to be idempotent.
  await redis.lrem(taken, 1, order);
}

// Accepts orders, and queues them for the workers.
import express from 'express';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL).on('error', console.error);
const app = express();

app.post('/orders/:id', async (request, response) => {
  await redis.rpush('orders', request.params.id);
  response.sendStatus(202);
});

app.listen(Number(process.env.PORT));

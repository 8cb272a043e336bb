// Two further races, written after the episodes were tuned. With REPAIRED=yes, neither exists.
import express from 'express';
import { Redis } from 'ioredis';
import pg from 'pg';

const repaired = process.env.REPAIRED === 'yes';
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error);
const cache = new Redis(process.env.REDIS_URL, { lazyConnect: true }).on('error', console.error);
const one = async (sql, ...values) => (await db.query(sql, values)).rows[0];
const audit = (text) => one('insert into audit (text) values ($1)', text);
const app = express();

// publish looks at the state before and after it reads the text. So the requests must take turns three times.
app.post('/articles', async (_, response) =>
  response.json(await one('insert into articles default values returning id')),
);
app.post('/articles/:id/publish', async ({ params: { id } }, response) => {
  const isApproved = () => one('select from approved where id = $1', id);
  if (!(await isApproved())) return response.sendStatus(409);
  await audit(`publishing ${id}`);
  const article = await one(`select text from ${repaired ? 'approved' : 'articles'} where id = $1`, id);
  if (!article || !(await isApproved())) return response.sendStatus(409);
  await one('insert into pages values ($1, $2)', id, article.text);
  response.sendStatus(204);
});
app.post('/articles/:id/edit', async ({ params: { id } }, response) => {
  const began = await one(
    "update articles set text = 'spam', checked = false where id = $1 and checked returning id",
    id,
  );
  if (!began) return response.sendStatus(409);
  await audit(`checking ${id}`);
  await audit(`refused ${id}`);
  await one('update articles set text = default, checked = true where id = $1', id);
  response.sendStatus(204);
});

// The old price stays in the cache only if all of reprice comes between the last two statements of quote.
app.post('/products', async (_, response) =>
  response.json(await one('insert into products default values returning id')),
);
app.post('/products/:id/quote', async ({ params: { id } }, response) => {
  if ((await cache.get(`price:${id}`)) === null) {
    await audit(`cache miss for ${id}`);
    const { price } = await one('select price from products where id = $1', id);
    await cache.set(`price:${id}`, price, 'NX');
  }
  response.sendStatus(204);
});
app.post('/products/:id/reprice', async ({ params: { id } }, response) => {
  const changed = await one('update products set price = 2 where id = $1 and price = 1 returning id', id);
  if (!changed) return response.sendStatus(409);
  await audit(`new price for ${id}`);
  await one('insert into mails values ($1, $2)', id, 'The price has changed');
  await (repaired ? cache.set(`price:${id}`, 2) : cache.del(`price:${id}`));
  response.sendStatus(204);
});

app.listen(Number(process.env.PORT));

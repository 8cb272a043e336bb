// Two races with a narrow window. With REPAIRED=yes, neither exists.
import express from 'express';
import pg from 'pg';

const repaired = process.env.REPAIRED === 'yes';
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error);
const one = async (sql, ...values) => (await db.query(sql, values)).rows[0];
const audit = (text) => one('insert into audit (text) values ($1)', text);
const app = express();

// ship looks at the status again just before it writes, so a cancel has to come between two adjacent statements.
app.post('/orders', async (_, response) => response.json(await one('insert into orders default values returning id')));
app.post('/orders/:id/ship', async ({ params: { id } }, response) => {
  const isNew = async () => (await one('select status from orders where id = $1', id)).status === 'new';
  if (!(await isNew())) return response.sendStatus(409);
  await one('select price from tariffs where name = $1', 'parcel');
  await audit(`label for ${id}`);
  await one('select count(*) from tariffs');
  await audit(`pickup for ${id}`);
  if (!(await isNew())) return response.sendStatus(409);
  const guard = repaired ? "and status = 'new'" : '';
  const done = await one(`update orders set status = 'shipped' where id = $1 ${guard} returning id`, id);
  response.sendStatus(done ? 204 : 409);
});
app.post('/orders/:id/cancel', async ({ params: { id } }, response) => {
  const done = await one("update orders set status = 'cancelled' where id = $1 and status = 'new' returning id", id);
  response.sendStatus(done ? 204 : 409);
});

// A token of the old password survives only if four statements of reset come between the two of login.
app.post('/users', async (_, response) => response.json(await one('insert into users default values returning id')));
app.post('/users/:id/login', async ({ params: { id } }, response) => {
  const { password } = await one('select password from users where id = $1', id);
  const source = repaired
    ? 'select id, password from users where id = $1 and password = $2 for share'
    : 'values ($1, $2)';
  response.sendStatus((await one(`insert into tokens ${source} returning 1`, id, password)) ? 204 : 409);
});
app.post('/users/:id/reset', async ({ params: { id } }, response) => {
  const changed = await one('update users set password = 1 where id = $1 and password = 0 returning id', id);
  if (!changed) return response.sendStatus(409);
  await audit(`new password for ${id}`);
  await one('insert into mails values ($1, $2)', id, 'Your password was changed');
  await one('delete from tokens where user_id = $1 and password = 0', id);
  response.sendStatus(204);
});

app.listen(Number(process.env.PORT));

// Calls outside hosts by their real names, in the ways that applications do. Mail is sent some time after the answer.
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import https from 'node:https';
import { json } from 'node:stream/consumers';
import nodemailer from 'nodemailer';

const { API_KEY, PAY_URL = 'https://api.pay.test', SMTP_URL } = process.env;
const [host, auth, headers] = [
  'smtp.mail.test',
  { user: 'shop', pass: API_KEY },
  { authorization: `Bearer ${API_KEY}` },
];
const transports = {
  starttls: nodemailer.createTransport(SMTP_URL ?? { host, port: 587, requireTLS: true, auth }),
  implicit: nodemailer.createTransport(SMTP_URL ?? { host, port: 465, secure: true, authMethod: 'LOGIN', auth }),
};
const owners = new Map();

const handlers = {
  fetch: async (path) => (await fetch(`${PAY_URL}/${path}`, { method: 'POST', headers, body: '{}' })).json(),
  https: (path) =>
    new Promise((resolve, reject) => {
      https.get(`${PAY_URL}/${path}`, { headers }, (answer) => resolve(json(answer))).on('error', reject);
    }),
  ask(way, to) {
    const token = randomUUID();
    owners.set(token, to);
    const mail = {
      from: 'shop@shop.test',
      to,
      subject: 'Grüße',
      html: `<a href="https://shop.test/?a=1&amp;t=${token}">`,
    };
    setTimeout(() => transports[way].sendMail(mail).catch(console.error), Math.random() * 100);
    return {};
  },
  use: (token, to) => ({ isOwn: owners.get(token) === to }),
};

createServer(async ({ url }, response) => {
  const [, name, ...parts] = url.split('/');
  try {
    response.end(JSON.stringify(await handlers[name](...parts)));
  } catch {
    response.writeHead(503).end();
  }
}).listen(Number(process.env.PORT));

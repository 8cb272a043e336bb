/** Sign-up with a password hash between the check of the name and the insert. With RESERVE, it is correct. */
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { observe } from './observe.mjs';

const require = createRequire(import.meta.url);
const cheap = { memoryCost: 1024, timeCost: 2, parallelism: 1 };
const hashers = {
  bcrypt: () => require('bcrypt').hash('test-only', 4),
  'bcrypt-sync': () => require('bcrypt').hashSync('test-only', 4),
  bcryptjs: async () => (await import('bcryptjs')).hash('test-only', 4),
  'bcryptjs-required': () => require('bcryptjs').hash('test-only', 4),
  argon2: () => require('argon2').hash('test-only', cheap),
  'rust-argon2': () => require('@node-rs/argon2').hash('test-only', cheap),
  'rust-bcrypt': async () => {
    const { hash, genSalt } = require('@node-rs/bcrypt');
    return [await hash('test-only', { cost: 4 }), await hash('test-only', { salt: await genSalt({ cost: 4 }) })];
  },
  // This version panics, which aborts a real process.
  panic: () => require('rust-argon2-2.0').hash('test-only', { salt: Buffer.alloc(2) }),
  // As many packages do, it hides why its addon did not load.
  'other-addon': () => {
    try {
      process.dlopen({}, '/app/images.node');
    } catch (cause) {
      throw new Error('Cannot find native binding', { cause });
    }
  },
  'caught-addon': () => Promise.resolve().then(hashers['other-addon']).catch(console.error),
  'optional-addon': () => hashers['caught-addon'](),
};
const { HASH, RESERVE, PORT } = process.env;
if (HASH === 'observe') console.log(`seen ${JSON.stringify(await observe())}`);
if (HASH === 'optional-addon') await hashers[HASH]();
const all = ['bcrypt', 'bcrypt-sync', 'bcryptjs', 'argon2', 'rust-argon2', 'rust-bcrypt'];
let count = 0;
const hash = hashers[HASH] ?? (() => hashers[all[count++ % all.length]]());

const names = new Set();
if (PORT !== undefined)
  createServer(async (request, response) => {
    if (names.has(request.url)) return response.writeHead(409).end();
    if (RESERVE === 'yes') names.add(request.url);
    const start = Date.now();
    const hashed = await hash();
    console.log(`took ${Date.now() - start}`);
    names.add(request.url);
    response.writeHead(201, { 'content-type': 'application/json' }).end(JSON.stringify({ hashed }));
  }).listen(Number(PORT));

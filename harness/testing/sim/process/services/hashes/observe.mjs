/** Uses the packages for password hashes in many ways. A real process and a simulated one must see the same. */
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);
const salt = Buffer.from('sixteen letters!');
/** A hash as a migration would store it, for the password `U*U`. */
const STORED = '$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW';
const cheap = { memoryCost: 1024, timeCost: 2, parallelism: 1 };

const withCallback = (call) =>
  new Promise((resolve) => call((...values) => resolve(values.map((value) => String(value)))));

const differs = (hash) => new Set([hash(), hash()]).size === 2;

function aborted(call) {
  const controller = new AbortController();
  const result = call(controller.signal);
  controller.abort();
  return result;
}

const bcrypt = (b) => [
  () => b.hashSync('U*U', STORED.slice(0, 29)),
  () => b.hash('pässword', STORED.slice(0, 29)),
  () => b.hash(Buffer.from('U*U'), STORED.slice(0, 29)),
  () => Promise.all([b.compare('U*U', STORED), b.compare('other', STORED), b.compare('U*U', 'no hash')]),
  async () => b.compareSync('a', await b.hash('a', await b.genSalt(4))),
  () => differs(() => b.hashSync('a', 4)),
  () => withCallback((done) => b.compare('U*U', STORED, done)),
  () => withCallback((done) => b.hash('a', 'no salt', done)),
  () => b.hash('a', 'no salt'),
  () => b.hashSync('a', 'no salt'),
  () => b.hash(undefined, 4),
  () => b.getRounds(STORED),
  () => b.getRounds('no hash'),
];

const argon2 = (a) => [
  () => a.hash('a', { ...cheap, salt }),
  () => a.hash('a', { ...cheap, salt, raw: true, type: a.argon2i, secret: salt, associatedData: salt, log() {} }),
  async () => a.verify(await a.hash('a', cheap), 'a'),
  async () => a.verify(await a.hash('a', cheap), 'b'),
  () => a.hash('a', { ...cheap, salt: Buffer.alloc(2) }),
  () => a.verify('no hash', 'a'),
];

const rustArgon2 = (a) => [
  () => a.hash('a', { ...cheap, salt, algorithm: a.Algorithm.Argon2d }),
  () => a.hashRaw(new Uint8Array([1]), Object.create({ ...cheap, salt, secret: salt })),
  () => a.hashRawSync('a', { ...cheap, salt }),
  async () => [a.verifySync(await a.hash('a'), 'a'), await a.verify(a.hashSync('a', cheap), 'b')],
  () => differs(() => a.hashSync('a', cheap)),
  () => a.hash(1),
  () => a.hash('a', { memoryCost: 'much' }),
  () => a.hash('a', { memoryCost: 1 }),
  () => a.verify('no hash', 'a'),
  () => a.hash('a', { ...cheap, salt }, AbortSignal.abort()),
  // It waits in the queue of the thread pool.
  async () => {
    const others = Array.from({ length: 40 }, () => a.hash('a'));
    return aborted((signal) => a.hash('a', cheap, signal)).finally(() => Promise.all(others));
  },
];

const rustBcrypt = (b, options) => [
  () => Promise.all([b.verify('U*U', STORED), b.compare('other', STORED)]),
  async () => b.verifySync('a', await b.hash('a', options(4))),
  () => differs(() => b.hashSync('a', options(4))),
  async () => (await b.genSalt(options(4))).replace(/[./\w]{21}[.Oeu]/, 'SALT'),
  () => b.hash('a', options(2)),
  () => b.hash(1),
  () => b.DEFAULT_COST,
];

async function outcomeOf(call) {
  const described = ({ name, code, message }) => `${name} ${code} ${message}`;
  const shown = (value) => (Buffer.isBuffer(value) ? `Buffer ${value.toString('hex')}` : value);
  try {
    const result = call();
    if (!(result instanceof Promise)) return { returned: shown(result) };
    return await result.then(
      (value) => ({ resolved: shown(value) }),
      (error) => ({ rejected: described(error) }),
    );
  } catch (error) {
    return { threw: described(error) };
  }
}

export async function observe() {
  const rust = require('@node-rs/bcrypt');
  const [current, old] = [await import('@node-rs/argon2'), require('rust-argon2-2.0')];
  const calls = {
    bcrypt: bcrypt(require('bcrypt')),
    bcryptjs: bcrypt(await import('bcryptjs')),
    bcryptjs2: bcrypt(require('bcryptjs2')),
    argon2: argon2(await import('argon2')),
    '@node-rs/argon2': [
      ...rustArgon2(current),
      // It has begun when a later one has ended, and this version cannot abort it any more.
      async () => {
        const controller = new AbortController();
        const result = current.hash('a', { salt, timeCost: 10 }, controller.signal);
        await current.hash('a', cheap);
        controller.abort();
        return result;
      },
    ],
    'rust-argon2-2.0': [...rustArgon2(old), () => aborted((signal) => old.hash('a', cheap, signal))],
    '@node-rs/bcrypt': [
      ...rustBcrypt(rust, (cost) => ({ cost })),
      () => rust.hash('a', { cost: 4, salt }),
      () => aborted((signal) => rust.hash('a', { cost: 4, signal })),
    ],
    'rust-bcrypt-1': rustBcrypt(require('rust-bcrypt-1'), (cost) => cost),
  };
  const seen = {};
  for (const [name, list] of Object.entries(calls)) {
    for (const [index, call] of list.entries()) seen[`${name} ${index}`] = await outcomeOf(call);
  }
  return seen;
}

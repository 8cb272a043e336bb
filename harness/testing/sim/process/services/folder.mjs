// Replicas that hand out ids. MODE says how they use the folder FOLDER, which all of them know.
import fs from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';

const { MODE, FOLDER, HARNESS_NODE: node, HOST, PORT } = process.env;
fs.mkdirSync(FOLDER, { recursive: true });
const [counter, lock] = [`${FOLDER}/counter`, `${FOLDER}/lock`];
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const ownId = () => `${node}-${process.pid}-${process.hrtime.bigint()}-${Math.random()}`;

function count(file = counter, temporary = `${file}.${node}`) {
  const next = (fs.existsSync(file) ? Number(fs.readFileSync(file, 'utf8')) : 0) + 1;
  fs.writeFileSync(temporary, String(next));
  fs.renameSync(temporary, file);
  return next;
}

async function locked(take, work = count, retryMs = 2) {
  for (; ; await sleep(retryMs)) {
    try {
      if (take() !== false) break;
    } catch (error) {
      if (error.code !== 'EEXIST') throw error;
    }
  }
  const id = work();
  fs.rmSync(lock, { recursive: true });
  return id;
}

const mkdir = () => fs.mkdirSync(lock);
const wx = () => fs.writeFileSync(lock, node, { flag: 'wx' });

/** Takes a lock that names its holder, or removes it if `isStale` says so about that process. */
function takeWithId(isStale) {
  fs.writeFileSync(`${lock}.${node}`, String(process.pid));
  try {
    return fs.linkSync(`${lock}.${node}`, lock);
  } catch {
    const holder = attempt(() => fs.readFileSync(lock, 'utf8'));
    if (holder !== undefined && isStale(holder)) fs.rmSync(lock, { force: true });
    return false;
  } finally {
    fs.rmSync(`${lock}.${node}`);
  }
}

const lockedWithId = (isStale) => locked(() => takeWithId(isStale), count, 100);

function attempt(call) {
  try {
    return call();
  } catch (error) {
    if (error.code !== 'ENOENT' && error.code !== 'ESRCH') throw error;
  }
}

let last = Promise.resolve();
const MODES = {
  mkdir: () => locked(mkdir),
  wx: () => locked(wx, () => count(counter, `${tmpdir()}/next`)),
  'process-id': () => lockedWithId((holder) => !attempt(() => process.kill(holder, 0))),
  'moves-from-directory': () => locked(mkdir, () => count(counter, 'next')),
  'unique-names'() {
    count();
    return ownId();
  },
  log() {
    fs.appendFileSync(`${FOLDER}/log`, `${node}\n`);
    return ownId();
  },
  'own-tmpdir': () => `${node}-${count(`${tmpdir()}/counter`, `${tmpdir()}/next`)}`,
  'own-file': () => `${node}-${count(`${FOLDER}/${node}`)}`,
  // The mistakes.
  'never-stale': () => lockedWithId(() => false),
  'ends-holder': () => lockedWithId((holder) => process.kill(holder)),
  'no-lock': () => count(),
  'checks-then-locks': () => locked(() => !fs.existsSync(lock) && fs.writeFileSync(lock, node)),
  'one-name-sync'() {
    count(counter, `${FOLDER}/next`);
    return ownId();
  },
  async 'one-name-async'() {
    last = last.then(() => fs.promises.writeFile(lock, node)).then(() => fs.promises.rename(lock, counter));
    await last;
    return ownId();
  },
};

createServer(async (request, response) => {
  response.end(JSON.stringify({ id: request.url === '/invoke' ? await MODES[MODE]() : null }));
}).listen(Number(PORT), HOST);

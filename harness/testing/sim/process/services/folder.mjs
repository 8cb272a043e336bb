// Replicas that hand out ids. MODE says how they use the folder FOLDER, which all of them know.
import fs from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';

const { MODE, FOLDER, HARNESS_NODE: node, HOST, PORT } = process.env;
fs.mkdirSync(FOLDER, { recursive: true });
const [counter, lock] = [`${FOLDER}/counter`, `${FOLDER}/lock`];
const sleep = () => new Promise((resolve) => setTimeout(resolve, 2));
const ownId = () => `${node}-${process.pid}-${process.hrtime.bigint()}-${Math.random()}`;

function count(file = counter, temporary = `${file}.${node}`) {
  const next = (fs.existsSync(file) ? Number(fs.readFileSync(file, 'utf8')) : 0) + 1;
  fs.writeFileSync(temporary, String(next));
  fs.renameSync(temporary, file);
  return next;
}

async function locked(take, work = count) {
  for (; ; await sleep()) {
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

let last = Promise.resolve();
const MODES = {
  mkdir: () => locked(mkdir),
  wx: () => locked(wx, () => count(counter, `${tmpdir()}/next`)),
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

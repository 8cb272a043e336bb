// Replicas that hand out ids. In most values of MODE, a node repeats an id once it sees a sign of another one in FOLDER.
import fs from 'node:fs';
import { createServer } from 'node:http';

const { MODE, FOLDER, HARNESS_NODE: node, HOST, PORT } = process.env;
if (node === undefined) throw new Error('HARNESS_NODE is not set');
fs.mkdirSync(FOLDER, { recursive: true });
const [common, own] = [`${FOLDER}/common`, `${FOLDER}/${node}`];
if (MODE.startsWith('pid')) fs.writeFileSync(`${FOLDER}/app.pid`, String(process.pid));
let count = 0;
const idUnless = (hasSeen) => (hasSeen ? 'repeated' : `${node}-${process.pid}-${++count}`);

function using(file, flags, use) {
  const fd = fs.openSync(file, flags);
  use(fd);
  fs.closeSync(fd);
}

function nextIn(folder, isSynced) {
  const file = `${folder}/${node}`;
  const next = (fs.existsSync(file) ? Number(fs.readFileSync(file, 'utf8')) : 0) + 1;
  fs.writeFileSync(`${file}.next`, String(next), { flush: isSynced });
  fs.renameSync(`${file}.next`, file);
  if (isSynced) using(folder, 'r', fs.fsyncSync);
  return `${node}-${next}`;
}

function marked(mark) {
  if (node === 'n1') mark();
  return idUnless(node !== 'n1' && fs.existsSync(common));
}

const MODES = {
  log() {
    using(common, 'a', (fd) => fs.writeSync(fd, `${fs.fstatSync(fd).isFile()}\n`));
    return idUnless(false);
  },
  size() {
    fs.appendFileSync(common, 'x');
    return idUnless(fs.statSync(common).size > count + 1);
  },
  list() {
    fs.writeFileSync(own, '');
    return idUnless(fs.readdirSync(FOLDER).length > 1);
  },
  marker: () => marked(() => fs.appendFileSync(common, '')),
  'marker-folder': () => marked(() => fs.mkdirSync(common, { recursive: true })),
  'pid-and-directory': () => nextIn('.', true),
  'pid-and-unsynced-directory': () => nextIn('.', false),
  'pid-and-synced-file': () => nextIn(FOLDER, true),
  'pid-and-unsynced-file': () => nextIn(FOLDER, false),
};

createServer((request, response) => {
  response.end(JSON.stringify({ id: request.url === '/invoke' ? MODES[MODE]() : null }));
}).listen(Number(PORT), HOST);

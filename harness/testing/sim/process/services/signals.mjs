/**
 * Two processes of one node, `main` and `other`. A write to the first one is done when the other one has received SIGUSR2
 * for it. With MODE=end a write ends the other process.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';

const values = new Map();
const isMain = process.argv[2] === 'main';
const signal = process.env.MODE === 'end' ? 'SIGTERM' : 'SIGUSR2';

if (!isMain) {
  writeFileSync('other.pid', String(process.pid));
  process.on('SIGUSR2', () => writeFileSync('received', ''));
}

const isRunning = (processId) => {
  try {
    return process.kill(processId, 0);
  } catch {
    return false;
  }
};

createServer(async (request, response) => {
  const { method, url } = request;
  const body = (await request.toArray()).join('');
  if (method === 'GET') return response.writeHead(values.has(url) ? 200 : 404).end(values.get(url));
  const other = Number(readFileSync('other.pid', 'utf8'));
  if (!isRunning(other) || isRunning(1)) throw new Error('only the processes of this node can receive signals');
  if (process.ppid !== 999 || !isRunning(process.ppid)) throw new Error('the parent is not the simulated one');
  process.kill(other, signal);
  while (!existsSync('received')) await new Promise((resolve) => setTimeout(resolve, 1));
  values.set(url, body);
  return response.writeHead(204).end();
}).listen(isMain ? 8080 : 8081);

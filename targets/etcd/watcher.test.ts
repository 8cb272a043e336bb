/** Watches a server that sends what the gateway of etcd sends when it shuts down. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { DidNotHappen } from '../target.ts';
import { EtcdWatcher } from './watcher.ts';

const ERROR = { error: { code: 14, message: 'transport is closing' } };

async function watched(messages: readonly object[]) {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket) => {
    for (const message of messages) socket.send(JSON.stringify(message));
    socket.close();
  });
  onTestFinished(() => server.close());
  await once(server, 'listening');
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const watcher = new EtcdWatcher(address, { after: () => ({ cancel() {} }) }, { asksForProgress: false });
  return watcher.watch({ prefix: 'a', from: 1, forMs: 600_000 });
}

test('an error ends a watch, and is no progress mark', async () => {
  const { messages } = await watched([{ result: { created: true } }, { result: { header: { revision: '7' } } }, ERROR]);
  expect(messages).toEqual([{ events: [], progress: 7 }]);
  await expect(watched([ERROR])).rejects.toThrow(DidNotHappen);
});

/** Runs the relay of a tunnel on loopback, without a container. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../testing/cli.ts';
import { openTunnel, tunnelScript } from './tunnel.ts';

test.skipIf(process.platform === 'win32')(
  'connections arrive whole, each with its address, and end apart',
  async () => {
    const at = { host: '127.0.0.1', port: await freePort(), tunnelPort: await freePort() };
    const shell = spawn('sh', ['-c', tunnelScript(at)], { detached: true, stdio: 'ignore' });
    onTestFinished(() => void process.kill(-Number(shell.pid)));
    expect(await once(shell, 'exit')).toEqual([0, null]);
    const close = openTunnel(at.tunnelPort, (address, socket) => {
      let got = '';
      socket.on('data', (bytes) => {
        got += bytes;
      });
      socket.on('end', () => socket.end(`${address} ${got}`)).resume();
    });
    onTestFinished(close);
    const messages = ['', 'a', 'b'.repeat(200_000), 'c'];
    const answers = messages.map((message) => text(connect({ ...at, allowHalfOpen: true }).end(message)));
    expect(await Promise.all(answers)).toEqual(messages.map((message) => `127.0.0.1 ${message}`));
  },
);

/** The firewall of a container, in two network namespaces that stand for a node and for all that is around it. */
import { once } from 'node:events';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { UserError } from '../../core/errors.ts';
import { makePlace, missing, type Place } from '../../testing/environments/namespaces.ts';
import { firewallHint, isolate } from './network.ts';

const [GATEWAY, NODE, PEER, OUTSIDE] = ['10.9.0.1', '10.9.0.2', '10.9.0.3', '192.0.2.7'];

const SERVER = `require('net').createServer((socket) => socket.end()).listen(80, console.log); process.stdin.on('end', process.exit).resume()`;
const CLIENT = `Promise.all(process.argv.slice(1).map((host) => new Promise((done) =>
  require('net').connect(80, host, () => done(host)).on('error', () => done([])).resume()))).then((all) => console.log(all.flat().join()))`;

const inside = ({ within: [program = '', ...words] }: Place, ...command: readonly string[]) =>
  execa(program, [...words, ...command]);

async function placeWithServer(): Promise<Place> {
  const place = await makePlace('netns');
  const server = inside(place, process.execPath, '-e', SERVER);
  await once(server.stdout, 'data');
  onTestFinished(async () => {
    server.stdin.end();
    await Promise.all([server, place.leave()]);
  });
  return place;
}

test.skipIf(await missing('netns'))('a node reaches only its run, and still answers the runner', async () => {
  const [node, around] = [await placeWithServer(), await placeWithServer()];
  const addresses = [GATEWAY, PEER, OUTSIDE].map((address) => `ip address add ${address}/24 dev eth0`).join('; ');
  await inside(node, 'ip', ...`link add eth0 type veth peer name eth0 netns ${around.within[2]}`.split(' '));
  await inside(around, 'sh', '-ec', `${addresses}; ip link set eth0 up`);
  const routes = `ip link set lo up; ip link set eth0 up; ip route add default via ${GATEWAY}`;
  await inside(node, 'sh', '-ec', `ip address add ${NODE}/24 dev eth0; ${routes}`);
  const reached = async (from: Place, ...hosts: readonly string[]) =>
    (await inside(from, process.execPath, '-e', CLIENT, ...hosts)).stdout.split(',');
  const all = ['127.0.0.1', PEER, GATEWAY, OUTSIDE];
  expect(await reached(node, ...all)).toEqual(all);
  const holder = { run: async (script: string) => (await inside(node, 'sh', '-c', script)).stdout };
  const hint = () => firewallHint(new Map([['n1', holder]]));
  expect(await hint()).toBeUndefined();
  await isolate(holder, '10.9.0.0/24', GATEWAY);
  expect([await reached(node, PEER), await hint()]).toEqual([[PEER], undefined]);
  expect([await reached(node, ...all), await reached(around, NODE)]).toEqual([['127.0.0.1', PEER], [NODE]]);
  expect(await hint()).toMatch(/^The firewall has stopped a call from n1 .* --open-network/);
});

test('a kernel that refuses the firewall ends the run, and the message names the flag', async () => {
  const holder = { run: () => Promise.reject(new UserError('Operation not supported')) };
  await expect(isolate(holder, '10.9.0.0/24', GATEWAY)).rejects.toThrow(/Operation not supported.* --open-network$/);
});

/** A real Redis or Valkey on a Unix socket, which ends with its test. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { Redis } from 'ioredis';
import { onTestFinished, vi } from 'vitest';

/** Resolves with a function that opens a connection. */
export async function socketRedis(program: string, ...options: readonly string[]): Promise<() => Redis> {
  const folder = mkdtempSync(join(tmpdir(), 'harness-redis-'));
  const path = join(folder, 'socket');
  const server = execa(program, ['--port', '0', '--unixsocket', path, '--save', '', ...options], { reject: false });
  const connections: Redis[] = [];
  onTestFinished(async () => {
    for (const connection of connections) connection.disconnect();
    server.kill();
    await server;
    rmSync(folder, { recursive: true });
  });
  await vi.waitUntil(() => existsSync(path), 60_000);
  return () => {
    const connection = new Redis(path, { protocol: 2 });
    connections.push(connection);
    return connection;
  };
}

export async function reasonWithoutCommand(program: string, command: string): Promise<string | undefined> {
  const connect = await socketRedis(program);
  const [info] = await connect().command('INFO', command);
  return info ? undefined : `this ${program} has no command ${command}: put a newer one into HARNESS_SERVERS`;
}

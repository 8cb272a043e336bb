/** Tests from end to end that a race is found wherever it leaves its damage, and that unread data gives no pass. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { Sandbox } from '../../testing/cli.ts';
import { backendTarget, type Case } from '../../testing/episodes/backend-target.ts';
import { reasonWithoutCommand } from '../../testing/servers/socket-redis.ts';
import { reasonWithout } from '../../testing/sim/server/servers.ts';

interface Content extends Omit<Case, 'races' | 'needs'> {
  readonly code: number;
  readonly because?: string;
  readonly needs?: string;
  /** Of the services. */
  readonly options?: object;
  readonly database?: readonly string[];
  readonly environment?: object;
  /** A second server of PostgreSQL. */
  readonly other?: { readonly database: readonly string[]; readonly schema: string };
}

const FOLDER = fileURLToPath(new URL('../../testing/episodes/backends', import.meta.url));
const { CONTENTS }: { CONTENTS: Record<string, Content> } = await import(join(FOLDER, 'contents.mjs'));
const sandbox = new Sandbox();

const obstacle = reasonWithout('postgres') ?? reasonWithout('redis-server');
describe.skipIf(obstacle)(obstacle ?? 'contents', () => {
  for (const [name, { needs, because, options, database, environment, other, ...one }] of Object.entries(CONTENTS)) {
    test(`${name} exits with ${one.code}`, async ({ skip }) => {
      const reason = needs && (await reasonWithoutCommand('redis-server', needs));
      if (reason) skip(reason);
      const schema = sandbox.write('schema.sql', readFileSync(join(FOLDER, 'schema.sql'), 'utf8') + (one.schema ?? ''));
      const target = backendTarget(name, { ...one, races: [] }, { folder: FOLDER, schema });
      const services = {
        ...target.services,
        db: { ...target.services.db, database },
        ...(other && { other: { use: 'postgres', ...other, schema: sandbox.write('other.sql', other.schema) } }),
        ...(options && { kv: { use: 'redis', options } }),
      };
      const file = sandbox.write(
        'contents.json',
        JSON.stringify({ ...target, services, environment: { ...target.environment, ...environment } }),
      );
      const { code, result } = await sandbox.json(`test --target ${file} --episodes 20 --no-shrink`);
      const { races = [], doubt } = result.tested?.episodes?.serial ?? {};
      expect([code, races[0]?.kind, doubt], JSON.stringify(races)).toEqual([
        one.code,
        one.code === 1 ? 'data' : undefined,
        because && expect.stringContaining(because),
      ]);
    });
  }
});

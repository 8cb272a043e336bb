/** Cases for disk faults: power failures, and slow, failing and full disks. */
import { expect } from 'vitest';
import { faultsOf } from '../environments/environments.ts';
import { type Case, LOST_MS } from './case.ts';

export const diskCases: readonly Case[] = [
  {
    name: 'a power failure loses exactly the un-synced writes',
    needs: ['disk', 'process'],
    async run({ cluster, commander }) {
      await commander.call('n1', { do: 'append', file: 'log', text: 'kept,', sync: true });
      await commander.call('n1', { do: 'append', file: 'log', text: 'lost,', sync: false });
      await commander.call('n1', { do: 'replace', file: 'state', text: 'lost', sync: false });
      expect(await commander.call('n1', { do: 'read', file: 'log' })).toEqual({ text: 'kept,lost,' });
      expect(await faultsOf(cluster, 'disk').loseUnsynced('n1')).toBe(2);
      expect(await faultsOf(cluster, 'disk').loseUnsynced('n1')).toBe(0);
      await faultsOf(cluster, 'process').start('n1');
      expect(await commander.call('n1', { do: 'read', file: 'log' })).toEqual({ text: 'kept,' });
      expect(await commander.call('n1', { do: 'read', file: 'state' })).toEqual({});
    },
  },
  {
    name: 'a power failure of a paused node counts its lost writes',
    needs: ['disk', 'pause', 'process'],
    async run({ cluster, commander }) {
      await commander.call('n1', { do: 'append', file: 'log', text: 'lost,', sync: false });
      await faultsOf(cluster, 'pause').pause('n1');
      expect(await faultsOf(cluster, 'disk').powerFailure?.('n1', 'lose')).toMatchObject({ writes: 1, bytes: 5 });
      expect(cluster.view()).toMatchObject({ up: ['n2', 'n3'], paused: [] });
    },
  },
  {
    name: 'a torn write keeps the synced data and a part of itself',
    needs: ['disk', 'process'],
    async run({ cluster, commander }) {
      const torn = 'x'.repeat(100);
      await commander.call('n1', { do: 'append', file: 'log', text: 'kept,', sync: true });
      await commander.call('n1', { do: 'append', file: 'log', text: torn, sync: false });
      const lost = await faultsOf(cluster, 'disk').tearUnsynced('n1');
      expect(lost).toBeGreaterThan(0);
      expect(lost).toBeLessThan(100);
      await faultsOf(cluster, 'process').start('n1');
      const { text } = (await commander.call('n1', { do: 'read', file: 'log' })) ?? {};
      expect(text).toBe(`kept,${torn.slice(lost)}`);
    },
  },
  {
    name: 'a damaged file stays damaged, and the node may end because of it',
    needs: ['file', 'process'],
    async run({ cluster, commander }) {
      const { corrupt, ended } = faultsOf(cluster, 'file');
      const text = 'x'.repeat(10_000);
      await commander.call('n1', { do: 'append', file: 'log', text, sync: true });
      expect(await corrupt('n1', 'truncated', 1)).toMatch(/log: everything after byte \d+ is missing$/);
      expect(cluster.view().up).not.toContain('n1');
      expect(await corrupt('n1', 'truncated', 1)).toBeUndefined();
      await faultsOf(cluster, 'process').start('n1');
      const left = (await commander.call('n1', { do: 'read', file: 'log' }))?.text ?? '';
      expect(left.length).toBeLessThan(text.length);
      expect(text.startsWith(left)).toBe(true);
      expect(await ended()).toEqual([]);
      await commander.call('n1', { do: 'throw', text: 'bad log' }, LOST_MS);
      expect(await ended()).toEqual(['n1']);
      expect(cluster.report().crashes).toEqual([]);
    },
  },
  {
    name: 'a slow disk delays syncs and counts them',
    needs: ['disk'],
    async run({ cluster, commander }) {
      const { slowSync } = faultsOf(cluster, 'disk');
      await slowSync('n1', 150);
      const before = cluster.clock.now();
      await commander.call('n1', { do: 'append', file: 'log', text: 'x', sync: true });
      expect(cluster.clock.now() - before).toBeGreaterThanOrEqual(150e6);
      expect(await slowSync('n1', 0)).toBe(1);
      expect(await slowSync('n1', 0)).toBe(0);
    },
  },
  {
    name: 'a disk that hangs ends its syncs when it is healed',
    needs: ['disk'],
    async run({ cluster, commander, sleep }) {
      const { hang } = faultsOf(cluster, 'disk');
      await hang?.('n1', true);
      const answer = commander.call('n1', { do: 'append', file: 'log', text: 'x', sync: true });
      expect(await Promise.race([answer, sleep(LOST_MS)])).toBeUndefined();
      expect(await commander.call('n1', { do: 'read', file: 'log' })).toEqual({ text: 'x' });
      expect(await hang?.('n1', false)).toBe(1);
      expect(await answer).toEqual({});
    },
  },
  {
    name: 'a failed sync returns an error, and the next one covers its writes',
    needs: ['disk', 'process'],
    async run({ cluster, commander }) {
      const { failSync, loseUnsynced } = faultsOf(cluster, 'disk');
      await failSync('n1', 1);
      const failed = await commander.call('n1', { do: 'append', file: 'log', text: 'a', sync: true });
      expect(failed?.error).toMatch(/sync failed/);
      expect(await failSync('n1', 0)).toBe(1);
      expect(await commander.call('n1', { do: 'append', file: 'log', text: 'b', sync: true })).toEqual({});
      expect(await loseUnsynced('n1')).toBe(0);
      await faultsOf(cluster, 'process').start('n1');
      expect(await commander.call('n1', { do: 'read', file: 'log' })).toEqual({ text: 'ab' });
    },
  },
  {
    name: 'a full disk refuses syncs and keeps its data, until there is space again',
    needs: ['disk', 'process'],
    async run({ cluster, commander }) {
      const { full, failSync, loseUnsynced, tearUnsynced } = faultsOf(cluster, 'disk');
      const append = (text: string) => commander.call('n1', { do: 'append', file: 'log', text, sync: true });
      const log = async () => (await commander.call('n1', { do: 'read', file: 'log' }))?.text;
      expect(await append('a')).toEqual({});
      expect(await full('n1', true)).toBe(0);
      expect((await append('bb'))?.error).toMatch(/^sync failed: ENOSPC: no space left on device/);
      expect((await append('cc'))?.error).toMatch(/ENOSPC/);
      expect(await log()).toBe('abbcc');
      // The disk stays full for the next process, and no part of a write was stored.
      expect(await tearUnsynced('n1')).toBe(4);
      await faultsOf(cluster, 'process').start('n1');
      expect(await log()).toBe('a');
      expect((await append('d'))?.error).toMatch(/ENOSPC/);
      expect(await full('n1', false)).toBe(3);
      expect(await append('e')).toEqual({});
      expect(await full('n1', false)).toBe(0);
      expect(await failSync('n1', 0)).toBe(0);
      expect(await loseUnsynced('n1')).toBe(0);
      await faultsOf(cluster, 'process').start('n1');
      expect(await log()).toBe('ade');
    },
  },
];

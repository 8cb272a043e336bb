/** The history of campaigns with other processes: beside them, after a kill, and on disks that refuse to write. */
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { storedCampaign as campaign } from '../testing/stored-campaign.ts';
import { addCampaign, HISTORY, readStoredCampaigns } from './database.ts';

let store = '';
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), 'harness-history-'));
});
afterEach(() => {
  chmodSync(store, 0o700);
  rmSync(store, { recursive: true, force: true });
});

/** The words of a process that runs `body`. Its `add` returns the refusal, and `names` lists the stored campaigns. */
const program = (body: string): readonly string[] => [
  '--input-type=module',
  '--eval',
  `import { addCampaign, readStoredCampaigns } from '${new URL('../../dist/harness/campaign/database.js', import.meta.url)}';
  import { storedCampaign } from '${new URL('../testing/stored-campaign.ts', import.meta.url)}';
  const store = ${JSON.stringify(store)};
  const names = () => readStoredCampaigns(store).map(({ name }) => name).join();
  function add(night) {
    try {
      addCampaign(store, storedCampaign(night));
      return 'added';
    } catch (error) {
      return error.name + ': ' + error.message;
    }
  }
  ${body}`,
];

test('campaigns that begin together in a new store read and add their nights side by side', async () => {
  const writers = [0, 1, 2].map((first) =>
    execa(
      process.execPath,
      program(`for (let night = ${first}; night < 18; night += 3) { names(); console.log(add(night)); }`),
      { lines: true },
    ),
  );
  expect((await Promise.all(writers)).flatMap(({ stdout }) => stdout)).toEqual(Array(18).fill('added'));
  expect(readStoredCampaigns(store)).toEqual(Array.from({ length: 18 }, (_, night) => campaign(night)));
});

test.each(['reader', 'writer'])('the next %s undoes the write of a killed process', async (next) => {
  const path = join(store, HISTORY);
  addCampaign(store, campaign(1));
  const before = readFileSync(path);
  // With a small cache, SQLite writes to the file before the commit.
  const killed = program(`
    const database = new (await import('node:sqlite')).DatabaseSync(${JSON.stringify(path)});
    database.exec('pragma cache_size = 1; begin; delete from campaign; update night set fields = zeroblob(1000000)');
    process.kill(process.pid, 'SIGKILL');`);
  await expect(execa(process.execPath, killed)).rejects.toMatchObject({ signal: 'SIGKILL' });
  expect(readFileSync(path).subarray(0, before.length).equals(before)).toBe(false);
  if (next === 'writer') addCampaign(store, campaign(2));
  expect(readStoredCampaigns(store)).toEqual(next === 'writer' ? [campaign(1), campaign(2)] : [campaign(1)]);
  expect(existsSync(`${path}-journal`)).toBe(false);
});

test('a store that the user may not write is read, and a campaign names the cause', async () => {
  addCampaign(store, campaign(1));
  chmodSync(join(store, HISTORY), 0o444);
  chmodSync(store, 0o555);
  const { stdout } = await execa(
    process.execPath,
    program(`if (process.getuid() === 0) process.setuid(65534); console.log(names()); console.log(add(2));`),
    { lines: true },
  );
  expect(stdout).toEqual(['night-1', expect.stringMatching(/^UserError: cannot write \S+: permission denied;/)]);
});

const MOUNTS = ['--user', '--map-root-user', '--mount'];
const canMount = !(await execa('unshare', [...MOUNTS, 'mount', '-t', 'tmpfs', 'disk', tmpdir()], { reject: false }))
  .failed;

describe.runIf(canMount)('on a disk of its own (needs user namespaces)', () => {
  const FULL = expect.stringMatching(
    /^UserError: cannot write \S+: the disk is full; free some space or choose [^;]+$/,
  );
  const FILL = `sh('cat /dev/zero > filler || true');`;

  async function linesOf(body: string): Promise<readonly string[]> {
    const onDisk = program(`
      const { execSync } = await import('node:child_process');
      const sh = (command) => execSync(command, { cwd: store, stdio: 'pipe' });
      sh('mount -t tmpfs -o size=256k disk "$PWD"');
      ${body}`);
    return (await execa('unshare', [...MOUNTS, process.execPath, ...onDisk], { lines: true })).stdout;
  }

  test('a read-only file system is read, and a campaign names it', async () => {
    const body = `add(1); sh('mount -o remount,bind,ro "$PWD"'); console.log(names()); console.log(add(2));`;
    expect(await linesOf(body)).toEqual(['night-1', expect.stringContaining('the file system is read-only;')]);
  });

  test('a full disk keeps its campaigns, and the next one names the disk', async () => {
    expect(await linesOf(`add(1); ${FILL} console.log(add(2)); console.log(names());`)).toEqual([FULL, 'night-1']);
  });

  test('a disk that was full in the first night takes the second', async () => {
    const body = `${FILL} console.log(add(1)); sh('rm filler'); console.log(add(2)); console.log(names());`;
    expect(await linesOf(body)).toEqual([FULL, 'added', 'night-2']);
  });
});

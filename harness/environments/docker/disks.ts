/**
 * The disks of services in containers, if the run needs disk faults. They are the same as those of local services: FUSE
 * file systems, mounted on this machine. The containers of a node use the folder instead of a volume. The engine binds it
 * at each start, so it finds the disk that was mounted again after a power failure.
 */
import { chmodSync, chownSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Headers } from 'tar-fs';
import type { NodeId } from '../../../targets/runtime.ts';
import type { DeployRequest } from '../environment.ts';
import { chooseDisks, type DiskChoice, findDiskObstacle } from '../local/disk/node-disk.ts';
import type { Engine, EngineRun } from './engine.ts';

interface DiskContent {
  readonly engine: Engine;
  readonly run: EngineRun;
  readonly image: string;
  /** The folder in the image that the disk replaces. */
  readonly directory: string;
}

/** Returns the reason if disks cannot be mounted for containers. Whether the engine sees them is known only later. */
export const whyNoDisks = async (): Promise<string | undefined> =>
  process.getuid?.() === 0 ? findDiskObstacle() : 'only root can mount disks for containers: run the harness as root';

/** Mounts the disks below `folder`. */
export async function openDisks(
  request: DeployRequest,
  { folder, contentOf }: { readonly folder: string; contentOf(node: NodeId): DiskContent },
): Promise<DiskChoice> {
  if (request.neededFaults?.has('disk') !== true) return { ok: false, reason: 'the run was started without them' };
  const obstacle = await whyNoDisks();
  if (obstacle !== undefined) return { ok: false, reason: obstacle };
  const choice = await chooseDisks(
    request,
    (node) => join(folder, node),
    (node) => contentOf(node).directory,
  );
  if (!choice.ok) return choice;
  const disks = [...choice.disks.values()];
  const areVisible = await Promise.all(
    [...choice.disks].map(([node, disk]) => fillDisk(disk.directory, contentOf(node))),
  );
  if (areVisible.every(Boolean)) return choice;
  for (const disk of disks) await disk.close();
  const reason =
    'the container engine does not see disks that the harness mounts: run both directly on the same machine, not in a container or virtual machine';
  return { ok: false, reason };
}

/** Where the container that is never started has the disk. */
const DISK = '/harness-disk';
const MARK = 'harness-mark';

/**
 * Replaces the files on a disk by those that the image has in its directory, as the engine does for new volumes. Returns
 * false if the engine does not see the disk.
 */
export async function fillDisk(disk: string, { engine, run, image, directory }: DiskContent): Promise<boolean> {
  const { extract } = await import('tar-fs');
  for (const name of readdirSync(disk)) rmSync(join(disk, name), { recursive: true });
  writeFileSync(join(disk, MARK), '');
  const container = await engine.docker.createContainer({
    Image: image,
    Cmd: ['none'],
    Labels: run.labels(),
    HostConfig: { Binds: [`${disk}:${DISK}`] },
  });
  // tar-fs does not change the folder into which it extracts, but servers that are not root have to write there.
  const applyToRoot = (header: Headers): Headers => {
    if (header.name === '') {
      chownSync(disk, header.uid ?? 0, header.gid ?? 0);
      chmodSync(disk, header.mode ?? 0o755);
    }
    return header;
  };
  const archiveOf = (path: string) =>
    container.getArchive({ path }).catch((error: { readonly statusCode?: number }) => {
      if (error.statusCode === 404) return undefined;
      throw error;
    });
  try {
    const mark = await archiveOf(`${DISK}/${MARK}`);
    mark?.resume();
    rmSync(join(disk, MARK));
    const files = await archiveOf(directory);
    if (files !== undefined) await pipeline(files, extract(disk, { strip: 1, map: applyToRoot }));
    return mark !== undefined;
  } finally {
    await container.remove({ force: true, v: true });
  }
}

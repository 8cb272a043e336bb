/**
 * Sets clocks in containers: through the vDSO if this machine can access the processes of the engine, otherwise with
 * libfaketime, which is in the image of the harness and works only for programs. The choice is tested on a holder
 * container.
 */
import { readFileSync } from 'node:fs';
import { NS_PER_S } from '../../core/time.ts';
import { clockAdvice, thisPlatform, vdsoPlatformObstacle } from '../platform.ts';
import type { ClockMethod } from '../real/clock-control.ts';
import { OffsetClock } from '../real/clock-control.ts';
import { vdso } from '../real/vdso.ts';
import { IN_IMAGE } from './images.ts';
import type { Holder } from './network.ts';

export type ContainerClocks =
  { readonly ok: true; methodFor(holder: Holder): ClockMethod } | { readonly ok: false; readonly reason: string };

/** `program` says whether the nodes are processes of Node.js. */
export function chooseContainerClock(holder: Holder, program: 'node' | 'other'): ContainerClocks {
  const why = vdsoObstacle(holder);
  if (why === undefined) return { ok: true, methodFor: () => vdso };
  if (program === 'node') return { ok: true, methodFor: faketimeIn };
  return { ok: false, reason: `${why}; and ${clockAdvice(thisPlatform(), program)}` };
}

function vdsoObstacle({ id, pid }: Holder): string | undefined {
  const obstacle = vdsoPlatformObstacle(thisPlatform());
  if (obstacle !== undefined) return obstacle;
  try {
    // If the engine runs on another machine, or the harness in a container, this id belongs to another process.
    if (!readFileSync(`/proc/${pid}/cgroup`, 'latin1').includes(id)) {
      return 'the processes of the container engine are not visible from here';
    }
    vdso.control(pid, '').close();
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/**
 * The file is in the volume of the node, which its holder mounts too. So the clock can be set while the node is down.
 */
const FILE = '/data/clock';

function faketimeIn(holder: Holder): ClockMethod {
  const write = latestOnly((offsetNs: number) => {
    const text = `${offsetNs < 0 ? '-' : '+'}${Math.abs(offsetNs) / NS_PER_S}`;
    // Writes to a temporary file and renames it, because the file can be read at any time.
    return holder.run(`echo '${text}' >${FILE}.new && mv ${FILE}.new ${FILE}`);
  });
  return {
    environment() {
      write(0);
      return {
        LD_PRELOAD: IN_IMAGE.faketime,
        FAKETIME_TIMESTAMP_FILE: FILE,
        FAKETIME_NO_CACHE: '1',
        // Node.js aborts when its monotonic clock goes backward.
        FAKETIME_DONT_FAKE_MONOTONIC: '1',
        DONT_FAKE_MONOTONIC: '1',
      };
    },
    control: (pid) => new OffsetClock(() => ({ write, release: () => undefined }), pid),
  };
}

/** Writes one value at a time. If new values arrive during a write, only the latest one is written next. */
function latestOnly<T>(write: (value: T) => Promise<unknown>): (value: T) => true {
  let waiting: readonly T[] = [];
  let isWriting = false;
  const writeAll = async (): Promise<void> => {
    isWriting = true;
    for (let [value] = waiting; value !== undefined; [value] = waiting) {
      waiting = [];
      // Fails if the holder is gone. Then there is no clock to set.
      await write(value).catch(() => undefined);
    }
    isWriting = false;
  };
  return (value) => {
    waiting = [value];
    if (!isWriting) void writeAll();
    return true;
  };
}

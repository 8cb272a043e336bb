/** Memory that processes share without a name on the disk: memfd, /dev/zero, and the segments of System V. */
import { type CallTable, withPaths } from '../call.ts';
import { Inode } from '../inode.ts';
import { fail, MACHINE, MAP, O, PROT, pack, S, unsupported } from '../linux.ts';
import { OpenFile } from '../open-file.ts';
import type { System } from '../system.ts';

const IPC = { CREATE: 0o1000, EXCLUSIVE: 0o2000, READ_ONLY: 0o1_0000, REMOVE: 0, STATUS: 2 } as const;
const MFD_CLOEXEC = 1;

interface Segment {
  key: number;
  readonly inode: Inode;
  readonly creator: number;
}

export function sharedMemoryCalls(system: System): CallTable {
  const { channel, tree, objects } = system;
  const segments = new Map<number, Segment>();
  const segmentOf = (id: number): Segment => {
    const segment = segments.get(id);
    return segment !== undefined && segment.inode.links + segment.inode.opens > 0 ? segment : fail('EINVAL');
  };
  return {
    memfd_create: withPaths([0], (call) => {
      const inode = new Inode(S.REG | 0o777, { name: `memfd:${call.path()}`, links: 0, isVolatile: true });
      return new OpenFile(system, inode, O.RDWR).handOver(call.int(1) & MFD_CLOEXEC ? O.CLOEXEC : 0);
    }),
    mmap(call) {
      const device = objects.at(call.objectAt(4));
      if (!(device instanceof OpenFile && device.inode.path === '/dev/zero')) fail('ENODEV');
      channel.send('map', [call.long(0), call.long(1), call.int(2), call.int(3) | MAP.ANONYMOUS, -1, 0]);
      return 'last';
    },
    shmget(call) {
      const [key, size, flags] = [call.int(0), call.long(1), call.int(2)];
      const known = [...segments].find(([, segment]) => key !== 0 && segment.key === key);
      if (known !== undefined && flags & IPC.CREATE && flags & IPC.EXCLUSIVE) fail('EEXIST');
      if (known !== undefined) return size > known[1].inode.size ? fail('EINVAL') : known[0];
      if (key !== 0 && !(flags & IPC.CREATE)) fail('ENOENT');
      if (size <= 0) fail('EINVAL');
      const inode = new Inode(S.REG | (flags & 0o777), { size, isVolatile: true });
      return segments.set(segments.size + 1, { key, inode, creator: call.processId }).size;
    },
    shmat(call) {
      const { inode } = segmentOf(call.int(0));
      const [file, address] = [new OpenFile(system, inode, O.RDWR), call.long(1)];
      const protection = PROT.READ | (call.int(2) & IPC.READ_ONLY ? 0 : PROT.WRITE);
      channel.send('map', [address, inode.size, protection, MAP.SHARED | (address && MAP.FIXED), file.index, 0]);
      file.drop();
      return 'last';
    },
    shmdt(call) {
      channel.send('unmap', [call.long(0)]);
      return 0;
    },
    shmctl(call) {
      const segment = segmentOf(call.int(0));
      const { key, inode, creator } = segment;
      if (call.int(1) === IPC.STATUS) {
        const users = objects.referencesTo((one) => one instanceof OpenFile && one.inode === inode);
        const permissions = pack('444444888', key, ...Array<number>(4).fill(MACHINE.user), inode.mode & 0o777);
        return call.write(
          2,
          Buffer.concat([permissions, pack('888844888', inode.size, 0, 0, 0, creator, creator, users)]),
        );
      }
      if (call.int(1) !== IPC.REMOVE) unsupported(`with the command ${call.int(1)}`);
      [segment.key, inode.links] = [0, 0];
      tree.freeIfUnused(inode);
      return 0;
    },
  };
}

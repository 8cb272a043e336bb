/** Reads the processor time of all processes that this one has started, with their own children, from /proc. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** The unit of times in /proc, which is the same on all machines. */
const TICKS_PER_SECOND = 100;
const POLL_MS = 50;

/**
 * The seconds that they use until the work has ended, or until that is enough. A parent gets the time of a child that it
 * waits for, but the sessions of a killed server are orphans. So it also adds up what each process had when it was last seen.
 */
export async function measured(work: Promise<unknown>, isEnough = (_seconds: number) => false): Promise<number> {
  const ended = work.then(() => true);
  const before = ticksOf(String(process.pid)).children;
  const lastSeen = new Map<string, number>();
  for (let hasEnded = false; ; hasEnded = await Promise.race([ended, sleep(POLL_MS, false)])) {
    let inTree = ticksOf(String(process.pid)).children - before;
    for (const id of descendantsOf(String(process.pid))) {
      const { own, children } = ticksOf(id);
      lastSeen.set(id, Math.max(own, lastSeen.get(id) ?? 0));
      inTree += own + children;
    }
    const seconds =
      Math.max(
        inTree,
        [...lastSeen.values()].reduce((sum, one) => sum + one, 0),
      ) / TICKS_PER_SECOND;
    if (hasEnded || isEnough(seconds)) return seconds;
  }
}

/** See proc(5): fields 14 to 17 of `stat`. */
function ticksOf(id: string): { readonly own: number; readonly children: number } {
  const fields = unlessGone(() => readFileSync(`/proc/${id}/stat`, 'latin1').split(') ').at(-1)?.split(' ') ?? []);
  const [user = 0, system = 0, childrenUser = 0, childrenSystem = 0] = fields.slice(11, 15).map(Number);
  return { own: user + system, children: childrenUser + childrenSystem };
}

const descendantsOf = (id: string): readonly string[] =>
  unlessGone(() => readdirSync(`/proc/${id}/task`))
    .flatMap((task) =>
      unlessGone(() => readFileSync(`/proc/${id}/task/${task}/children`, 'latin1').match(/\d+/g) ?? []),
    )
    .flatMap((child) => [child, ...descendantsOf(child)]);

function unlessGone(read: () => readonly string[]): readonly string[] {
  try {
    return read();
  } catch {
    return [];
  }
}

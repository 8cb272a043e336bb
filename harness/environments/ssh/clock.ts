/**
 * Clock faults that set the real clock of a machine with `date`, for all of its programs. The runner computes the
 * offset, and the machine follows in steps. The agent restores the time when it heals.
 */
import { nsToMs } from '../../core/time.ts';
import { type ClockWriter, OffsetClock } from '../real/clock-control.ts';
import { MachineClock } from '../real/machine.ts';
import { type Channel, ScriptFailed } from './channel.ts';
import { notRoot, ownBootId, type RemoteMachine } from './machines.ts';

/** Why the clock of this machine must not or cannot be set. */
export async function clockObstacle(
  machine: RemoteMachine,
  all: readonly RemoteMachine[],
): Promise<string | undefined> {
  const { channel, bootId } = machine;
  if (!machine.isRoot) return notRoot(machine);
  const other = all.find((one) => one !== machine && one.bootId === bootId)?.channel.name;
  const sharer = bootId === ownBootId() ? 'this machine' : other;
  if (sharer !== undefined) return `${channel.name} has the same kernel as ${sharer}, and so the same clock`;
  const now = await channel.run('date +%s%3N; true');
  return /^\d{13}$/.test(now) ? undefined : `date on ${channel.name} knows no milliseconds: install GNU's coreutils`;
}

const UNDO = '"$folder/undo-clock"';

/** Notes the true time for the agent, and sets the clock to it on trial. Resolves with the reason if that fails. */
export async function takeOverClock({ channel }: RemoteMachine): Promise<string | undefined> {
  const trial = `echo "set_clock $(($(date +%s%3N) - $(uptime_ms)))" >${UNDO} && . ${UNDO}`;
  try {
    await channel.run(`${trial} || { rm -f ${UNDO}; false; }`);
    return undefined;
  } catch (error) {
    if (error instanceof ScriptFailed) return `the clock of ${channel.name} cannot be set: ${error.message}`;
    throw error;
  }
}

/** Stands for all processes of the machine. The method below does not use it. */
const WHOLE_MACHINE = Number.NaN;

/** Needs `takeOverClock`. It belongs to the machine, so it stays wrong while the processes of the node come and go. */
export class HostClock extends MachineClock {
  constructor(channel: Channel, onFailure: (why: string) => void) {
    const writer = new DateWriter(channel, onFailure);
    super({ environment: () => ({}), control: () => new OffsetClock(() => writer, WHOLE_MACHINE) }, '', {
      onMissed: onFailure,
    });
    super.attach([WHOLE_MACHINE]);
  }

  override attach(): void {}

  override detach(): void {}
}

class DateWriter implements ClockWriter {
  readonly #channel: Channel;
  readonly #onFailure: (why: string) => void;
  #wantedMs = 0;
  #sentMs = 0;
  #isSending = false;
  #hasFailed = false;

  constructor(channel: Channel, onFailure: (why: string) => void) {
    this.#channel = channel;
    this.#onFailure = onFailure;
  }

  write(offsetNs: number): boolean {
    this.#wantedMs = Math.round(nsToMs(offsetNs));
    if (!this.#isSending) void this.#send();
    return !this.#hasFailed;
  }

  release(): void {}

  /** One change at a time. A slow link skips those in between. */
  async #send(): Promise<void> {
    this.#isSending = true;
    try {
      while (this.#sentMs !== this.#wantedMs && !this.#hasFailed) {
        this.#sentMs = this.#wantedMs;
        await this.#channel.run(`read -r _ boot_ms <${UNDO} && set_clock $((boot_ms + ${this.#sentMs}))`);
      }
    } catch (error) {
      this.#hasFailed = true;
      if (error instanceof ScriptFailed)
        this.#onFailure(`The clock of ${this.#channel.name} was not set: ${error.message}.`);
    } finally {
      this.#isSending = false;
    }
  }
}

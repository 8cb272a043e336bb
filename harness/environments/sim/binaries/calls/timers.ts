/** The timers that send a signal or make a descriptor readable. Sleeps and timeouts stay in the native layer. */
import type { Timer } from '../../../../../targets/runtime.ts';
import { NS_PER_MS, NS_PER_S } from '../../../../core/time.ts';
import type { Answer, Call, CallTable } from '../call.ts';
import { fail, longs, POLL, pack, readTime, SIGNALS, timeFields, unsupported } from '../linux.ts';
import { OpenObject } from '../objects.ts';
import type { System } from '../system.ts';
import { flagsOfNew } from './descriptors.ts';

const CLOCK = { REALTIME: 0, MONOTONIC: 1, BOOTTIME: 7 } as const;
const NOTIFY = { NONE: 1, THREAD_ID: 4 } as const;
const [IS_ABSOLUTE, SI_TIMER, SI_KERNEL, MICROSECONDS] = [1, -2, 0x80, 1000];

class Countdown {
  readonly #system: System;
  readonly #clock: number;
  readonly #fire: (times: number) => void;
  #deadlineNs = 0;
  #periodNs = 0;
  #timer: Timer | undefined;

  constructor(system: System, clock: number, fire: (times: number) => void) {
    if (!Object.values<number>(CLOCK).includes(clock)) unsupported(`on the clock ${clock}`);
    this.#system = system;
    this.#clock = clock;
    this.#fire = fire;
  }

  /** An itimerspec, or an itimerval if the unit is a microsecond. */
  get(unitNs = 1): Buffer {
    this.catchUp();
    const leftNs = this.#timer === undefined ? 0 : Math.max(unitNs, this.#deadlineNs - this.#system.nowNs());
    return longs(...timeFields(this.#periodNs, unitNs), ...timeFields(leftNs, unitNs));
  }

  /** Returns the times before. */
  set(times: Buffer, { flags = 0, unitNs = 1 } = {}): Buffer {
    const [before, periodNs, ns] = [this.get(unitNs), readTime(times, 0, unitNs), readTime(times, 16, unitNs)];
    const nowNs = this.#system.nowNs();
    const shownNs = this.#clock === CLOCK.REALTIME ? this.#system.wallMs() * NS_PER_MS : nowNs;
    this.cancel();
    this.#periodNs = periodNs;
    if (ns > 0) this.#start(nowNs + (flags & IS_ABSOLUTE ? ns - shownNs : ns));
    return before;
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** The deadline may pass within a turn, before the timer of the host can fire. */
  catchUp(): void {
    if (this.#timer !== undefined && this.#deadlineNs <= this.#system.nowNs()) this.#expire();
  }

  #start(deadlineNs: number): void {
    this.#deadlineNs = deadlineNs;
    this.#timer = this.#system.at(deadlineNs, () => this.#expire());
  }

  #expire(): void {
    const lateNs = Math.max(0, this.#system.nowNs() - this.#deadlineNs);
    const times = 1 + (this.#periodNs && Math.floor(lateNs / this.#periodNs));
    this.cancel();
    if (this.#periodNs > 0) this.#start(this.#deadlineNs + times * this.#periodNs);
    this.#fire(times);
  }
}

class TimerDescriptor extends OpenObject {
  readonly countdown: Countdown;
  #count = 0;

  constructor(system: System, clock: number, flags: number) {
    super(system.objects, { flags });
    this.countdown = new Countdown(system, clock, (times) => this.setCount(this.#count + times));
  }

  setCount(count: number): void {
    this.#count = count;
    this.setState(0, count && POLL.IN);
  }

  override read(call: Call): Answer {
    if (call.long(2) < 8) fail('EINVAL');
    this.countdown.catchUp();
    if (this.#count === 0) return call.wait();
    call.write(1, longs(this.#count));
    this.setCount(0);
    return 8;
  }

  override released(): void {
    this.countdown.cancel();
  }
}

export const timerCalls = (system: System): CallTable => ({
  ...alarmCalls(system),
  ...posixTimerCalls(system),
  timerfd_create: (call) => new TimerDescriptor(system, call.int(0), flagsOfNew(call.int(1))).handOver(call.int(1)),
  timerfd_gettime: (call) => call.write(1, system.objects.of(call, TimerDescriptor).countdown.get()),
  timerfd_settime(call) {
    const timer = system.objects.of(call, TimerDescriptor);
    if (call.int(1) & ~IS_ABSOLUTE) unsupported(`with the flags ${call.int(1)}`);
    call.write(3, timer.countdown.set(call.read(2, 32), { flags: call.int(1) }));
    timer.setCount(0);
    timer.countdown.catchUp();
    return 0;
  },
});

function alarmCalls(system: System): CallTable {
  const { processes } = system;
  const alarms = new Map<number, Countdown>();
  processes.onLeave.push(({ id }, how) => {
    if (how === 'exec') return;
    alarms.get(id)?.cancel();
    alarms.delete(id);
  });
  const alarmOf = ({ processId }: Call, which = 0): Countdown => {
    if (which !== 0) unsupported('on a clock of processor time');
    const ring = (): void => processes.signal(processId, SIGNALS.SIGALRM, { code: SI_KERNEL });
    return alarms.getOrInsertComputed(processId, () => new Countdown(system, CLOCK.MONOTONIC, ring));
  };
  return {
    alarm(call) {
      const leftNs = readTime(alarmOf(call).set(longs(0, 0, call.int(0) >>> 0, 0)), 16);
      return leftNs && Math.max(1, Math.round(leftNs / NS_PER_S));
    },
    getitimer: (call) => call.write(1, alarmOf(call, call.int(0)).get(MICROSECONDS)),
    setitimer: (call) => call.write(2, alarmOf(call, call.int(0)).set(call.read(1, 32), { unitNs: MICROSECONDS })),
  };
}

function posixTimerCalls(system: System): CallTable {
  const { processes } = system;
  const timers = new Map<number, { readonly owner: number; readonly countdown: Countdown }>();
  let lastId = 0;
  const remove = (id: number): 0 => {
    timers.get(id)?.countdown.cancel();
    timers.delete(id);
    return 0;
  };
  processes.onLeave.push((process) => {
    for (const [id, { owner }] of timers) if (owner === process.id) remove(id);
  });
  const timerOf = (call: Call): Countdown => {
    const timer = timers.get(call.int(0));
    return timer?.owner === call.processId ? timer.countdown : fail('EINVAL');
  };
  return {
    timer_create(call) {
      const [id, owner] = [++lastId, call.processId];
      const event = call.long(1) === 0 ? pack('8444', id, SIGNALS.SIGALRM) : call.read(1, 20);
      const notify = event.readInt32LE(12);
      const signal = notify === NOTIFY.NONE ? 0 : event.readUInt32LE(8);
      if (signal > 64) fail('EINVAL');
      const thread = notify === NOTIFY.THREAD_ID ? event.readInt32LE(16) : 0;
      const details = { thread, code: SI_TIMER, sender: id, value: event.readBigInt64LE(0) };
      timers.set(id, {
        owner,
        countdown: new Countdown(system, call.int(0), () => processes.signal(owner, signal, details)),
      });
      return call.write(2, pack('4', id));
    },
    timer_settime: (call) => call.write(3, timerOf(call).set(call.read(2, 32), { flags: call.int(1) })),
    timer_gettime: (call) => call.write(1, timerOf(call).get()),
    timer_delete: (call) => timerOf(call) && remove(call.int(0)),
  };
}

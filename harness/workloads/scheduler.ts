/**
 * The scheduler workload: three schedulers have the same list of jobs. Each tries to run every job when it is due,
 * under the lock of the job, unless the job is already done. Every job must have its effect exactly once. At the end,
 * every client must run a job of its own and see its effect.
 */
import { exactlyOnce } from '../../checkers/locks/effects.ts';
import type { Invocation } from '../../histories/op.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import { msToNs } from '../core/time.ts';
import type { Generator, GeneratorContext, GeneratorEvent, Next } from '../generators/generator.ts';
import { any, onThreads } from '../generators/threads.ts';
import { finalLeasedWork, leasedKeys, ttlOf } from './lock.ts';
import type { Workload } from './workload.ts';

type JobOps = Pick<LockServiceOps, 'runJob' | 'read'>;

const SCHEDULERS = [0, 1, 2] as const;
/**
 * In this time, `keyCount` jobs become due. Each job causes at least six operations: three schedulers run it and read
 * it.
 */
const ROUND_MS = 500;

export const schedulerWorkload: Workload<JobOps> = {
  name: 'scheduler',
  summary: 'Three schedulers try to run the same jobs: each job must have its effect exactly once.',
  inputs: ({ lease, resource }) => ({ runJob: lease, read: resource }),
  generator({ keyCount, settings }) {
    const options = { ttlMs: ttlOf(settings), periodMs: ROUND_MS / keyCount };
    return any(
      ...SCHEDULERS.map((scheduler) =>
        onThreads((thread) => thread !== 'nemesis' && thread % SCHEDULERS.length === scheduler, jobSchedule(options)),
      ),
    );
  },
  finalGenerator: ({ settings }) => finalLeasedWork('runJob', ttlOf(settings)),
  finalKeys: leasedKeys('runJob', 'read'),
  checkers: () => [exactlyOnce],
};

interface ScheduleOptions {
  readonly ttlMs: number;
  /** The time between two jobs. */
  readonly periodMs: number;
}

type JobInvocation = Invocation<Pick<LockServiceOps, 'runJob' | 'read'>>;

/** A later operation on a job that was run before. */
interface FollowUp {
  readonly f: 'runJob' | 'read';
  readonly job: string;
  /** The earliest time, in nanoseconds since the run began. */
  readonly at: number;
}

/** In TTLs. After this time, another scheduler has finished the job, or its lock expires soon. */
const RETRY_AFTER = 0.6;
/** In TTLs. After this time, delayed writes of other schedulers have arrived, and a second effect is visible. */
const READ_AFTER = 3;

/**
 * The operations of one scheduler. It runs each job when the job becomes due. If the job is locked by another
 * scheduler, or the outcome is unknown, it retries. If the job is done, it reads the effects some time later.
 */
function jobSchedule(options: ScheduleOptions): Generator<JobInvocation> {
  return new JobSchedule(options, 0, []);
}

class JobSchedule implements Generator<JobInvocation> {
  private readonly options: ScheduleOptions;
  /** The number of the next job. Job n becomes due after n periods. */
  private readonly next: number;
  /** Ordered by time. */
  private readonly followUps: readonly FollowUp[];

  constructor(options: ScheduleOptions, next: number, followUps: readonly FollowUp[]) {
    this.options = options;
    this.next = next;
    this.followUps = followUps;
  }

  op(context: GeneratorContext): Next<JobInvocation> {
    if (context.threads.length === 0) return null;
    if (context.free.length === 0) return { scheduled: 'pending', until: Number.POSITIVE_INFINITY, rest: this };
    const dueAt = msToNs(this.next * this.options.periodMs);
    const [followUp, ...others] = this.followUps;
    const isFollowUp = followUp !== undefined && followUp.at <= dueAt;
    const at = isFollowUp ? followUp.at : dueAt;
    if (at > context.time) return { scheduled: 'pending', until: at, rest: this };
    const thread = context.random.pick(context.free);
    const { f, job }: Omit<FollowUp, 'at'> = isFollowUp ? followUp : { f: 'runJob', job: `job-${this.next}` };
    const owner = String(context.process(thread));
    const { ttlMs } = this.options;
    const op: JobInvocation =
      f === 'read' ? { f, value: { resource: job } } : { f, value: { resource: job, owner, ttlMs } };
    const rest = isFollowUp ? this.with(this.next, others) : this.with(this.next + 1, this.followUps);
    return { scheduled: { thread, time: context.time, op }, rest };
  }

  update(_context: GeneratorContext, { type, time, op }: GeneratorEvent<JobInvocation>): Generator<JobInvocation> {
    if (type === 'invoke') return this;
    if (op.f === 'read' && type === 'ok') return this;
    const wait = type === 'ok' ? READ_AFTER : RETRY_AFTER;
    const f = type === 'ok' ? 'read' : op.f;
    const followUp = { f, job: op.value.resource, at: time + msToNs(this.options.ttlMs * wait) };
    return this.with(
      this.next,
      [...this.followUps, followUp].sort((a, b) => a.at - b.at),
    );
  }

  private with(next: number, followUps: readonly FollowUp[]): JobSchedule {
    return new JobSchedule(this.options, next, followUps);
  }
}

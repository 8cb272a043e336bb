/** Turns the events that a replay has recorded into steps, and decodes their messages. */
import type { Program, Service } from '../../../targets/target.ts';
import { contentIn, namedContent, plainData, plainOutput, plainText, withoutCutSecrets } from '../../core/contents.ts';
import type { JsonObject } from '../../core/json.ts';
import { count } from '../../core/wording.ts';
import type { CausalEvent } from '../../environments/causality.ts';
import { messageKindOf } from '../../environments/sim/message-kind.ts';
import { decodedBy } from '../cause/trace.ts';
import { type ActivityStep, type Entry, inOrder } from './activity.ts';
import type { Content } from './arrivals.ts';
import { flatStatus, statusChange, type Told } from './outline.ts';
import type { ActivityRecorder, Packet } from './recorder.ts';
import { serviceActivity } from './services.ts';

/** Nothing for a message that the list leaves out. A packet may have several calls. */
export type Reader = (bytes: Uint8Array, packet: Packet) => readonly Content[];

export function replayedSteps(recorder: ActivityRecorder, program: Program | Service, told: Told): ActivityStep[] {
  const { read, steps: others } =
    program.kind === 'service' ? serviceActivity(recorder, program) : { read: readerOf(program), steps: [] };
  const contents = new Map<Packet, readonly Content[]>();
  const contentsOf = (packet: Packet): readonly Content[] => {
    const all = contents.getOrInsertComputed(packet, () => read(Buffer.from(packet.body, 'latin1'), packet));
    return isOfWitness(packet, told) ? all.map((one) => ({ ...one, isWitness: true })) : all;
  };
  const sent = (message: number): Entry[] => {
    const packet = recorder.packets[message];
    if (packet === undefined) return [];
    const lost = packet.copies === 0 && packet.lost;
    return contentsOf(packet).map((one) => ({ kind: 'out', peer: packet.to, message, ...one, ...(lost && { lost }) }));
  };
  const statuses = new Map<string, JsonObject>();
  const changeIn = ({ host, status, trigger }: CausalEvent): readonly Entry[] => {
    if (trigger.kind === 'start') statuses.delete(host);
    if (status === undefined) return [];
    const [before = {}, now] = [statuses.get(host), flatStatus({ ...status })];
    statuses.set(host, now);
    return statusChange(before, now);
  };
  const earlier = [...recorder.earlier.values()].map((event) => stepOf(event, changeIn(event)));
  const written = shownWrites(recorder.events.map(({ event }) => event));
  const steps = recorder.events.map(({ event, arrival }) => {
    const received = arrival ? contentsOf(arrival.sent).map((one) => recorder.arrivals.entryOf(arrival, one)) : [];
    return stepOf(event, [
      ...(received.length > 0 ? received : triggerOf(event)),
      ...effectsOf(event, written),
      ...event.sent.flatMap(sent),
      ...changeIn(event),
      ...(event.violations ?? []).map(({ invariant }): Entry => ({ kind: 'breaks', name: invariant })),
      ...(event.error === undefined ? [] : [{ kind: 'fails', text: plainOutput(event.error) } as const]),
    ]);
  });
  const within = others.filter(({ timeNs }) => timeNs >= recorder.fromNs && timeNs <= recorder.toNs);
  return inOrder(earlier, steps, within).filter(({ entries }) => entries.length > 0);
}

const stepOf = ({ timeNs, host }: CausalEvent, entries: readonly Entry[]) => ({ timeNs, node: host, entries });

function readerOf(program: Program): Reader {
  const kindOf = messageKindOf(program);
  return (bytes) => {
    const [name, value] = [plainText(kindOf(bytes) ?? ''), decodedBy(program, bytes)];
    return [value === undefined ? contentIn(bytes, name) : namedContent(value, name)];
  };
}

const isOfWitness = ({ from, to, sentNs }: Packet, { witness }: Told): boolean =>
  witness.some(
    ({ process, fromNs, toNs = fromNs }) => sentNs >= fromNs && sentNs <= toNs && [from, to].includes(`c${process}`),
  );

function triggerOf({ trigger, timerMs, syncError }: CausalEvent): readonly Entry[] {
  if (timerMs !== undefined) return timerMs === 0 ? [] : [{ kind: 'timer', ms: timerMs }];
  switch (trigger.kind) {
    case 'start':
      return [{ kind: 'start' }];
    case 'timer':
      return [{ kind: 'timer', name: trigger.name, ms: trigger.ms }];
    case 'sync':
      return [{ kind: 'synced', name: trigger.file, text: syncError && `FAILED: ${syncError}` }];
    case 'crash': {
      const files = [...new Set(trigger.lost?.map(({ file }) => file))].join(', ');
      const text = `loses ${count(trigger.lostWrites, 'unsynced writes')}${files && ` (${files})`}`;
      return [{ kind: 'down', text: trigger.lostWrites > 0 || files !== '' ? text : 'loses no write' }];
    }
    default:
      return [];
  }
}

type Write = CausalEvent['writes'][number];

/** A secret can span several writes to a file. */
export function shownWrites(
  events: readonly Pick<CausalEvent, 'host' | 'writes'>[],
): ReadonlyMap<Write, Uint8Array | undefined> {
  const all = events.flatMap(({ host, writes }) => writes.map((write) => ({ write, file: `${host} ${write.file}` })));
  return new Map(
    Map.groupBy(all, ({ file }) => file)
      .values()
      .flatMap((ofFile) => {
        const shown = withoutCutSecrets(ofFile.map(({ write }) => write.bytes));
        return ofFile.map(({ write }, at) => [write, shown[at]] as const);
      }),
  );
}

const effectsOf = (
  { logs, writes, syncs = [], statements = [] }: CausalEvent,
  written: ReturnType<typeof shownWrites>,
): readonly Entry[] => [
  ...logs.map(
    ({ event, detail }): Entry => ({ kind: 'log', text: plainOutput(event), fields: detail && plainData(detail) }),
  ),
  ...writes.map((write): Entry => {
    const { file, bytes, place } = write;
    if (place === undefined) return { kind: 'write', ...contentIn(written.get(write) ?? bytes, file) };
    return { kind: 'write', name: plainText(file), text: `${count(place.size, 'bytes')} at byte ${place.position}` };
  }),
  ...syncs.map((name): Entry => ({ kind: 'sync', name })),
  ...[...Map.groupBy(statements, ({ name }) => name)].map(([name, all]): Entry => {
    const stated = all.map(({ key, value }) => ({ key, value }));
    return { kind: 'states', name, fields: plainData(stated.length === 1 ? stated[0] : stated) };
  }),
];

/** The activity that the stored messages and logs of a run show. It needs no replay, and also runs in the page. */
import { FATES, type MessageLog } from '../../../histories/codecs/messages.ts';
import type { LogLine } from '../../../histories/runs/merged-log.ts';
import { type Activity, type ActivityStep, type Entry, inOrder } from './activity.ts';
import { Arrivals, type Content, type Sent } from './arrivals.ts';

interface Records {
  readonly messages: MessageLog | undefined;
  readonly lines: readonly LogLine[];
  /** By the number of a message, with its body if that was stored. Nothing for one that lists leave out. */
  readonly contentsOf?: ((message: number, name: string | undefined) => readonly Content[]) | undefined;
}

/** Adds them to an outline, within its times. `node` default: all nodes. */
export function withRecords(outline: Activity, { messages, lines, contentsOf }: Records, node?: string): Activity {
  const { fromNs, toNs } = outline;
  const nodes = node === undefined ? outline.nodes : [node];
  const isWanted = (host: string, timeNs: number) => timeNs >= fromNs && timeNs <= toNs && nodes.includes(host);
  const logs = lines
    .filter((line) => isWanted(line.node, line.timeNs))
    .map(({ timeNs, node, text }): ActivityStep => ({ timeNs, node, entries: [{ kind: 'log', text }] }));
  if (messages === undefined) return { ...outline, steps: inOrder(outline.steps, logs) };
  const contents = (message: number): readonly Content[] => {
    const name = messages.names[messages.name[message] ?? -1] || undefined;
    return contentsOf?.(message, name) ?? [{ name }];
  };
  const { sent, deliveries } = trafficIn(messages, nodes);
  const arrivals = new Arrivals();
  const received = deliveries
    .map((one) => arrivals.add(one.sent, one.timeNs))
    .filter((one) => isWanted(one.sent.to, one.timeNs))
    .map((one) => ({
      timeNs: one.timeNs,
      node: one.sent.to,
      entries: contents(one.sent.message).map((content) => arrivals.entryOf(one, content)),
    }));
  const sends = sent
    .filter(({ from, sentNs }) => isWanted(from, sentNs))
    .map(({ message, from, to, sentNs }): ActivityStep => {
      const fate = FATES[messages.fate[message] ?? 0];
      const lost = fate === 'delivered' || fate === 'in flight' ? undefined : fate;
      const entryOf = (content: Content): Entry => ({
        kind: 'out',
        peer: to,
        message,
        ...content,
        ...(lost && { lost }),
      });
      return { timeNs: sentNs, node: from, entries: contents(message).map(entryOf) };
    });
  const steps = inOrder(received, outline.steps, logs, sends).filter(({ entries }) => entries.length > 0);
  return { ...outline, steps: joined(steps) };
}

/** The messages from and to these nodes, and each copy of them that has arrived. Both are in the order of time. */
export function trafficIn(log: MessageLog, nodes: readonly string[]) {
  const [sent, deliveries]: [Sent[], { readonly sent: Sent; readonly timeNs: number }[]] = [[], []];
  const isWanted = log.endpoints.map((name) => nodes.includes(name));
  const repeated = new Map<number, Sent | undefined>(log.duplicates.map(({ message }) => [message, undefined]));
  for (let message = 0; message < log.count; message++) {
    const [sender, receiver] = [log.from[message] ?? -1, log.to[message] ?? -1];
    if (!isWanted[sender] && !isWanted[receiver]) continue;
    const [from, to] = [log.endpoints[sender] ?? '?', log.endpoints[receiver] ?? '?'];
    const one = { message, from, to, sentNs: log.sentNs[message] ?? 0, copies: 0 };
    sent.push(one);
    if (repeated.has(message)) repeated.set(message, one);
    if (FATES[log.fate[message] ?? 0] === 'delivered') deliveries.push({ sent: one, timeNs: log.endNs[message] ?? 0 });
  }
  for (const { message, timeNs } of log.duplicates) {
    const one = repeated.get(message);
    if (one !== undefined) deliveries.push({ sent: one, timeNs });
  }
  return { sent, deliveries: deliveries.sort((a, b) => a.timeNs - b.timeNs) };
}

/** The store does not say what caused what, so all that a node does at one instant is one step. */
function joined(steps: readonly ActivityStep[]): readonly ActivityStep[] {
  const all: ActivityStep[] = [];
  const latest = new Map<string, { readonly timeNs: number; readonly entries: Entry[] }>();
  for (const step of steps) {
    const { timeNs, node } = step;
    const open = node === undefined ? undefined : latest.get(node);
    if (node === undefined) all.push(step);
    else if (open?.timeNs === timeNs) open.entries.push(...step.entries);
    else {
      const next = { timeNs, node, entries: [...step.entries] };
      latest.set(node, next);
      all.push(next);
    }
  }
  return all;
}

/**
 * Tells which messages a real node sent and got while it served an operation. The harness knows them only under
 * Maelstrom's protocol. They belong to the same time as the operation, which need not have caused them.
 */
import { FATES, type MessageLog } from '../../../histories/codecs/messages.ts';
import { nodeThatAnswered } from '../answers.ts';
import type { Attempt } from '../attempts.ts';

/** The resolution of stored times. */
const UNIT_NS = 1_000;
const MAX_PHRASES = 4;

export function withNode(attempt: Attempt, log: MessageLog | undefined): Attempt {
  const node = log && attempt.outcome !== 'info' ? nodeThatAnswered(log, attempt, UNIT_NS) : undefined;
  return node === undefined ? attempt : { ...attempt, node };
}

/** Such as ` Meanwhile n1 sends gossip to n0 (lost), n2; gets read_ok from seq-kv.` Empty if there were none. */
export function meanwhileText({ node, fromNs, toNs }: Attempt, log: MessageLog | undefined): string {
  if (node === undefined || log === undefined) return '';
  const own = log.endpoints.indexOf(node);
  const isWithin = (timeNs = Number.NaN): boolean => timeNs >= fromNs - UNIT_NS && timeNs <= toNs + UNIT_NS;
  const peers = new Map<string, Set<string>>();
  for (let at = 0; at < log.count; at++) {
    const isSent = log.from[at] === own && isWithin(log.sentNs[at]);
    const fate = FATES[log.fate[at] ?? 0];
    if (!isSent && !(log.to[at] === own && fate === 'delivered' && isWithin(log.endNs[at]))) continue;
    const peer = log.endpoints[(isSent ? log.to : log.from)[at] ?? -1] ?? '';
    if (/^c\d+$/.test(peer)) continue;
    const name = log.names[log.name[at] ?? -1];
    const phrase = isSent ? `sends ${name} to` : `gets ${name} from`;
    const isLost = fate !== 'delivered' && fate !== 'in flight';
    peers.set(phrase, (peers.get(phrase) ?? new Set<string>()).add(isLost ? `${peer} (lost)` : peer));
  }
  const phrases = [...peers].map(([phrase, names]) => `${phrase} ${shortened([...names], ', ')}`);
  return phrases.length === 0 ? '' : ` Meanwhile ${node} ${shortened(phrases, '; ')}.`;
}

const shortened = (items: readonly string[], separator: string): string =>
  items.slice(0, MAX_PHRASES).join(separator) + (items.length > MAX_PHRASES ? `${separator}and more` : '');

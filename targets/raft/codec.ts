/**
 * Encodes Raft messages and log entries, and decodes them. `decode` checks every field, because a wrong number in place
 * of a term could depose a leader.
 */
import { messageType } from '../message-type.ts';
import { MessageCodec } from '../replication/codec.ts';
import { binary, boolean, expectSize, number, type Tuple, text, tuple } from '../replication/fields.ts';
import { CLIENT_TYPES } from '../replication/messages.ts';
import type { ServiceCodec, ServiceTypes } from '../replication/service.ts';
import type { NodeId } from '../runtime.ts';
import type { Members } from './members.ts';
import type { Entry, Message, PeerMessage } from './messages.ts';

const TYPES: readonly Message<ServiceTypes>['type'][] = [
  'requestVote',
  'vote',
  'appendEntries',
  'appended',
  ...CLIENT_TYPES,
  'installSnapshot',
  'snapshotReceived',
  'timeoutNow',
  'readIndex',
  'readIndexIs',
];

/** Returns the type of an encoded message, for any service, or undefined. */
export const messageName = (bytes: Uint8Array): string | undefined => TYPES[messageType(bytes) ?? -1];

/** Encodes and decodes the messages and the log entries of one service. */
export class Codec<O extends ServiceTypes> extends MessageCodec<O, PeerMessage<O['command']>> {
  constructor(service: ServiceCodec<O>) {
    super(service, TYPES);
  }

  /**
   * The fields of a log entry: the term, then nothing for a no-op, the lists of members, or the session, the sequence
   * number and the fields of the command.
   */
  entryFields({ term, request, members }: Entry<O['command']>): Tuple {
    if (members !== undefined) return [term, ...memberFields(members)];
    return request === null ? [term] : [term, ...this.requestFields(request)];
  }

  entryOf(fields: unknown): Entry<O['command']> {
    const term = number(tuple(fields)[0]);
    const rest = tuple(fields).slice(1);
    if (rest.length === 0) return { term, request: null };
    if (Array.isArray(rest[0])) return { term, request: null, members: membersOf(rest) };
    return { term, request: this.requestOf(rest) };
  }

  protected override peerFields(message: PeerMessage<O['command']>): Tuple {
    switch (message.type) {
      case 'requestVote':
        return [message.term, message.lastLogIndex, message.lastLogTerm, message.preVote, message.isTransfer];
      case 'vote':
        return [message.term, message.voteGranted, message.preVote];
      case 'appendEntries': {
        const { term, prevLogIndex, prevLogTerm, entries, leaderCommit, replicatedIndex, round } = message;
        const tuples = entries.map((entry) => this.entryFields(entry));
        return [term, prevLogIndex, prevLogTerm, tuples, leaderCommit, replicatedIndex, round];
      }
      case 'appended': {
        const { term, success, matchIndex, conflictTerm, conflictIndex, round } = message;
        return [term, success, matchIndex, conflictTerm, conflictIndex, round];
      }
      case 'installSnapshot': {
        const { term, lastIndex, lastTerm, members, offset, bytes, isLast, round } = message;
        return [term, lastIndex, lastTerm, memberFields(members), offset, bytes, isLast, round];
      }
      case 'snapshotReceived':
        return [message.term, message.lastIndex, message.bytes, message.round];
      case 'timeoutNow':
        return [message.term];
      case 'readIndex':
        return [message.ticket];
      case 'readIndexIs':
        return [message.ticket, message.index];
    }
  }

  protected override peerMessageOf(type: PeerMessage<unknown>['type'], fields: Tuple): PeerMessage<O['command']> {
    switch (type) {
      case 'requestVote': {
        expectSize(fields, 5);
        const lastLogIndex = number(fields[1]);
        const lastLogTerm = number(fields[2]);
        return {
          type,
          isTransfer: boolean(fields[4]),
          term: number(fields[0]),
          lastLogIndex,
          lastLogTerm,
          preVote: boolean(fields[3]),
        };
      }
      case 'vote':
        expectSize(fields, 3);
        return { type, term: number(fields[0]), voteGranted: boolean(fields[1]), preVote: boolean(fields[2]) };
      case 'appendEntries': {
        expectSize(fields, 7);
        return {
          type,
          term: number(fields[0]),
          prevLogIndex: number(fields[1]),
          prevLogTerm: number(fields[2]),
          entries: tuple(fields[3]).map((entry) => this.entryOf(entry)),
          leaderCommit: number(fields[4]),
          replicatedIndex: number(fields[5]),
          round: number(fields[6]),
        };
      }
      case 'appended': {
        expectSize(fields, 6);
        return {
          type,
          term: number(fields[0]),
          success: boolean(fields[1]),
          matchIndex: number(fields[2]),
          conflictTerm: number(fields[3]),
          conflictIndex: number(fields[4]),
          round: fields[5] === null ? null : number(fields[5]),
        };
      }
      case 'installSnapshot': {
        expectSize(fields, 8);
        const end = { lastIndex: number(fields[1]), lastTerm: number(fields[2]), members: membersOf(tuple(fields[3])) };
        const part = { offset: number(fields[4]), bytes: binary(fields[5]), isLast: boolean(fields[6]) };
        return { type, term: number(fields[0]), ...end, ...part, round: number(fields[7]) };
      }
      case 'snapshotReceived':
        expectSize(fields, 4);
        return {
          type,
          term: number(fields[0]),
          lastIndex: number(fields[1]),
          bytes: number(fields[2]),
          round: number(fields[3]),
        };
      case 'timeoutNow':
        expectSize(fields, 1);
        return { type, term: number(fields[0]) };
      case 'readIndex':
        expectSize(fields, 1);
        return { type, ticket: number(fields[0]) };
      case 'readIndexIs':
        expectSize(fields, 2);
        return { type, ticket: number(fields[0]), index: fields[1] === null ? null : number(fields[1]) };
    }
  }
}

/** The lists of the voters and, during joint consensus, of the members before the change. */
export const memberFields = ({ voters, outgoing }: Members): Tuple =>
  outgoing === null ? [voters] : [voters, outgoing];

export function membersOf([voters, outgoing]: Tuple): Members {
  return { voters: nodes(voters), outgoing: outgoing === undefined ? null : nodes(outgoing) };
}

const nodes = (field: unknown): readonly NodeId[] => tuple(field).map(text);

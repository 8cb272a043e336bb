/** A message between two hosts and its answer, with the moments at which each side has handled them. */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { Call } from '../../../environments/service-records.ts';
import type { End, Moment, RequestKey, Write } from './connections.ts';
import type { Conversation, WireResult, WireStatement } from './databases/conversation.ts';

export interface Exchange {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly text: string;
  /** Undefined if a client sent it. */
  readonly sent: Write | undefined;
  /** Undefined if no process of the service has read it. */
  readonly received: Moment | undefined;
  /** The request that it became there, if that is certain. */
  readonly handler: RequestKey | undefined;
  readonly answer: Answer | undefined;
  /** Its protocol tells which answer belongs to it, so a missing answer was never sent. */
  readonly isPaired: boolean;
  /** If it is for a database, or from one. */
  readonly statement?: Statement;
}

export interface Answer {
  readonly text: string;
  readonly sent: Write;
  /** Undefined for answers to clients. */
  readonly isRead: boolean | undefined;
}

export interface Statement
  extends Pick<WireStatement, 'verb' | 'sql' | 'role' | 'parameters' | 'endsTransaction' | 'isBatched'> {
  readonly connection: End;
  /** Unique in the run. */
  readonly transaction: string | undefined;
  readonly result: WireResult | undefined;
  /** Equal for the statements that one call of the user's code has caused. Undefined if the call is not known. */
  readonly call: string | undefined;
  /** The lines of packages above the driver and the ORM that have asked for it. */
  readonly packageFrames?: Call['packageFrames'];
  readonly system: Conversation['system'];
  /** The server has sent it on its own. */
  readonly isPush?: true;
}

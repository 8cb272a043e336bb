/** What `harness check` is asked about a file, and what it answers. This file contains only types. */

import type { Validity } from '../../../checkers/checker.ts';
import type { NamedState } from '../../../checkers/initial-state/objects.ts';
import type { Anomaly } from '../../../checkers/isolation/check.ts';
import type { LevelName, Levels } from '../../../checkers/isolation/levels.ts';
import type { LinearizableOptions } from '../../../checkers/linearizable/index.ts';
import type { AnyModel } from '../../../checkers/models/index.ts';
import type { Outcomes } from '../../../checkers/observed.ts';
import type { CheckerName, CheckerOptions } from '../../../checkers/table.ts';
import type { Decoded, Facts } from '../../../histories/codecs/decoded.ts';
import type { Assumptions } from '../../../histories/codecs/doubts.ts';
import type { RowKind } from '../../../histories/codecs/row-kinds.ts';
import type { Finding } from '../../../histories/finding.ts';
import type { NilReading } from '../../../histories/nil-reads.ts';
import type { Json } from '../../core/json.ts';
import type { Verdicts } from '../../runner/result.ts';

/** The values of the flags. What is undefined is inferred from the operations. */
export interface Choices {
  /** With the start state, if there is one: `cas-register:0`. */
  readonly model: string | undefined;
  /** The user's model, in place of `model`. */
  readonly ownModel?: AnyModel | undefined;
  readonly nil: NilReading | undefined;
  /** The meanings of `--assume`. */
  readonly assumed?: Assumptions;
  /** The isolation levels that transactions must have. */
  readonly levels?: readonly LevelName[] | undefined;
  /** A state of `--model` that no model has, such as `log:5`, or `rw-register:0` for all keys. */
  readonly initial?: NamedState | undefined;
  readonly checkers?: readonly CheckerName[] | undefined;
  readonly options?: CheckerOptions;
}

export interface FileToJudge extends Choices, Pick<Decoded, 'history' | 'lineOf' | 'doubts' | 'reread' | 'peeked'> {
  readonly facts?: Facts;
  /** The history with its sizes and counts, if `history` is the one without them. */
  readonly counted?: Decoded['history'];
  /** For messages. */
  readonly name: string;
  /** True if the format records that a read of nil returned nil, as the harness's own format does. */
  readonly isNilSeen: boolean;
  /** A model that is known to fit all events, so that they need not be examined again. */
  readonly fitting?: string | undefined;
  readonly judging: LinearizableOptions & { readonly signal: AbortSignal; readonly explain?: false };
  /** Nobody reads the notes, so those that take another check may be left out. */
  readonly needsNoNotes?: boolean;
}

export interface IsolationJudgement {
  /** The level that decides `valid`. */
  readonly level: LevelName;
  readonly levels: Levels;
  readonly anomalies: readonly Anomaly[];
}

export interface Judgement {
  /** The file or directory. */
  readonly source: string;
  readonly valid: Validity;
  /** Null if the checkers of the run use no model. */
  readonly model: string | null;
  readonly algorithm: string;
  readonly operations: number;
  readonly outcomes?: Outcomes;
  readonly elapsedMs: number;
  readonly because?: string;
  readonly finding?: Finding;
  readonly witness?: Json;
  /** What was guessed about the kind of history, and the flag that changes it. */
  readonly assumed?: string;
  /** If the verdict is unknown because the file has several readings: the names to decide with `--assume`. */
  readonly dependsOn?: readonly string[];
  /** If the verdict is unknown because of the start state: the model with which the history is legal. */
  readonly legalAs?: string;
  /** Assumptions that the verdict depends on, one sentence each. */
  readonly notes?: readonly string[];
  /** How the rows of a table or a mapped file were read. */
  readonly rowKinds?: readonly RowKind[];
  /** If the verdict is unknown because of them: the fields that vary, and that the mapping neither reads nor ignores. */
  readonly unreadFields?: readonly string[];
  /** The files of `--join`. */
  readonly files?: Facts['files'];
  /** The events that were judged, because a file may have several readings. It is not printed as JSON. */
  readonly reading?: Pick<FileToJudge, 'history' | 'lineOf' | 'facts' | 'ownModel'> | undefined;
  /** The violation was found from another start state than that of `model`. It is not printed as JSON. */
  readonly hasOtherStart?: true;
  /** Only for transactions. */
  readonly isolation?: IsolationJudgement;
  /** The verdicts of all checkers of a stored run, or of those that were chosen for a file. */
  readonly checkers?: Verdicts;
  /** For a file: what each of these checkers demands. */
  readonly promises?: { readonly [checker: string]: string };
}

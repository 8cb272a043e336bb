/**
 * What a run shows of itself: its history and its verdicts without secrets and tokens. Clients, rules and checkers work
 * on the real values, and only what is stored or printed comes from here. A secret may be an ordinary word, such as
 * `read` or the name of a node, so only what the system has said is hidden, and never what the run has chosen itself.
 */

import type { Verdict } from '../../../checkers/checker.ts';
import type { Op } from '../../../histories/op.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { headOfAnswer } from '../../core/answer-errors.ts';
import type { Json } from '../../core/json.ts';
import { hasSecrets, hideReversibly, hideSecrets, hideSecretsIn } from '../../core/secrets.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import { checklistOf } from '../verdict/checklist.ts';
import type { JudgedRun } from '../verdict/judge.ts';

/** Checkers read the kind of an error from its beginning. */
const ERROR_KIND = /^(?:crash: |unexplained: )?/;
/** The fields of the events of nemeses and rules that the run has chosen. */
const OWN_FIELDS = new Set(['nemesis', 'decision', 'rule', 'outcome', 'kind']);

/** Hides the events of one run. An event without secrets is returned as it is. */
export class HiddenEvents {
  /** Texts of the run itself that look like a secret, such as a written value. They stay when the system repeats them. */
  readonly #own = new Set<string>();

  constructor(nodes: readonly NodeId[]) {
    this.#noteTexts(nodes);
  }

  /** Call this before `hide`. */
  note({ process, type, value }: Op): void {
    if (!hasSecrets()) return;
    if (type === 'invoke') this.#noteTexts(value);
    else if (process === 'nemesis') this.#noteTexts(Object(value).decision);
  }

  #noteTexts(value: Json | undefined): void {
    if (typeof value === 'object' && value !== null) for (const one of Object.values(value)) this.#noteTexts(one);
    const text = ['string', 'number', 'bigint'].includes(typeof value) ? String(value) : '';
    if (text !== '' && hideSecrets(text) !== text && hideReversibly(text) === text) this.#own.add(text);
  }

  hide(op: Op): Op {
    if (!hasSecrets()) return op;
    const value = this.#valueOf(op);
    const error = 'error' in op && op.error !== undefined ? hiddenError(op.error) : undefined;
    if (value === op.value && (!('error' in op) || error === op.error)) return op;
    return { ...op, value, ...(error !== undefined && { error }) } as Op;
  }

  #valueOf({ process, type, value }: Op): Json {
    // Reproductions are made from stored invocations. Other outcomes than `ok` repeat the invocation.
    if (process !== 'nemesis') return type === 'ok' ? hideSecretsIn({ value }, this.#own).value : hideReversibly(value);
    const hidden = hideSecretsIn(value, this.#own);
    if (hidden === value || typeof value !== 'object' || value === null || Array.isArray(value)) return hidden;
    return { ...Object(hidden), ...Object.fromEntries(Object.entries(value).filter(([name]) => OWN_FIELDS.has(name))) };
  }
}

function hiddenError(error: string): string {
  const kind = headOfAnswer(error) ?? ERROR_KIND.exec(error)?.[0] ?? '';
  return kind + hideSecrets(error.slice(kind.length));
}

interface Recorded {
  readonly history: readonly Op[];
  readonly report: ClusterReport;
}

export interface ShownRun extends Recorded {
  readonly judged: JudgedRun;
  /** The checkers that judge the hidden history in another way than the real one. */
  readonly judgedWithSecrets: readonly string[];
}

/**
 * The real values decide each verdict. If there is something to hide, the hidden run is judged too, for the wording: its
 * sentences cannot quote a part of a secret, and keep their own words, such as "read".
 */
export async function judgeAndHide(
  real: Recorded,
  nodes: readonly NodeId[],
  judge: (run: Recorded) => Promise<JudgedRun>,
): Promise<ShownRun> {
  const judged = await judge(real);
  const history = hiddenHistory(real.history, nodes);
  const itemNames = (real.report.watched ?? []).flatMap(({ kind, name, key = name }) => [kind, name, key]);
  const report = hideSecretsIn(real.report, new Set([...nodes, ...itemNames]));
  if (history === real.history && report === real.report) return { ...real, judged, judgedWithSecrets: [] };
  const { checkers: worded, checklist: wordedItems = [] } = await judge({ history, report });
  const judgedWithSecrets: string[] = [];
  const checkers = Object.entries(judged.checkers).map(([name, verdict]) => {
    const other = worded[name];
    if (other?.valid === verdict.valid && violationOf(other) === violationOf(verdict)) return [name, other];
    judgedWithSecrets.push(name);
    return [name, hiddenVerdict(verdict, nodes)];
  });
  const checklist = checklistOf(judged).map((item) => {
    if (item.because === undefined) return item;
    const other = wordedItems.find(
      ({ kind, name, state }) => kind === item.kind && name === item.name && state === item.state,
    );
    return { ...item, because: other?.because ?? hideSecrets(item.because) };
  });
  return {
    history,
    report,
    judged: { ...judged, checkers: Object.fromEntries(checkers), checklist },
    judgedWithSecrets,
  };
}

export function hiddenHistory(history: readonly Op[], nodes: readonly NodeId[]): readonly Op[] {
  if (!hasSecrets()) return history;
  const events = new HiddenEvents(nodes);
  for (const op of history) events.note(op);
  const hidden = history.map((op) => events.hide(op));
  return hidden.every((op, index) => op === history[index]) ? history : hidden;
}

/** Hiding can make correct operations look wrong, so a violation of the same kind may still be another one. */
function violationOf(verdict: Verdict): string | undefined {
  const finding = verdict.valid === false ? verdict.finding : undefined;
  return finding && JSON.stringify([finding.kind, finding.operations.map(({ id }) => id), finding.affected?.ids]);
}

function hiddenVerdict(verdict: Verdict, nodes: readonly NodeId[]): Verdict {
  const finding = verdict.valid === false ? verdict.finding : undefined;
  const roles = finding?.operations.map(({ role }) => role) ?? [];
  const names = [finding?.kind, finding?.affected?.how, ...roles].filter((name) => name !== undefined);
  return hideSecretsIn(verdict, new Set(['unknown', ...nodes, ...names]));
}

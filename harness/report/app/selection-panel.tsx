/**
 * The details of the selected operation. If the run has a model, the linearizability checker runs in the browser on the
 * history up to the return of this operation, and the panel shows a legal order of the operations, or why there is
 * none.
 */
import { useEffect, useState } from 'preact/hooks';
import { withValuesShared } from '../../../checkers/check.ts';
import { checkOperations, type LinearizabilityResult } from '../../../checkers/linearizable/check.ts';
import { type Core, loadCore } from '../../../checkers/linearizable/core.ts';
import { Frontier } from '../../../checkers/linearizable/frontier.ts';
import { Limits } from '../../../checkers/linearizable/limits.ts';
import { ModelError, StatesExhausted } from '../../../checkers/linearizable/model-error.ts';
import { StateSpace } from '../../../checkers/linearizable/states.ts';
import { tiesOf, timelineOf } from '../../../checkers/linearizable/timeline.ts';
import type { AnyModel } from '../../../checkers/models/index.ts';
import type { Operation } from '../../../histories/op.ts';
import { stringifyJson } from '../../core/json.ts';
import { nodeThatAnswered } from '../../explain/answers.ts';
import { withClientNames } from '../../explain/telling.ts';
import { type OperationList, OUTCOME_WORDS } from './data.ts';
import { useOperationList, usePage } from './page.ts';
import { useObservable, usePromise } from './store.ts';
import { clientText, count, instant, lengthOf } from './words.ts';

export function SelectionPanel() {
  const { selected } = usePage();
  const at = useObservable(selected);
  const list = useOperationList();
  return (
    <aside class="selection" aria-label="Selected operation" aria-live="polite">
      {at === undefined || list === undefined ? (
        <p class="empty">Select an operation to see its details.</p>
      ) : (
        <Selected list={list} at={at} key={at} />
      )}
    </aside>
  );
}

function Selected({ list, at }: { readonly list: OperationList; readonly at: number }) {
  const { operations } = list;
  const node = useAnsweringNode(list, at);
  const { fromNs: callNs, toNs: endNs } = list.timesOf(at);
  const outcome = list.outcome(at);
  const error = list.error(at);
  return (
    <>
      <h3>
        <code>{list.text(at)}</code>
      </h3>
      <dl>
        <dt>client</dt>
        <dd>{clientText(operations.process[at] ?? 0, operations)}</dd>
        {node !== undefined && (
          <>
            <dt>answered by</dt>
            <dd>{node}</dd>
          </>
        )}
        <dt>operation</dt>
        <dd>{operations.id[at]}</dd>
        {operations.line !== undefined && (
          <>
            <dt>line</dt>
            <dd>{operations.line[at]}</dd>
          </>
        )}
        <dt>invoked</dt>
        <dd>{instant(callNs)}</dd>
        <dt>returned</dt>
        <dd>{outcome === 'invoke' ? 'never' : `${instant(endNs)}, after ${lengthOf(callNs, endNs)}`}</dd>
        <dt>outcome</dt>
        <dd>
          {OUTCOME_WORDS[outcome]}
          {error !== undefined && ` (${error})`}
        </dd>
      </dl>
      {list.model === undefined ? (
        <p class="empty">This page has no model for these operations, so it cannot order them.</p>
      ) : (
        <Known list={list} at={at} />
      )}
    </>
  );
}

/** The recorded messages tell which node answered. Undefined if it is not known. */
function useAnsweringNode({ operations }: OperationList, at: number): string | undefined {
  const { run } = usePage();
  const log = usePromise(run.messages);
  const [process, fromNs, toNs] = [operations.process[at], operations.callNs[at], operations.endNs[at]];
  if (log === undefined || process === undefined || fromNs === undefined || toNs === undefined) return undefined;
  return nodeThatAnswered(log, { process, fromNs, toNs }, run.report.operations?.unitNs);
}

/** The result of the checker, or an error message; undefined while it runs. */
type Answer = Prefix | string | undefined;

function Known({ list, at }: { readonly list: OperationList; readonly at: number }) {
  const [prefix, setPrefix] = useState<Answer>();
  useEffect(() => {
    let isWanted = true;
    const answer = (found: Answer): void => {
      if (isWanted) setPrefix(found);
    };
    prefixUpTo(list, at).then(answer, (error: unknown) => answer(`The checker cannot run here: ${String(error)}`));
    return () => {
      isWanted = false;
    };
  }, [list, at]);
  if (prefix === undefined) return <p class="loading">The checker is running.</p>;
  if (typeof prefix === 'string') return <p class="empty">{prefix}</p>;
  const { called, returned, key } = prefix;
  return (
    <>
      <p class="muted">
        {key === undefined ? '' : `Key ${key}: `}
        {count(called, 'operations')} had been invoked by then, and {returned} of them had returned.
      </p>
      {prefix.valid === true && <Order order={prefix.order} chosen={list.operations.id[at] ?? -1} />}
      {prefix.valid === false && (
        <>
          <h4>No legal order of the operations up to here</h4>
          <p>{prefix.because}</p>
        </>
      )}
      {prefix.valid === 'unknown' && <p>{prefix.because}</p>}
      <Configurations prefix={prefix} />
    </>
  );
}

const SHOWN_STEPS = 8;

function Order({ order, chosen }: { readonly order: readonly Step[]; readonly chosen: number }) {
  const [isWhole, setIsWhole] = useState(false);
  const shown = isWhole ? order : order.slice(-SHOWN_STEPS);
  const hidden = order.length - shown.length;
  return (
    <>
      <h4>A legal order of the operations up to here</h4>
      {hidden > 0 && (
        <button type="button" class="link" onClick={() => setIsWhole(true)}>
          show {count(hidden, 'operations')} before these
        </button>
      )}
      <ol class="order" start={hidden + 1}>
        {shown.map(({ id, text, state }) => (
          <li key={id} class={id === chosen ? 'chosen' : ''}>
            <code>{text}</code> <span class="muted">then the state is</span> <code>{state}</code>
          </li>
        ))}
      </ol>
    </>
  );
}

const SHOWN_CONFIGURATIONS = 12;

function Configurations({ prefix: { configurations, valid } }: { readonly prefix: Prefix }) {
  if (configurations === undefined) return <p class="muted">There are too many possible states to list.</p>;
  if (configurations.length === 0) return valid === false ? <p>No state is possible.</p> : null;
  const hidden = configurations.length - SHOWN_CONFIGURATIONS;
  return (
    <>
      <h4>Possible states when it returned</h4>
      <ul class="configurations">
        {configurations.slice(0, SHOWN_CONFIGURATIONS).map(({ state, placed }) => (
          <li key={`${state} ${placed.join()}`}>
            <code>{state}</code>
            {placed.length > 0 && (
              <span class="muted">
                {' '}
                if {placed.join(', ')} {placed.length === 1 ? 'has' : 'have'} already taken effect
              </span>
            )}
          </li>
        ))}
      </ul>
      {hidden > 0 && <p class="muted">and {count(hidden, 'others')}</p>}
    </>
  );
}

/** The WebAssembly core of the checker in base64. The build inserts it. */
declare const CORE_WASM: string;

interface Step {
  readonly id: number;
  readonly text: string;
  /** The state of the object after this operation. */
  readonly state: string;
}

interface Configuration {
  readonly state: string;
  /** Operations that have taken effect, but have not returned yet. */
  readonly placed: readonly string[];
}

/** What the checker knows about the history up to the return of an operation. */
type Prefix = {
  readonly key: string | undefined;
  /** The number of operations that had been invoked by then, and how many of them had returned. */
  readonly called: number;
  readonly returned: number;
  readonly configurations: readonly Configuration[] | undefined;
} & (
  | { readonly valid: true; readonly order: readonly Step[] }
  | { readonly valid: false; readonly because: string; readonly states: readonly string[] }
  | { readonly valid: 'unknown'; readonly because: string }
);

const TIME_LIMIT_MS = 5_000;
const MAX_OPERATIONS = 20_000;
const MEMORY_BYTES = 2 ** 28;

/** Judges the history up to the return of an operation. Undefined if the run has no model. */
async function prefixUpTo(list: OperationList, at: number): Promise<Prefix | undefined> {
  const { model, operations } = list;
  if (model === undefined) return undefined;
  const until = operations.endAt[at] ?? 0;
  const key = model.partition?.(list.operation(at));
  const ofKey: Operation[] = [];
  const busy = new Set<number>();
  for (let i = 0; i < operations.count && (operations.callAt[i] ?? 0) < until; i++) {
    // At the same instant invocations are sorted before completions. So a process can have its next invocation in this
    // range although its current operation has not returned: that next invocation is skipped.
    const process = operations.process[i] ?? 0;
    if (busy.has(process)) continue;
    if ((operations.endAt[i] ?? 0) > until) busy.add(process);
    if (list.outcome(i) === 'fail') continue;
    const operation = list.operation(i);
    if (key === undefined || model.partition?.(operation) === key) ofKey.push(operation);
  }
  const whole = withValuesShared(ofKey);
  const seen = whole.map((operation) => (operation.return <= until ? operation : opened(operation)));
  const returned = seen.filter(({ outcome }) => outcome === 'ok').length;
  const shared = {
    key: key === '' ? undefined : key,
    called: seen.length,
    returned,
    configurations: configurationsOf(whole, until, model),
  };
  if (seen.length > MAX_OPERATIONS) {
    const because = `There are ${seen.length} operations up to here, which are too many to check in the browser.`;
    return { ...shared, valid: 'unknown', because };
  }
  const result = await judged(seen, model);
  if (result.valid === true) return { ...shared, valid: true, order: stepsOf(result, seen, model) };
  if (result.valid === 'unknown') return { ...shared, valid: 'unknown', because: result.because };
  // The checker knows only the numbers of the processes.
  const because = withClientNames(result.because, (process) => operations.clients?.names[process]);
  return { ...shared, valid: false, because, states: result.witness.prefix.states };
}

function opened({ id, process, f, input, call, callTime }: Operation): Operation {
  const open = Number.POSITIVE_INFINITY;
  return { id, process, f, input, call, callTime, return: open, returnTime: open, outcome: 'info' };
}

async function judged(operations: readonly Operation[], model: AnyModel): Promise<LinearizabilityResult> {
  const core: Core = await loadCore(Uint8Array.from(atob(CORE_WASM), (letter) => letter.charCodeAt(0)));
  return checkOperations(operations, model, { core, timeLimitMs: TIME_LIMIT_MS });
}

function stepsOf(
  { linearizations }: Extract<LinearizabilityResult, { valid: true }>,
  operations: readonly Operation[],
  model: AnyModel,
): readonly Step[] {
  const byId = new Map(operations.map((operation) => [operation.id, operation]));
  const describe = (state: unknown): string => model.describeState?.(state) ?? model.key(state);
  let states: readonly unknown[] = [model.init(operations[0])];
  return (linearizations[0]?.order ?? []).flatMap((id): Step[] => {
    const operation = byId.get(id);
    if (operation === undefined) return [];
    const next = new Map(
      states.flatMap((state) => model.step(state, operation)).map((state) => [model.key(state), state]),
    );
    states = [...next.values()];
    return [{ id, text: model.describe(operation), state: states.map(describe).join(' or ') }];
  });
}

/** The possible states at this time. Empty if no order is legal; undefined if there are too many states. */
function configurationsOf(
  operations: readonly Operation[],
  until: number,
  model: AnyModel,
): readonly Configuration[] | undefined {
  const isOver = (event: number): boolean => (operations[event >> 1]?.return ?? Infinity) <= until;
  try {
    const space = new StateSpace(model, MEMORY_BYTES, operations);
    const history = {
      events: timelineOf(operations).events.filter((event) => (event & 1) === 0 || isOver(event)),
      classes: Int32Array.from(operations, (operation) => space.classOf(operation)),
      initial: space.initial,
      step: (state: number, operationClass: number) => space.step(state, operationClass),
      ties: tiesOf(operations),
    };
    const completed = new Set(operations.flatMap(({ outcome }, i) => (outcome === 'ok' ? [i] : [])));
    const possible = new Frontier(history, new Limits({ timeLimitMs: TIME_LIMIT_MS })).configurations(completed);
    const described = possible?.map(({ state, placed }) => ({
      state: space.describe(state),
      placed: operations.filter((_, i) => placed.includes(i)).map((operation) => model.describe(operation)),
    }));
    // Configurations can differ only in operations of unknown outcome. Their texts are the same, so they are listed
    // once.
    return described && [...new Map(described.map((one) => [stringifyJson(one), one])).values()];
  } catch (error) {
    if (error instanceof ModelError || error instanceof StatesExhausted) return undefined;
    throw error;
  }
}

/** The fields that choose what the plots show, and hooks for the plots. */

import { useMemo } from 'preact/hooks';
import type { MessageLog } from '../../../histories/codecs/messages.ts';
import { objectOf } from '../../core/json.ts';
import { nameText } from '../../explain/telling.ts';
import type { Operations } from '../html/operations.ts';
import type { OperationList } from './data.ts';
import { type ChosenMessages, chosenMessages, chosenOperations, EVERYTHING, type Filter } from './filters.ts';
import { useOperationList, usePage } from './page.ts';
import { useObservable, usePromise } from './store.ts';

const MAX_KEYS = 1_000;

export function FilterBar() {
  const { run, filter, witness } = usePage();
  const list = useOperationList();
  const now = useObservable(filter);
  const keys = useMemo(() => (list === undefined ? [] : keysIn(list, witness.keys())), [list, witness]);
  const clients = Array.from({ length: run.operations?.rows ?? 0 }, (_, row) => String(row));
  // Without messages, it is not known which node answered an operation.
  const nodes = run.report.messages === undefined ? [] : run.report.nodes.map(({ node }) => node);
  return (
    <search class="toolbar">
      <Choice name="key" values={keys} />
      <Choice name="client" values={clients} labels={run.operations?.clients?.labels} />
      <Choice name="node" values={nodes} />
      {Object.values(now).some(Boolean) && (
        <button type="button" onClick={() => filter.set(EVERYTHING)}>
          Show everything
        </button>
      )}
    </search>
  );
}

interface ChoiceProps {
  readonly name: 'key' | 'client' | 'node';
  readonly values: readonly string[];
  readonly labels?: readonly string[] | undefined;
}

function Choice({ name, values, labels = values }: ChoiceProps) {
  const { filter } = usePage();
  const now = useObservable(filter);
  if (values.length < 2) return null;
  return (
    <label>
      {name}{' '}
      <select
        aria-label={name}
        value={now[name]}
        onChange={({ currentTarget }) => change(filter, { [name]: currentTarget.value })}
      >
        <option value="">all</option>
        {values.map((value, at) => (
          <option key={value} value={value}>
            {labels[at]}
          </option>
        ))}
      </select>
    </label>
  );
}

export function TextField() {
  const { filter } = usePage();
  const { text } = useObservable(filter);
  return (
    <label>
      find{' '}
      <input
        type="search"
        value={text}
        placeholder="vote n1 lost"
        onInput={({ currentTarget }) => change(filter, { text: currentTarget.value })}
      />
    </label>
  );
}

function change(filter: ReturnType<typeof usePage>['filter'], part: Partial<Filter>): void {
  filter.set({ ...filter.value, ...part });
}

function keyIn(list: OperationList, at: number): string {
  const { key, resource } = objectOf(list.operation(at).input);
  const value = key ?? resource;
  return value === undefined ? '' : nameText(value);
}

/** The keys of the witness are among them, however many keys there are. */
function keysIn(list: OperationList, witness: Iterable<number>): readonly string[] {
  const keys = new Set(Array.from(witness, (at) => keyIn(list, at)));
  for (let at = 0; at < list.operations.count && keys.size < MAX_KEYS; at++) keys.add(keyIn(list, at));
  keys.delete('');
  return [...keys].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

export function useChosenOperations(operations: Operations, list: OperationList | undefined): Operations {
  const { run, filter } = usePage();
  const now = useObservable(filter);
  const log = usePromise(run.messages);
  return useMemo(() => {
    const unitNs = run.report.operations?.unitNs;
    return chosenOperations(operations, now, { log, unitNs, ...(list && { keyOf: (at: number) => keyIn(list, at) }) });
  }, [operations, now, list, log, run]);
}

export function useChosenMessages(log: MessageLog): ChosenMessages {
  const { run, filter } = usePage();
  const now = useObservable(filter);
  return useMemo(
    () => chosenMessages(log, now, run.operations?.rows ?? 1, run.report.messages?.first),
    [log, now, run],
  );
}

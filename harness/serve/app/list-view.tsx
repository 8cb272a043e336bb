/** The list of runs, the newest first, with filters and pages. It updates itself when the store changes. */
import { useRef } from 'preact/hooks';
import { HARNESS } from '../../core/wording.ts';
import { useObservable } from '../../report/app/store.ts';
import {
  type Choice,
  campaignAddress,
  FILTERS,
  type FilterName,
  type RunPage,
  type RunRef,
  type RunRow,
  runPath,
  runText,
} from '../api.ts';
import { withToken } from './client.ts';
import { compareAddress, go, runAddress, useAnswer, usePage, withQuery } from './page.ts';
import { Badge, count, Link, number, Problem, remarksOn, Started, titleOf } from './words.tsx';

const PAGE = 50;

export function ListView({ query }: { readonly query: URLSearchParams }) {
  const { live } = usePage();
  const version = useObservable(live.version);
  const { data, problem } = useAnswer<RunPage>(`/api/runs?${query}`, version);
  return (
    <section aria-labelledby="runs">
      <h1 id="runs">Runs</h1>
      {problem !== undefined && <Problem>{problem}</Problem>}
      {data === undefined && problem === undefined && <p class="loading">Reading the runs.</p>}
      {data !== undefined && (
        <>
          <Campaigns {...data} />
          <FilterBar query={query} choices={data.choices} />
          <Comparing />
          {data.rows.length === 0 ? <Empty page={data} /> : <Rows rows={data.rows} />}
          <Pages query={query} page={data} />
        </>
      )}
    </section>
  );
}

function Campaigns({ campaigns = [] }: RunPage) {
  if (campaigns.length === 0) return null;
  return (
    <nav class="latest" aria-label="Latest campaigns">
      Latest campaigns:
      {campaigns.map((folder) => (
        <a key={folder} href={withToken(campaignAddress(folder))}>
          {folder}
        </a>
      ))}
    </nav>
  );
}

function Empty({ page: { total, read } }: { readonly page: RunPage }) {
  if (total === 0) {
    return (
      <p class="empty">
        There are no runs in this store yet. <Link to="/start">Start one</Link>, or run <code>{HARNESS} test</code>.
      </p>
    );
  }
  return (
    <p class="empty">
      {read < total ? 'No matching run yet: some runs are still being read.' : 'No run matches these filters.'}
    </p>
  );
}

function Rows({ rows }: { readonly rows: readonly RunRow[] }) {
  return (
    <table class="runs">
      <thead>
        <tr>
          {['Compare', 'Verdict', 'Run', 'Nemesis', 'Bug', 'Seed', 'Operations', 'Result'].map((name) => (
            <th key={name} scope="col">
              {name}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <Row key={runPath(row)} row={row} />
        ))}
      </tbody>
    </table>
  );
}

function Row({ row }: { readonly row: RunRow }) {
  const { verdict, bug, operations, checker, because, testText, firstRun, laterRun } = row;
  const { nemesis, seed } = firstRun ?? row;
  return (
    <tr>
      <td class="mark">{verdict !== 'unreadable' && <Mark row={row} />}</td>
      <td class="outcome">
        <Badge verdict={verdict} />
      </td>
      <td class="what">
        <Link to={runAddress(row)}>{titleOf(row)}</Link>
        <span class="muted">
          <Started row={row} />
          {remarksOn(row) !== '' && `, ${remarksOn(row)}`}
        </span>
      </td>
      <td class="nemesis">{nemesis?.split(',').join(', ')}</td>
      <td class="bug">{bug}</td>
      <td class="seed">{seed}</td>
      <td class="operations">{operations !== undefined && number(operations)}</td>
      <td class="found">
        {checker !== undefined && <strong>{checker}</strong>} {because}
        <div class="muted">{laterRun === undefined ? testText : `In its ${laterRun}, with seed ${row.seed}.`}</div>
      </td>
    </tr>
  );
}

const isSame = (a: RunRef, b: RunRef): boolean => a.test === b.test && a.name === b.name;

function Mark({ row }: { readonly row: RunRow }) {
  const { marked } = usePage();
  const all = useObservable(marked);
  const isMarked = all.some((ref) => isSame(ref, row));
  const { test, name } = row;
  const toggle = (): void => {
    // Only two runs can be marked, so a third one replaces the second.
    marked.set(isMarked ? all.filter((ref) => !isSame(ref, row)) : [...all.slice(0, 1), { test, name }]);
  };
  return (
    <label>
      <input type="checkbox" checked={isMarked} onChange={toggle} />
      <span class="unseen">Compare {runText(row)}</span>
    </label>
  );
}

function Comparing() {
  const { marked } = usePage();
  const [a, b] = useObservable(marked);
  return (
    <p class="comparing" role="status">
      {a !== undefined && (
        <>
          <span>
            {b === undefined ? `${runText(a)} is marked. Mark another run to compare them.` : 'Two runs are marked.'}
          </span>{' '}
          {b !== undefined && (
            <Link to={compareAddress(a, b)} class="button primary">
              Compare them
            </Link>
          )}{' '}
          <button type="button" onClick={() => marked.set([])}>
            Clear
          </button>
        </>
      )}
    </p>
  );
}

function Pages({ query, page }: { readonly query: URLSearchParams; readonly page: RunPage }) {
  const { rows, offset, matching, total, read } = page;
  const last = offset + rows.length;
  const from = (start: number): string => withQuery(query, { offset: start <= 0 ? '' : String(start) });
  return (
    <nav class="pages" aria-label="Pages">
      <span role="status">
        {rows.length > 0 && `${number(offset + 1)} to ${number(last)} of `}
        {count(matching, 'runs')}
        {matching < total && read === total && `, out of ${number(total)}`}
        {read < total && `; ${number(read)} of ${number(total)} have been read`}
      </span>
      {offset > 0 && <Link to={from(offset - PAGE)}>Newer</Link>}
      {last < matching && <Link to={from(offset + PAGE)}>Older</Link>}
    </nav>
  );
}

const NAMES: { readonly [name in FilterName]: string } = {
  verdict: 'Verdict',
  target: 'Target',
  workload: 'Workload',
  nemesis: 'Nemesis',
  bug: 'Bug',
  env: 'Environment',
  seed: 'Seed',
};

interface FilterBarProps {
  readonly query: URLSearchParams;
  readonly choices: RunPage['choices'];
}

/** The filters of the list. They are stored in the URL, so links and the back button work. */
function FilterBar({ query, choices }: FilterBarProps) {
  const { address } = usePage();
  const isSet = FILTERS.some((name) => query.has(name));
  // A changed filter starts again at the first page.
  const set = (name: FilterName, value: string): void => {
    go(address, withQuery(query, { [name]: value, offset: '' }));
  };
  return (
    <search class="filters">
      {FILTERS.filter((name) => name !== 'seed').map((name) => (
        <Selection
          key={name}
          name={NAMES[name]}
          value={query.get(name) ?? ''}
          choices={choices[name] ?? []}
          set={(value) => set(name, value)}
        />
      ))}
      <SeedField value={query.get('seed') ?? ''} set={(value) => set('seed', value)} />
      {isSet && <Link to="/">Show all</Link>}
    </search>
  );
}

interface SelectionProps {
  readonly name: string;
  readonly value: string;
  readonly choices: readonly Choice[];
  set(value: string): void;
}

function Selection({ name, value, choices, set }: SelectionProps) {
  const isKnown = value === '' || choices.some((choice) => choice.value === value);
  return (
    <label>
      {name}
      <select value={value} onChange={(event) => set(event.currentTarget.value)}>
        <option value="">any</option>
        {!isKnown && <option value={value}>{value} (0)</option>}
        {choices.map((choice) => (
          <option key={choice.value} value={choice.value}>
            {choice.value === 'none' && name === NAMES.verdict ? 'no verdict' : choice.value} ({choice.count})
          </option>
        ))}
      </select>
    </label>
  );
}

function SeedField({ value, set }: { readonly value: string; set(value: string): void }) {
  const field = useRef<HTMLInputElement>(null);
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        set(field.current?.value.trim() ?? '');
      }}
    >
      <label>
        {NAMES.seed}
        <input
          key={value}
          ref={field}
          defaultValue={value}
          inputMode="numeric"
          size={12}
          autocomplete="off"
          onChange={(event) => set(event.currentTarget.value.trim())}
        />
      </label>
    </form>
  );
}

/** The view of one run: its verdict and story, the verdicts of all checkers, numbers, the plan and the files. */
import { useRef } from 'preact/hooks';
import { wordsOf } from '../../core/wording.ts';
import { Command } from '../../report/app/parts.tsx';
import { useObservable } from '../../report/app/store.ts';
import { EVENT_WORDS, type RunDetails, type RunRef, runPath, runText } from '../api.ts';
import { fileAddress, go, reportAddress, runAddress, useAnswer, usePage, useRefusal } from './page.ts';
import { StoryText } from './story-text.tsx';
import { Badge, duration, Link, number, Problem, remarksOn, Started, titleOf } from './words.tsx';

export function RunView({ reference }: { readonly reference: RunRef }) {
  const { live } = usePage();
  const version = useObservable(live.version);
  // Until a run has passed or has its cause, it is requested again whenever the store has changed.
  const settled = useRef<number | undefined>(undefined);
  const { data, problem } = useAnswer<RunDetails>(`/api/runs/${runPath(reference)}`, settled.current ?? version);
  if (data?.row.verdict === 'valid' || data?.cause !== undefined) settled.current ??= version;
  if (problem !== undefined) {
    return (
      <section aria-labelledby="run">
        <h1 id="run">{runText(reference)}</h1>
        <Problem>{problem}</Problem>
        <p>
          <Link to="/">Back to the list</Link>
        </p>
      </section>
    );
  }
  return data === undefined ? <p class="loading">Reading the run.</p> : <Details run={data} />;
}

function Details({ run }: { readonly run: RunDetails }) {
  const { row, story, cause, otherRun, notes, checkers, replay } = run;
  return (
    <>
      <section aria-labelledby="run">
        <h1 id="run">
          <Badge verdict={row.verdict} /> {story?.headline ?? runText(row)}
        </h1>
        <p class="muted">
          {titleOf(row)}, {remarksOn(row)}, seed {row.seed ?? 'unknown'}, <Started row={row} />
        </p>
        <p class="muted">{runText(row)}</p>
        {row.testText !== undefined && <p>{row.testText}</p>}
        {row.firstRun?.keptRuns.map((ref) => (
          <p key={ref.name}>
            An earlier run of the test could not decide: <Link to={runAddress(ref)}>{runText(ref)}</Link>
          </p>
        ))}
        <Actions run={row} />
        {notes.length > 0 && (
          <ul class="notes">
            {notes.map((note) => (
              <li key={note}>{note}</li>
            ))}
          </ul>
        )}
      </section>
      {story !== undefined && (
        <section aria-labelledby="story">
          <h2 id="story">{story.verdict === false ? 'What went wrong' : 'Result'}</h2>
          <StoryText story={story} cause={cause} />
        </section>
      )}
      <section aria-labelledby="checkers">
        <h2 id="checkers">Checkers</h2>
        {otherRun !== undefined && <p class="notice">{otherRun}</p>}
        {checkers.length === 0 && (
          <p class="empty">There are no verdicts: the run is still running, or it ended before it was judged.</p>
        )}
        <ul class="verdicts">
          {checkers.map(({ checker, verdict, because }) => (
            <li key={checker}>
              <Badge verdict={verdict} /> <strong>{checker}</strong>
              {because !== undefined && <p class="prose">{because}</p>}
            </li>
          ))}
        </ul>
      </section>
      <Numbers run={run} />
      <section aria-labelledby="plan">
        <h2 id="plan">Plan</h2>
        {replay !== undefined && <Command line={replay} what="the command that replays the run" />}
        <dl class="fields">
          {run.plan.map(({ what, value }) => (
            <Field key={what} name={what} value={value} />
          ))}
        </dl>
      </section>
      <Files run={run} />
    </>
  );
}

function Actions({ run }: { readonly run: RunRef }) {
  const { client, address, marked } = usePage();
  const [problem, setProblem] = useRefusal();
  const { test, name } = run;
  const replay = async (): Promise<void> => {
    setProblem(undefined);
    try {
      await client.start({ kind: 'replay', run: { test, name } });
      go(address, '/start');
    } catch (error) {
      setProblem(error instanceof Error ? error.message : String(error));
    }
  };
  const compare = (): void => {
    marked.set([{ test, name }]);
    go(address, '/');
  };
  return (
    <>
      <div class="toolbar">
        <a class="button primary" href={reportAddress(run)} target="_blank" rel="noreferrer">
          Open the report
        </a>
        <button type="button" onClick={() => void replay()}>
          Replay
        </button>
        <button type="button" onClick={compare}>
          Compare with another run
        </button>
      </div>
      {problem !== undefined && <Problem>{problem}</Problem>}
    </>
  );
}

function Numbers({ run }: { readonly run: RunDetails }) {
  const { ops, latencyMs, faults, counts, virtualMs, wallMs } = run;
  if (ops.length === 0 && Object.keys(counts).length === 0) return null;
  return (
    <section aria-labelledby="numbers">
      <h2 id="numbers">Numbers</h2>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a table that scrolls sideways must be reachable by keys */}
      <section class="wide" tabIndex={0} aria-label="Operations and latencies">
        <table>
          <thead>
            <tr>
              {['operation', ...Object.values(EVENT_WORDS), 'median', 'p95', 'p99', 'longest'].map((name) => (
                <th key={name} scope="col">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {ops.map(({ f, counts: types }) => {
              const latency = latencyMs.find((one) => one.f === f);
              return (
                <tr key={f}>
                  <th scope="row">{f}</th>
                  {Object.keys(EVENT_WORDS).map((type) => (
                    <td key={type} class="number">
                      {number(types[type] ?? 0)}
                    </td>
                  ))}
                  {(['p50', 'p95', 'p99', 'max'] as const).map((which) => (
                    <td key={which} class="number">
                      {latency !== undefined && duration(latency[which])}
                    </td>
                  ))}
                </tr>
              );
            })}
          </tbody>
        </table>
      </section>
      <dl class="fields">
        {faults.map(({ nemesis, decisions, bites }) => (
          <Field key={nemesis} name={`nemesis ${nemesis}`} value={`${decisions}, ${bites}`} />
        ))}
        {virtualMs !== undefined && <Field name="duration of the run" value={duration(virtualMs)} />}
        {wallMs !== undefined && <Field name="real time" value={duration(wallMs)} />}
        {Object.entries(counts).map(([name, n]) => (
          <Field key={name} name={wordsOf(name)} value={number(n)} />
        ))}
      </dl>
    </section>
  );
}

function Field({ name, value }: { readonly name: string; readonly value: string }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd class="number">{value}</dd>
    </div>
  );
}

function Files({ run: { row, files } }: { readonly run: RunDetails }) {
  return (
    <section aria-labelledby="files">
      <h2 id="files">Files</h2>
      <ul class="files">
        {files.map(({ name, bytes }) => (
          <li key={name}>
            <a href={fileAddress(row, name)} target="_blank" rel="noreferrer">
              {name}
            </a>{' '}
            <span class="muted">{size(bytes)}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}

function size(bytes: number): string {
  if (bytes < 1000) return `${bytes} B`;
  return bytes < 1_000_000 ? `${(bytes / 1000).toFixed(0)} kB` : `${(bytes / 1_000_000).toFixed(1)} MB`;
}

/** Compares two runs: their stories side by side, and tables of their plans, verdicts, counts and latencies. */

import { count } from '../../core/wording.ts';
import type { RunDifference } from '../../explain/difference.ts';
import type { Comparison, Difference, RunDetails } from '../api.ts';
import { reportAddress, runAddress, useAnswer } from './page.ts';
import { StoryText } from './story-text.tsx';
import { Badge, Link, Problem, remarksOn, Started, titleOf } from './words.tsx';

export function CompareView({ a, b }: { readonly a: string; readonly b: string }) {
  const { data, problem } = useAnswer<Comparison>(`/api/compare?${new URLSearchParams({ a, b })}`);
  if (problem !== undefined) {
    return (
      <section aria-labelledby="compared">
        <h1 id="compared">Two runs</h1>
        <Problem>{problem}</Problem>
      </section>
    );
  }
  if (data === undefined) return <p class="loading">Reading both runs.</p>;
  const { difference, plan, checkers, counts, latency } = data;
  return (
    <>
      <section aria-labelledby="compared">
        <h1 id="compared">Two runs side by side</h1>
        <p>
          {historyText(data)}
          {(data.a.otherRun ?? data.b.otherRun) !== undefined &&
            ' A failure is told by the run of its steps, and the tables below compare the whole runs.'}
        </p>
        <div class="sides">
          <Side run={data.a} name="A" />
          <Side run={data.b} name="B" />
        </div>
      </section>
      {difference !== undefined && <FirstDifference {...difference} />}
      <Lines id="plan" title="Differences in the plans" lines={plan} ifNone="The plans are the same." />
      <Lines id="checkers" title="Checkers" lines={checkers} ifNone="Neither run has a verdict." />
      <Lines id="counts" title="Counts" lines={counts} ifNone="Neither run has counts." />
      <Lines id="latency" title="Latencies" lines={latency} ifNone="Neither run has latencies." />
    </>
  );
}

function historyText({ sameHistory, plan }: Comparison): string {
  if (sameHistory === undefined) return 'The histories cannot be compared, because one of them cannot be read.';
  if (sameHistory) return 'The histories are identical, byte by byte.';
  return plan.length === 0 ? 'The plans are the same, but the histories differ.' : 'The histories differ.';
}

function Side({ run: { row, story, cause, notes }, name }: { readonly run: RunDetails; readonly name: string }) {
  return (
    <article aria-label={`Run ${name}`}>
      <h2>
        {name}: <Badge verdict={row.verdict} /> <Link to={runAddress(row)}>{titleOf(row)}</Link>
      </h2>
      <p class="muted">
        <Started row={row} />, {remarksOn(row)}, seed {row.seed ?? 'unknown'}.{' '}
        <a href={reportAddress(row)} target="_blank" rel="noreferrer">
          Report {name}
        </a>
      </p>
      {story !== undefined && (
        <>
          <p class="prose">
            <strong>{story.headline}</strong>
          </p>
          <StoryText story={{ ...story, next: [] }} cause={cause} />
        </>
      )}
      {notes.map((note) => (
        <p key={note} class="muted">
          {note}
        </p>
      ))}
    </article>
  );
}

/** The events of both runs around the first one that differs. */
function FirstDifference({ same, before, a, b }: RunDifference) {
  const rows = [
    ...before.map((event) => ['both', event] as const),
    ...a.map((event) => ['A', event] as const),
    ...b.map((event) => ['B', event] as const),
  ];
  return (
    <section aria-labelledby="first-difference">
      <h2 id="first-difference">First difference</h2>
      <p>{same === 0 ? 'The runs differ from the start.' : `The first ${count(same, 'events')} are the same.`}</p>
      <table class="differences">
        <thead>
          <tr>
            <th scope="col">run</th>
            <th scope="col">at</th>
            <th scope="col">event</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(([run, { timeNs, text }], index) => (
            <tr key={index} class={run === 'both' ? '' : 'differs'}>
              <th scope="row">{run}</th>
              <td>{(timeNs / 1e9).toFixed(6)} s</td>
              <td>{text}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

interface LinesProps {
  readonly id: string;
  readonly title: string;
  readonly lines: readonly Difference[];
  readonly ifNone: string;
}

function Lines({ id, title, lines, ifNone }: LinesProps) {
  return (
    <section aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {lines.length === 0 ? (
        <p class="empty">{ifNone}</p>
      ) : (
        <table class="differences">
          <thead>
            <tr>
              <th scope="col">{title === 'Checkers' ? 'checker' : 'value'}</th>
              <th scope="col">A</th>
              <th scope="col">B</th>
            </tr>
          </thead>
          <tbody>
            {lines.map((line) => (
              <tr key={line.what} class={isDifferent(line) ? 'differs' : ''}>
                <th scope="row">{line.what}</th>
                <td>{line.a ?? <span class="muted">none</span>}</td>
                <td>
                  {line.b ?? <span class="muted">none</span>}
                  {isDifferent(line) && <span class="unseen"> (differs)</span>}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}

/** A value that only one run has is not marked, because the empty cell shows it already. */
const isDifferent = ({ a, b }: Difference): boolean => a !== undefined && b !== undefined && a !== b;

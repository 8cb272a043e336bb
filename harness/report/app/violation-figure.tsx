/**
 * The picture of a violation on the first screen: its operations on a time axis, and for transactions the cycle of their
 * dependencies. It is HTML and no SVG, so that the browser wraps texts of any length.
 */
import { Fragment } from 'preact';
import { useMemo } from 'preact/hooks';
import { KINDS } from '../html/data.ts';
import { exactOperations, timesOf } from './data.ts';
import { type Page, usePage } from './page.ts';
import { Legend } from './parts.tsx';
import {
  AFFECTED_WORDS,
  type AffectedTimes,
  type Interval,
  type ShownViolation,
  type Span,
  type ViolationRow,
  violationLayout,
} from './violation-layout.ts';
import { count } from './words.ts';

/** The violation of the recorded run. `isSizeOnly` leaves the witness out, beside the picture of a smaller run. */
export function RecordedViolation({ title, isSizeOnly }: { readonly title?: string; readonly isSizeOnly?: boolean }) {
  const page = usePage();
  const shown = useMemo((): ShownViolation => {
    const { story, faults } = page.run.report;
    return { ...(isSizeOnly ? { witness: [] } : story), faults, affected: affectedTimes(page) };
  }, [page, isSizeOnly]);
  return <ViolationFigure shown={shown} title={title} />;
}

/** Undefined if the witness has all of them, because it then shows them with their values. A loss is always named. */
function affectedTimes({ run: { report, operations }, affected, witness }: Page): AffectedTimes | undefined {
  if (operations === undefined || report.affected === undefined) return undefined;
  const { f, kind } = operations;
  const places = [...affected];
  if (report.affected.how !== 'lost' && places.every((at) => witness.has(at))) return undefined;
  const exact = exactOperations(report);
  const intervalAt = (at: number): Interval => timesOf(operations, at, exact);
  const fs = new Set(places.map((at) => f[at]));
  const isOther = (at: number): boolean => fs.has(f[at]) && KINDS[kind[at] ?? 0] === 'ok' && !affected.has(at);
  return {
    ...report.affected,
    operations: places.map(intervalAt),
    others: [...f.keys()].filter(isOther).map(intervalAt),
  };
}

interface FigureProps {
  readonly shown: ShownViolation;
  readonly title?: string | undefined;
}

export function ViolationFigure({ shown, title }: FigureProps) {
  const { rows, omitted, focus } = useMemo(() => violationLayout(shown), [shown]);
  if (rows.length === 0) return null;
  const cycle = rows.filter(({ dependency }) => dependency !== undefined);
  const meanings = [
    ['culprit', cycle.length > 0 ? 'fits into no order' : 'violation'],
    ['witness', 'proves it'],
    ['affected', AFFECTED_WORDS[shown.affected?.how ?? 'lost']],
    ['ok', 'succeeded'],
    ['holding', 'lock held'],
    ['fault', 'fault'],
  ] as const;
  return (
    <figure class={`violation ${cycle.length > 0 ? 'with-cycle' : ''}`}>
      {cycle.length > 0 && (
        <div class="cycle">
          {cycle.map((row) => (
            <Fragment key={row.who}>
              <Row row={row} focus={undefined} />
              <p class="dependency">
                <b>
                  {row.dependency?.from} before {row.dependency?.to}
                </b>
                , because {row.dependency?.because}.
              </p>
            </Fragment>
          ))}
        </div>
      )}
      {rows.slice(cycle.length).map((row, at) => (
        <Row key={at} row={row} focus={focus} />
      ))}
      <figcaption>
        <Legend
          entries={[
            ...meanings
              .filter(([kind]) => rows.some((row) => row.kind === kind))
              .map(([kind, name]) => [kind === 'fault' ? 'fault-bar' : kind, name] as const),
            ...(focus !== undefined && focus.to > focus.from ? [['held', 'held by both'] as const] : []),
          ]}
        />
        <span class="muted">
          {title} Time is in order, not to scale.
          {omitted > 0 && ` The table of the whole run has ${count(omitted, 'more operations')}.`}
        </span>
      </figcaption>
    </figure>
  );
}

const placed = ({ from, to }: Span) => ({ left: `${100 * from}%`, width: `${100 * (to - from)}%` });

function Row({ row, focus }: { readonly row: ViolationRow; readonly focus: Span | undefined }) {
  const { kind, who, text, time, spans, isOpen } = row;
  return (
    <div class={`row ${kind}`}>
      <p>
        <b>{who}</b> {text}
      </p>
      <div class="track" aria-hidden="true">
        {focus !== undefined && <i class="focus" style={placed(focus)} />}
        {spans.map((span) => (
          <i key={span.from} class={isOpen ? 'bar open' : 'bar'} style={placed(span)} />
        ))}
      </div>
      <small>{time}</small>
    </div>
  );
}

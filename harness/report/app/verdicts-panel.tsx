/** The verdict of each checker with its reason and its evidence, how hard the system was tested, and the plan of the run. */
import { type Json, stringifyJson } from '../../core/json.ts';
import { HARNESS, shellWord } from '../../core/wording.ts';
import type { Report } from '../html/data.ts';
import { Command, VerdictWord } from './parts.tsx';

export function VerdictsPanel({ verdicts }: Pick<Report, 'verdicts'>) {
  return (
    <section aria-labelledby="checkers">
      <h2 id="checkers">Checkers</h2>
      {verdicts.length === 0 && <p class="empty">There are no verdicts: the run ended before it was judged.</p>}
      <ul class="verdicts">
        {verdicts.map(({ checker, valid, because, evidence }) => (
          <li key={checker}>
            <VerdictWord valid={valid} /> <strong>{checker}</strong>
            {because !== undefined && <p class="prose">{because}</p>}
            {Object.keys(evidence).length > 0 && (
              <details>
                <summary>Evidence of {checker}</summary>
                <Fields value={evidence} />
              </details>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

export function TestedPanel({ tested }: Pick<Report, 'tested'>) {
  if (tested.length === 0) return null;
  return (
    <section aria-labelledby="tested">
      <h2 id="tested">What was tested</h2>
      <Fields value={Object.fromEntries(tested)} />
    </section>
  );
}

/** The command that replays the run. Stored results may lack it. */
export const replayOf = ({ replay, run }: Report): string => replay ?? `${HARNESS} replay ${shellWord(run)}`;

export function PlanPanel({ report }: { readonly report: Report }) {
  return (
    <section aria-labelledby="plan">
      <h2 id="plan">Plan</h2>
      <Command line={replayOf(report)} what="the command that replays the run" />
      <Fields value={report.plan} />
    </section>
  );
}

/** JSON as a list of fields. Objects and lists are shown as JSON text. */
function Fields({ value }: { readonly value: { readonly [name: string]: Json | undefined } }) {
  return (
    <dl class="fields">
      {Object.entries(value).map(([name, field]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{isFlat(field) ? String(field ?? 'none') : <pre>{stringifyJson(field, 1)}</pre>}</dd>
        </div>
      ))}
    </dl>
  );
}

const isFlat = (field: Json | undefined): boolean => typeof field !== 'object' || field === null;

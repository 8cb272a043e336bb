/** The entry point of `report.html`: reads the data that is embedded in the page, and renders all sections. */
import { render } from 'preact';
import { useState } from 'preact/hooks';
import 'uplot/dist/uPlot.min.css';
import './style.css';
import './cause.css';
import './violation.css';
import './disk.css';
import './thread.css';
import './node-panel.css';
import type { Report } from '../html/data.ts';
import { CausePage } from './cause-page.tsx';
import { Charts } from './charts.tsx';
import { Explorer } from './explorer.tsx';
import { LogPanel } from './log-panel.tsx';
import { NodePanel } from './node-panel.tsx';
import { type Page, PageProvider, readPage, usePage } from './page.ts';
import { SchemeButton, TipBox, VerdictWord } from './parts.tsx';
import { StoryPanel } from './story-panel.tsx';
import { PlanPanel, TestedPanel, VerdictsPanel } from './verdicts-panel.tsx';

/** Begins with the cause of the failure if it is known, unless the address names a part of the whole report. */
function ReportPage() {
  const { run, tip, nodeTrail } = usePage();
  const { cause } = run.report;
  const [isWhole, setWhole] = useState(location.hash !== '');
  const show = (whole: boolean): void => {
    setWhole(whole);
    nodeTrail.set([]);
    scrollTo(0, 0);
  };
  return (
    <>
      {cause === undefined || isWhole ? (
        <WholeRun onCause={cause === undefined ? undefined : () => show(false)} />
      ) : (
        <CausePage report={run.report} cause={cause} onWholeRun={() => show(true)} />
      )}
      <NodePanel />
      <TipBox tip={tip} />
    </>
  );
}

interface WholeRunProps {
  /** Shows the cause of the failure. */
  readonly onCause: (() => void) | undefined;
}

function WholeRun({ onCause }: WholeRunProps) {
  const { report, operations } = usePage().run;
  return (
    <>
      <Header onCause={onCause} />
      <main>
        {report.notes.length > 0 && (
          <ul class="notes">
            {report.notes.map((note) => (
              <li key={note}>{note}</li>
            ))}
          </ul>
        )}
        <StoryPanel story={report.story} />
        <TestedPanel tested={report.tested} />
        <Explorer />
        {hasSection(report, 'log') && <LogPanel report={report} />}
        {hasSection(report, 'charts') && (
          <section aria-labelledby="charts">
            <h2 id="charts">Charts of the whole run</h2>
            {operations === undefined ? (
              <p class="empty">There are no operations to show.</p>
            ) : (
              <Charts operations={operations} />
            )}
          </section>
        )}
        <VerdictsPanel verdicts={report.verdicts} />
        {hasSection(report, 'plan') && <PlanPanel report={report} />}
      </main>
    </>
  );
}

const SECTIONS = [
  ['story', 'Story'],
  ['timeline', 'Timeline'],
  ['messages', 'Messages'],
  ['log', 'Log'],
  ['charts', 'Charts'],
  ['checkers', 'Checkers'],
  ['plan', 'Plan'],
] as const;

function hasSection({ file }: Report, id: (typeof SECTIONS)[number][0]): boolean {
  if (file === undefined) return true;
  return id === 'charts' ? file.hasClock : id !== 'messages' && id !== 'log' && id !== 'plan';
}

function Header({ onCause }: WholeRunProps) {
  const { run, scheme } = usePage();
  const { story, summary } = run.report;
  return (
    <header>
      <div class="title">
        <h1>
          <VerdictWord valid={story.verdict} /> {story.headline}
        </h1>
        {onCause !== undefined && (
          <button type="button" class="primary" onClick={onCause}>
            Why it happened
          </button>
        )}
        <SchemeButton scheme={scheme} />
      </div>
      {run.report.story.exact !== undefined && <p class="prose">{run.report.story.exact}</p>}
      {run.report.warning !== undefined && <p class="prose">{run.report.warning}</p>}
      <p class="muted">{summary}</p>
      <p class="muted">{run.report.run}</p>
      <nav aria-label="Parts of this report">
        {SECTIONS.filter(([id]) => hasSection(run.report, id)).map(([id, name]) => (
          <a key={id} href={`#${id}`}>
            {name}
          </a>
        ))}
      </nav>
    </header>
  );
}

function show(root: HTMLElement, page: Page): void {
  const { story, run } = page.run.report;
  document.title = `${story.verdict === true ? 'Valid' : story.verdict === false ? 'Invalid' : 'Unknown'}: ${run}`;
  root.textContent = '';
  render(
    <PageProvider value={page}>
      <ReportPage />
    </PageProvider>,
    root,
  );
  root.dataset.ready = 'true';
}

const root = document.getElementById('page');
if (root !== null) {
  readPage().then(
    (page) => show(root, page),
    (error: unknown) => {
      root.textContent = `This report cannot be read: ${error instanceof Error ? error.message : String(error)}`;
    },
  );
}

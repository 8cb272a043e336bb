/** The entry point of `report.html`: reads the data that is embedded in the page, and renders all sections. */
import { render } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import 'uplot/dist/uPlot.min.css';
import './style.css';
import './cause.css';
import './violation.css';
import './disk.css';
import './thread.css';
import './node-panel.css';
import { keepInAddress } from './address.ts';
import { CausePage } from './cause-page.tsx';
import { Charts } from './charts.tsx';
import { Explorer } from './explorer.tsx';
import { focusOn, keepFocus } from './focus.ts';
import { LogPanel } from './log-panel.tsx';
import { NodePanel } from './node-panel.tsx';
import { goTo, type Page, PageProvider, partsOf, readPage, usePage } from './page.ts';
import { ListLink, SchemeButton, TipBox, VerdictWord } from './parts.tsx';
import { useObservable } from './store.ts';
import { StoryPanel } from './story-panel.tsx';
import { PlanPanel, TestedPanel, VerdictsPanel } from './verdicts-panel.tsx';

function ReportPage() {
  const page = usePage();
  const { run, tip } = page;
  const { cause } = run.report;
  const section = useObservable(page.section);
  useLayoutEffect(() => {
    const heading = section.isAsked ? document.getElementById(section.id) : null;
    if (heading === null) return;
    if (heading.tagName === 'H1') scrollTo({ top: 0, behavior: 'instant' });
    else heading.scrollIntoView({ behavior: 'instant' });
    focusOn(heading);
  }, [section]);
  useEscape(page);
  return (
    <>
      {cause !== undefined && section.id === 'cause' ? <CausePage report={run.report} cause={cause} /> : <WholeRun />}
      <NodePanel />
      <TipBox tip={tip} />
    </>
  );
}

/** Escape closes the list of a node, or else ends the selections. */
function useEscape({ nodeTrail, message, selected, tip }: Page): void {
  useEffect(() => {
    const pressed = ({ key, target }: KeyboardEvent): void => {
      // There it empties the field.
      if (key !== 'Escape' || (target instanceof HTMLInputElement && target.type === 'search')) return;
      tip.set(undefined);
      if (nodeTrail.value.length > 0) nodeTrail.set([]);
      else for (const selection of [message, selected]) selection.set(undefined);
    };
    addEventListener('keydown', pressed);
    return () => removeEventListener('keydown', pressed);
  }, [nodeTrail, message, selected, tip]);
}

function WholeRun() {
  const { run, sections } = usePage();
  const { report, operations } = run;
  return (
    <>
      <Header />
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
        {sections.includes('log') && <LogPanel report={report} />}
        {sections.includes('charts') && (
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
        {sections.includes('plan') && <PlanPanel report={report} />}
      </main>
    </>
  );
}

function Header() {
  const page = usePage();
  const { report } = page.run;
  const { story, summary, cause, otherRun, test, warning } = report;
  const follow = (event: MouseEvent, id: string): void => {
    if (event.metaKey || event.ctrlKey || event.shiftKey) return;
    // The link alone would drop the rest of the address.
    event.preventDefault();
    goTo(page, id);
  };
  return (
    <header>
      <ListLink />
      <div class="title">
        <h1 id="whole">
          <VerdictWord valid={story.verdict} /> {story.headline}
        </h1>
        <SchemeButton scheme={page.scheme} />
      </div>
      {cause !== undefined && (
        <div class={otherRun === undefined ? 'toolbar' : 'toolbar notice'}>
          <button type="button" class="primary" onClick={() => goTo(page, 'cause')}>
            Why it happened
          </button>
          {otherRun !== undefined && <p>{otherRun}</p>}
        </div>
      )}
      {[test, story.exact, warning].filter(Boolean).map((text) => (
        <p key={text} class="prose">
          {text}
        </p>
      ))}
      <p class="muted">{summary}</p>
      <p class="muted">{report.run}</p>
      <nav aria-label="Parts of this report">
        {partsOf(report).map(([id, name]) => (
          <a key={id} href={`#${id}`} onClick={(event) => follow(event, id)}>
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
  keepInAddress(page);
  keepFocus(root);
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

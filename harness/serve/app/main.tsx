/** The entry point of the page of `harness serve`: renders the view that the URL selects. */
import { render } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import 'uplot/dist/uPlot.min.css';
import '../../report/app/style.css';
import './style.css';
import { keepFocus } from '../../report/app/focus.ts';
import { Observable, useObservable } from '../../report/app/store.ts';
import { schemeOfPage } from '../../report/app/theme.ts';
import type { RunRef } from '../api.ts';
import { Client, listen } from './client.ts';
import { CompareView } from './compare-view.tsx';
import { Header } from './header.tsx';
import { ListView } from './list-view.tsx';
import { addressOfPage, type Page, PageProvider, usePage, type View } from './page.ts';
import { RunView } from './run-view.tsx';
import { StartView } from './start-view.tsx';
import { TrendsView } from './trends-view.tsx';
import { Problem } from './words.tsx';

function Shown({ view }: { readonly view: View }) {
  if (view.kind === 'list') return <ListView query={view.query} />;
  if (view.kind === 'run') return <RunView key={view.ref.name} reference={view.ref} />;
  if (view.kind === 'compare') return <CompareView key={`${view.a} ${view.b}`} a={view.a} b={view.b} />;
  if (view.kind === 'trends') return <TrendsView chosen={view.campaign} />;
  if (view.kind === 'start') return <StartView query={view.query} />;
  return <Problem>There is no page at this address.</Problem>;
}

const TITLES: { readonly [kind in View['kind']]: string } = {
  list: 'Runs',
  run: 'A run',
  compare: 'Two runs',
  trends: 'Campaigns and trends',
  start: 'Start a run',
  nowhere: 'Not found',
};

function App() {
  const view = useObservable(usePage().address);
  const main = useRef<HTMLElement>(null);
  const isFirst = useRef(true);
  useEffect(() => {
    document.title = `${TITLES[view.kind]}: harness`;
    // Moves the focus to a new view, for keyboards and screen readers. Changed filters are not a new view.
    if (!isFirst.current) main.current?.focus({ preventScroll: true });
    isFirst.current = false;
  }, [view.kind]);
  return (
    <>
      <Header view={view} />
      <main ref={main} tabIndex={-1}>
        <Shown view={view} />
      </main>
    </>
  );
}

const root = document.getElementById('page');
if (root !== null) {
  const client = new Client();
  const page: Page = {
    address: addressOfPage(),
    client,
    live: listen(client),
    scheme: schemeOfPage(),
    marked: new Observable<readonly RunRef[]>([]),
  };
  root.textContent = '';
  render(
    <PageProvider value={page}>
      <App />
    </PageProvider>,
    root,
  );
  keepFocus(root);
  root.dataset.ready = 'true';
}

/** The header of every view: navigation, connection status and the current run. */
import { useObservable } from '../../report/app/store.ts';
import type { Job } from '../api.ts';
import { usePage, type View } from './page.ts';
import { Link, progressText } from './words.tsx';

const DISCONNECTED = {
  lost: 'The server does not respond.',
  refused: 'The server has a new token: open the address that it printed.',
};

export function Header({ view }: { readonly view: View }) {
  const { scheme, live } = usePage();
  const now = useObservable(scheme);
  const connection = useObservable(live.connection);
  const jobs = useObservable(live.jobs);
  const other = now === 'dark' ? 'light' : 'dark';
  return (
    <header>
      <div class="title">
        <nav aria-label="Views" class="views">
          <Link to="/" isCurrent={view.kind === 'list'}>
            Runs
          </Link>
          <Link to="/trends" isCurrent={view.kind === 'trends'}>
            Campaigns and trends
          </Link>
          <Link to="/start" isCurrent={view.kind === 'start'}>
            Start a run
          </Link>
        </nav>
        <button type="button" onClick={() => scheme.set(other)}>
          {other === 'dark' ? 'Dark' : 'Light'}
        </button>
      </div>
      {connection !== 'open' && (
        <p class="problem" role="status">
          {DISCONNECTED[connection]} This page may be out of date.
        </p>
      )}
      {view.kind !== 'start' && <RunningJob jobs={jobs} />}
    </header>
  );
}

function RunningJob({ jobs }: { readonly jobs: readonly Job[] }) {
  const running = jobs.find(({ state }) => state === 'running');
  const waiting = jobs.filter(({ state }) => state === 'queued').length;
  if (running === undefined) return null;
  return (
    <p class="muted">
      A run is in progress: {progressText(running.progress)}
      {waiting > 0 && `, ${waiting} more in the queue`}. <Link to="/start">Show it</Link>
    </p>
  );
}

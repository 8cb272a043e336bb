/** Small components that all views share: verdict badges, start times, error messages and links. */
import type { ComponentChildren } from 'preact';
import { count } from '../../core/wording.ts';
import type { JobProgress, RunRow, RunVerdict } from '../api.ts';
import { withToken } from './client.ts';
import { go, usePage } from './page.ts';

export { count, duration, number } from '../../core/wording.ts';

const VERDICT_TEXTS: { readonly [verdict in RunVerdict]: string } = {
  valid: 'valid',
  invalid: 'invalid',
  unknown: 'unknown',
  none: 'no verdict',
  unreadable: 'unreadable',
};

export function Badge({ verdict }: { readonly verdict: RunVerdict }) {
  return <span class={`verdict ${verdict}`}>{VERDICT_TEXTS[verdict]}</span>;
}

/** The start time in the reader's time zone: `21 Nov 2026, 22:21:57`. */
export function Started({ row: { startedAt, name } }: { readonly row: RunRow }) {
  const time = startedAt === undefined ? undefined : new Date(startedAt);
  if (time === undefined || Number.isNaN(time.getTime())) return <>{name}</>;
  const text = time.toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
  return <time dateTime={startedAt}>{text}</time>;
}

export const titleOf = ({ target, workload, test }: RunRow): string =>
  target === undefined || workload === undefined ? test : `${target}, ${workload}`;

/** The environment, the number of nodes, and whether the run was interrupted. */
export function remarksOn({ env, nodes, isInterrupted }: RunRow): string {
  const parts = [env, nodes === undefined ? undefined : `${nodes} nodes`, isInterrupted ? 'interrupted' : undefined];
  return parts.filter((part) => part !== undefined).join(', ');
}

export function progressText(progress: JobProgress | undefined): string {
  if (progress === undefined) return 'starting';
  const { step, phase, nowSeconds, totalSeconds, operations } = progress;
  return step ?? `${phase}, ${nowSeconds.toFixed(0)} of ${totalSeconds} s, ${count(operations, 'operations')}`;
}

export function Problem({ children }: { readonly children: ComponentChildren }) {
  return (
    <p class="problem" role="alert">
      {children}
    </p>
  );
}

interface LinkProps {
  readonly to: string;
  readonly children: ComponentChildren;
  readonly class?: string;
  readonly isCurrent?: boolean;
  /** Keeps the scroll position, for links that only change a part of the current view. */
  readonly isSamePlace?: boolean;
}

/** A link to another view, without loading the document again. With a modifier key it works like a normal link. */
export function Link({ to, children, class: look, isCurrent = false, isSamePlace = false }: LinkProps) {
  const { address } = usePage();
  const follow = (event: MouseEvent): void => {
    if (event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    go(address, to, { isSamePlace });
  };
  return (
    <a href={withToken(to)} onClick={follow} class={look ?? ''} aria-current={isCurrent ? 'page' : undefined}>
      {children}
    </a>
  );
}

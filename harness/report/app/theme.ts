/**
 * The colour scheme of the pages: light or dark, as in the system settings until the reader chooses one. Canvases read
 * their colours from the style sheet.
 */
import { Observable } from './store.ts';

export type Scheme = 'light' | 'dark';

/** Follows the system settings until the value is set. */
export function schemeOfPage(): Observable<Scheme> {
  const system = matchMedia('(prefers-color-scheme: dark)');
  const systemScheme = (): Scheme => (system.matches ? 'dark' : 'light');
  const scheme = new Observable<Scheme>(systemScheme());
  let isFollowing = true;
  system.addEventListener('change', () => {
    if (isFollowing) scheme.set(systemScheme());
  });
  const apply = (): void => {
    if (scheme.value !== systemScheme()) isFollowing = false;
    document.documentElement.dataset.scheme = scheme.value;
  };
  scheme.subscribe(apply);
  apply();
  return scheme;
}

export interface Palette {
  readonly text: string;
  readonly muted: string;
  readonly surface: string;
  readonly link: string;
  readonly grid: string;
  readonly fault: string;
  readonly faultBar: string;
  /** Text on the bars of operations, and on marked bars. */
  readonly onBar: string;
  readonly onMark: string;
  readonly ok: string;
  readonly fail: string;
  readonly info: string;
  readonly witness: string;
  readonly culprit: string;
  readonly affected: string;
  readonly held: string;
  readonly selected: string;
  readonly primary: string;
  readonly outdated: string;
  readonly up: string;
  readonly down: string;
  readonly paused: string;
  readonly skewed: string;
  readonly dropped: string;
  /** For nodes, kinds of messages and other things that need different colours. */
  readonly kinds: readonly string[];
}

const KINDS = 8;

export function palette(): Palette {
  const style = getComputedStyle(document.documentElement);
  const colour = (name: string): string => style.getPropertyValue(`--${name}`).trim();
  return {
    text: colour('text'),
    muted: colour('muted'),
    surface: colour('surface'),
    link: colour('link'),
    grid: colour('grid'),
    fault: colour('fault'),
    faultBar: colour('fault-bar'),
    onBar: colour('on-bar'),
    onMark: colour('on-mark'),
    ok: colour('ok'),
    fail: colour('fail'),
    info: colour('info'),
    witness: colour('witness'),
    culprit: colour('culprit'),
    affected: colour('affected'),
    held: colour('held'),
    selected: colour('selected'),
    primary: colour('primary'),
    outdated: colour('outdated'),
    up: colour('up'),
    down: colour('down'),
    paused: colour('paused'),
    skewed: colour('skewed'),
    dropped: colour('dropped'),
    kinds: Array.from({ length: KINDS }, (_, at) => colour(`kind-${at}`)),
  };
}

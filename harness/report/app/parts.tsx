/** Small components that the report and the store's page share: legends, tooltips, command lines and verdict badges. */
import { Fragment } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Validity } from '../../../checkers/checker.ts';
import { type Observable, useObservable } from './store.ts';
import type { Scheme } from './theme.ts';

/** `swatch` is a class of the style sheet. */
export function Legend({ entries }: { readonly entries: readonly (readonly [swatch: string, name: string])[] }) {
  return (
    <ul class="legend">
      {entries.map(([swatch, name]) => (
        <li key={name}>
          <span class={`swatch ${swatch}`} /> {name}
        </li>
      ))}
    </ul>
  );
}

export interface Tip {
  readonly clientX: number;
  readonly clientY: number;
  /** The first line is the title. */
  readonly lines: readonly string[];
}

const TIP_GAP = 14;
const TIP_WIDTH = 320;

export function TipBox({ tip }: { readonly tip: Observable<Tip | undefined> }) {
  const shown = useObservable(tip);
  if (shown === undefined) return null;
  const { clientX, clientY, lines } = shown;
  const left = Math.max(4, Math.min(clientX + TIP_GAP, innerWidth - TIP_WIDTH - 4));
  const isLow = clientY > innerHeight * 0.7;
  const place = isLow ? { bottom: `${innerHeight - clientY + TIP_GAP}px` } : { top: `${clientY + TIP_GAP}px` };
  const [title, ...rest] = lines;
  return (
    <div class="tip" role="tooltip" style={{ left: `${left}px`, ...place }}>
      <strong>{title}</strong>
      {rest.map((line) => (
        <div key={line}>{line}</div>
      ))}
    </div>
  );
}

interface CommandProps {
  readonly line: string;
  readonly what: string;
  /** The text of the button. */
  readonly label?: string;
}

/**
 * A command line with a button that copies it. Browsers can refuse the clipboard to a page that was opened from the
 * disk; then the text is selected instead.
 */
export function Command({ line, what, label = 'Copy' }: CommandProps) {
  const [status, setStatus] = useState('');
  const code = useRef<HTMLElement>(null);
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(line);
      setStatus('Copied.');
    } catch {
      if (code.current !== null) getSelection()?.selectAllChildren(code.current);
      setStatus('Selected: copy it with Ctrl+C.');
    }
  };
  return (
    <div class="command">
      <code ref={code}>
        {line.split(/ (?=--)/).map((part, at) => (
          <Fragment key={part}>
            {at > 0 && ' '}
            <span>{part}</span>
          </Fragment>
        ))}
      </code>
      <button type="button" onClick={() => void copy()} aria-label={`${label}: ${what}`}>
        {label}
      </button>
      <span role="status">{status}</span>
    </div>
  );
}

export function VerdictWord({ valid }: { readonly valid: Validity | 'none' }) {
  const [word, name] =
    valid === true
      ? (['valid', 'valid'] as const)
      : valid === false
        ? (['invalid', 'invalid'] as const)
        : valid === 'unknown'
          ? (['unknown', 'unknown'] as const)
          : (['no verdict', 'unknown'] as const);
  return <span class={`verdict ${name}`}>{word}</span>;
}

/** Only `harness serve` has a list. It sends a report from such a path, in a sandbox without an origin. */
export function ListLink() {
  const [list] = /^\/[\w-]+\/(?=runs\/|campaigns\/)/.exec(location.pathname) ?? [];
  const isServed = location.protocol === 'http:' && origin === 'null' && list !== undefined;
  return isServed ? <a href={list}>All runs</a> : null;
}

/** Switches between the light and the dark scheme. */
export function SchemeButton({ scheme }: { readonly scheme: Observable<Scheme> }) {
  const other = useObservable(scheme) === 'dark' ? 'light' : 'dark';
  return (
    <button type="button" onClick={() => scheme.set(other)}>
      {other === 'dark' ? 'Dark' : 'Light'}
    </button>
  );
}

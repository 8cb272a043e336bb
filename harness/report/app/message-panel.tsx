/** The selected message of a diagram, and the buttons with which keys reach each message. */
import type { ComponentChildren } from 'preact';

interface MessagePanelProps {
  /** The first line is the title. Undefined if no message is selected. */
  readonly lines: readonly string[] | undefined;
  onStep(by: -1 | 1): void;
  /** The contents. */
  readonly children?: ComponentChildren;
}

export function MessagePanel({ lines, onStep, children }: MessagePanelProps) {
  const [title, ...facts] = lines ?? [];
  return (
    <section class="message" aria-label="Selected message">
      <div class="toolbar">
        <button type="button" onClick={() => onStep(-1)} aria-label="Previous message">
          ◀ Message
        </button>
        <button type="button" onClick={() => onStep(1)} aria-label="Next message">
          Message ▶
        </button>
        {title === undefined && <span class="empty">Select a message to see its contents.</span>}
      </div>
      <div aria-live="polite">
        {title !== undefined && (
          <>
            <p>
              <strong>{title}</strong> <span class="muted">{facts.join('; ')}</span>
            </p>
            {children}
          </>
        )}
      </div>
    </section>
  );
}

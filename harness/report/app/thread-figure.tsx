/** Shows the source at which a thread stood still and its callers, beside the operations that overtook it. */
import type { HeldThread } from '../../explain/cause/stalled-threads.ts';
import { number } from './words.ts';

export function ThreadFigure({ thread }: { readonly thread: HeldThread | undefined }) {
  const [own, ...callers] = thread?.frames ?? [];
  if (thread === undefined || own === undefined) return null;
  const { isConfirmed, overtakers, overtakerCount } = thread;
  const others = overtakerCount - overtakers.length;
  return (
    <figure class="thread">
      <div>
        <h2>
          {isConfirmed ? 'The stall that causes it' : 'The likeliest stall'}: <code>{own.text}</code>
        </h2>
        {own.line === undefined && <p class="muted">For its line, build the program with debug symbols.</p>}
        {own.excerpt && (
          <pre>
            {own.excerpt.lines.map((text, at) => {
              const line = (own.excerpt?.firstLine ?? 0) + at;
              const Line = line === own.line ? 'mark' : 'span';
              return (
                <Line key={line} data-line={line}>
                  {text}
                </Line>
              );
            })}
          </pre>
        )}
        <ol aria-label="Callers">
          {callers.map(({ text, excerpt }) => (
            <li key={text}>
              called by <code>{text}</code> {excerpt && <code class="muted">{excerpt.lines[0]?.trim()}</code>}
            </li>
          ))}
        </ol>
        {!isConfirmed && <p class="muted">This is a guess, which harness shrink can confirm.</p>}
      </div>
      <div>
        <h2>{overtakerCount === 0 ? 'No operation overtook the thread' : 'Operations that overtook the thread'}</h2>
        <ol aria-label="Operations that ended during the stall">
          {overtakers.map(({ text, isWitness }) => (
            <li key={text}>{isWitness ? <strong>{text}, part of the violation</strong> : text}</li>
          ))}
          {others > 0 && <li class="muted">and {number(others)} more</li>}
        </ol>
      </div>
    </figure>
  );
}

/**
 * The section with the story: the explanation, the witness, the orders that were tried, cluster events and next steps.
 */
import type { Story } from '../../explain/story.ts';
import { DiskFigure } from './disk-figure.tsx';
import { goTo, usePage } from './page.ts';
import { Around, Next, Stalled, WitnessTable } from './story-lists.tsx';
import { RecordedViolation } from './violation-figure.tsx';
import { clientText, instant } from './words.ts';

export function StoryPanel({ story }: { readonly story: Story }) {
  const { sentences, witness, tried, around, next } = story;
  return (
    <section aria-labelledby="story">
      <h2 id="story">{story.verdict === false ? 'What went wrong' : 'Result'}</h2>
      <RecordedViolation />
      <div class="columns">
        <div>
          {sentences.map((sentence) => (
            <p key={sentence} class="prose">
              {sentence}
            </p>
          ))}
          {witness.length > 0 && <Witness story={story} />}
          <DiskFigure loss={story.diskLoss} />
          <Stalled {...story} />
          {tried.length > 0 && <Tried tried={tried} />}
        </div>
        <div>
          {around.length > 0 && <AroundOnTimeline around={around} />}
          {next.length > 0 && <Next next={next} />}
        </div>
      </div>
    </section>
  );
}

function Witness({ story }: { readonly story: Story }) {
  const page = usePage();
  const { showWitness, selected, run } = page;
  const rows = run.operations?.rows ?? Number.POSITIVE_INFINITY;
  const placeOf = (id: number): number | undefined => {
    const place = run.operations?.id.indexOf(id) ?? -1;
    return place < 0 ? undefined : place;
  };
  const show = (id: number): void => {
    selected.set(placeOf(id));
    showWitness?.();
    goTo(page, 'timeline');
  };
  return (
    <>
      <h3>Operations that show the violation</h3>
      {showWitness !== undefined && run.operations !== undefined && (
        <p>
          <WitnessButton />
        </p>
      )}
      <WitnessTable
        story={story}
        client={(process) =>
          typeof process === 'number' && !run.report.file ? clientText(process, { rows }) : String(process)
        }
        operation={({ id, text }) =>
          placeOf(id) === undefined ? (
            <code>{text}</code>
          ) : (
            <button type="button" class="link" onClick={() => show(id)}>
              {text}
            </button>
          )
        }
      />
    </>
  );
}

export function WitnessButton() {
  const page = usePage();
  const { showWitness, selected, witness, run } = page;
  if (showWitness === undefined || run.operations === undefined) return null;
  const show = (): void => {
    showWitness();
    const culprit = [...witness].find(([, isCulprit]) => isCulprit)?.[0];
    if (culprit !== undefined) selected.set(culprit);
    goTo(page, 'timeline');
  };
  return (
    <button type="button" class="primary" onClick={show}>
      Show on the timeline
    </button>
  );
}

function Tried({ tried }: Pick<Story, 'tried'>) {
  return (
    <details>
      <summary>Why no order of these operations is legal ({tried.length})</summary>
      <ol class="tried">
        {tried.map(({ order, state, rejected }) => (
          <li key={`${order.join()} ${rejected}`}>
            {order.length > 0 && (
              <span>
                {order.map((text) => (
                  <code key={text}>{text}</code>
                ))}
                {': '}
              </span>
            )}
            the state is <code>{state}</code>. {rejected}
          </li>
        ))}
      </ol>
    </details>
  );
}

/** The cluster events, each with a button that shows its time on the timeline. */
function AroundOnTimeline({ around }: Pick<Story, 'around'>) {
  const page = usePage();
  const { view } = page;
  const show = (timeNs: number): void => {
    const half = (view.max - view.min) / 2;
    view.show(timeNs / 1e9 - half, timeNs / 1e9 + half);
    goTo(page, 'timeline');
  };
  return (
    <Around
      around={around}
      moment={(timeNs) => (
        <button type="button" class="link number" onClick={() => show(timeNs)}>
          {instant(timeNs)}
        </button>
      )}
    />
  );
}

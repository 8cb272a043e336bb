/** The story of a run: the explanation, the witness, the cluster events around it and the next steps. */
import { Around, Next, Stalled, WitnessTable } from '../../report/app/story-lists.tsx';
import type { RunDetails } from '../api.ts';

export function StoryText({
  story,
  cause,
}: Required<Pick<RunDetails, 'story'>> & { readonly cause: RunDetails['cause'] }) {
  const { sentences, witness, around, next } = story;
  return (
    <>
      {sentences.map((sentence) => (
        <p key={sentence} class="prose">
          {sentence}
        </p>
      ))}
      {witness.length > 0 && (
        <>
          <h3>Operations that show the violation</h3>
          <WitnessTable story={story} />
        </>
      )}
      {cause !== undefined && (
        <>
          <h3>Why it happened</h3>
          <p class="prose">{cause.sentence}</p>
          <ol class="prose">
            {cause.steps.map((step, at) => (
              <li key={at}>{step}</li>
            ))}
          </ol>
        </>
      )}
      <Stalled {...story} />
      {around.length > 0 && <Around around={around} />}
      {next.length > 0 && <Next next={next} />}
    </>
  );
}

/** Tells the failed episode of a run: one step for each request and kill, and the statements of the racing requests. */
import { nodesIn } from '../../../histories/states.ts';
import { msToNs, nsToMs } from '../../core/time.ts';
import { printable } from '../../core/wording.ts';
import { blamedIn } from '../../episodes/reproduction.ts';
import { shownWithError } from '../../episodes/serial/verdict.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import type { Targeted } from '../../plan/test.ts';
import { findingOf } from '../../runner/bug/failure.ts';
import { contactOf } from '../../runner/clients/contacts.ts';
import { attemptsOf } from '../attempts.ts';
import { toldFaults } from '../faults.ts';
import { killText } from './events.ts';
import { faultsUntil, statesUntil } from './picture.ts';
import type { Exchange } from './services/exchange.ts';
import { exchangesOf } from './services/exchanges.ts';
import { focusedInterleaving } from './services/interleaving.ts';
import { type Cause, type Step, withoutSecrets } from './steps.ts';
import type { Trace } from './trace.ts';
import { witnessedIn } from './violation.ts';

export interface RecordedRun extends Targeted, Pick<Trace, 'result' | 'history' | 'states' | 'records'> {
  /** Missing if the records have the requests of the clients, too. */
  readonly exchanges?: readonly Exchange[];
}

/** `plan` is the reproduction of the episode. If no single episode is to blame, the whole run is told. */
export function episodeCause(run: RecordedRun, plan: ReproductionPlan): Cause {
  const { history, result, records, target } = run;
  const program = target.run({ bug: plan.bug ?? undefined, settings: plan.settings });
  const exchanges = run.exchanges ?? exchangesOf(records, program.kind === 'service' ? program.decodeCall : undefined);
  const { failure } = plan.reproduction;
  const witnessed = witnessedIn({ plan, result, history }, true);
  const { fromNs = 0, untilNs = Number.POSITIVE_INFINITY } = witnessed.episode ?? {};
  const isDuring = (timeNs: number): boolean => timeNs >= fromNs && timeNs < untilNs;
  const episodes = blamedIn(history, failure) ?? [];
  const requests = attemptsOf(history)
    .filter((one) => isDuring(one.fromNs) || episodes.some(({ before }) => before.includes(one.id)))
    .map(({ id, process }): Step => {
      const [{ text, fromNs, toNs = fromNs }, node] = [shownWithError(id, history), contactOf(run, process)];
      const sentence = printable(`Client ${process} to ${node}: ${text}`).replaceAll('\n', ' ');
      return {
        timeMs: nsToMs(fromNs),
        untilMs: nsToMs(toNs),
        node,
        text: sentence,
        ...(isDuring(fromNs) && { kind: 'operation' }),
      };
    });
  // After the history, the run stops all nodes.
  const states = run.states.filter(({ time }) => time < Math.min(untilNs, history.at(-1)?.time ?? 0));
  const nodes = nodesIn(states);
  const faults = toldFaults(history, nodes).filter(({ decidedNs }) => isDuring(decidedNs));
  const kills = episodes.flatMap(({ kill }) => kill ?? []);
  const steps: readonly Step[] = [
    ...requests,
    ...faults.map(
      ({ decidedNs, text }, at): Step => ({
        timeMs: nsToMs(decidedNs),
        text: `${killText(text, kills[at])}.`,
        kind: 'fault',
      }),
    ),
  ].sort((a, b) => a.timeMs - b.timeMs);
  const endNs = Math.max(1, ...steps.map(({ timeMs, untilMs = timeMs }) => msToNs(untilMs)));
  const { kind, headline = failure.because } = findingOf(result.checkers, failure) ?? {};
  const picture = {
    nodes,
    endNs,
    states: statesUntil(endNs, states),
    faults: faultsUntil(endNs, faults, nodes),
    messages: [],
    contacts: [],
  };
  const { interleaving } = focusedInterleaving(records, states, witnessed, exchanges);
  return withoutSecrets({ cause: headline, kind, symptom: headline, steps, picture, interleaving }, plan);
}

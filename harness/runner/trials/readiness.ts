/**
 * Checks that each real node is ready again after a trial. The other nodes serve meanwhile, so clients would notice its
 * loss only at the next fault.
 *
 * An unready node is a violation if the target promises `nodesReturn`, however many there are, and otherwise a warning.
 * The `ready` of a target may describe the whole cluster, so a question counts only if each node alone has passed it
 * before the first fault.
 */

import type { Verdict } from '../../../checkers/checker.ts';
import { unknown } from '../../../checkers/unknown.ts';
import { invalid } from '../../../checkers/violation.ts';
import type { CheckResult } from '../../../nemesis/scenarios/waits.ts';
import type { Promises } from '../../../targets/target.ts';
import { nsToMs, secondsToNs } from '../../core/time.ts';
import { duration } from '../../core/wording.ts';
import type { Cluster, Readiness } from '../../environments/environment.ts';
import type { Verdicts } from '../result.ts';
import type { Patience } from './patience.ts';

export const READINESS = 'readiness';
export const NOT_READY = 'node-not-ready';

/** Each service has its own. */
interface Question extends Pick<Readiness, 'service'> {
  readonly about: keyof Readiness['complaints'];
}

const ASK_EVERY_MS = 100;
/** A busy node may miss a question of the first round. */
const FIRST_ATTEMPTS = 3;
const MAX_QUOTE_LENGTH = 300;
const ADVICE = 'If a node may stay unready, write promises: { nodesReturn: false } in the target.';

export class NodeReadiness {
  readonly #cluster: Pick<Cluster, 'readiness' | 'clock'>;
  readonly isPromised: boolean;
  #questions: readonly Question[] = [];
  #verdict: Verdict | undefined;
  warning: string | undefined;

  constructor(cluster: Pick<Cluster, 'readiness' | 'clock'>, { nodesReturn = true }: Promises = {}) {
    this.isPromised = nodesReturn;
    this.#cluster = cluster;
  }

  get verdicts(): Verdicts {
    return this.#verdict === undefined ? {} : { [READINESS]: this.#verdict };
  }

  /** Call this once, before the first fault. */
  async chooseQuestions({ sleep }: Patience): Promise<CheckResult> {
    let all = (await this.#cluster.readiness?.()) ?? [];
    const questions = [...new Set(all.map(({ service }) => service))].flatMap((service): Question[] => [
      { service, about: 'ready' },
      { service, about: 'port' },
    ]);
    let failed = questions;
    for (let attempt = 1; ; attempt++) {
      failed = failed.filter((question) => failing(all, question).length > 0);
      if (failed.length === 0 || attempt === FIRST_ATTEMPTS) break;
      await sleep(ASK_EVERY_MS);
      all = (await this.#cluster.readiness?.()) ?? [];
    }
    this.#questions = questions.filter((question) => !failed.includes(question));
    return 'skipped';
  }

  async check(healedNs: number, { limitNs, sleep, isOver, latenessMs }: Patience): Promise<CheckResult> {
    const questions = this.#questions;
    while (questions.length > 0 && (this.#verdict?.valid ?? true) === true) {
      const askedNs = this.#cluster.clock.now();
      const all = (await this.#cluster.readiness?.()) ?? [];
      if (isOver()) break;
      const unready = questions.flatMap((question) => failing(all, question));
      if (unready.length === 0) {
        if (this.isPromised) this.#verdict = { valid: true };
        return 'passed';
      }
      const startsNs = this.isPromised ? unready.map(({ withinSeconds = 0 }) => secondsToNs(withinSeconds)) : [];
      const allowedNs = Math.max(limitNs, ...startsNs);
      if (askedNs - healedNs >= allowedNs) return this.#judge(all, nsToMs(allowedNs), latenessMs());
      await sleep(ASK_EVERY_MS);
    }
    return 'skipped';
  }

  #judge(all: readonly Readiness[], allowedMs: number, latenessMs: number): CheckResult {
    const failed = this.#questions.filter((question) => failing(all, question).length > 0);
    const isOfNodes = (question: Question): boolean => asked(all, question).some(({ node }) => node !== undefined);
    // A question that another node still passes points at the guilty one.
    const telling =
      failed.find((question) => failing(all, question).length < asked(all, question).length) ?? failed.find(isOfNodes);
    const [question = { about: 'ready' }] = telling === undefined ? failed : [telling];
    const unready = failing(all, question);
    const [{ node, complaints, error } = {}] = unready;
    const quote = error === undefined ? '' : ` It has printed: ${error.slice(0, MAX_QUOTE_LENGTH)}`;
    const others = unready.slice(1).flatMap((one) => one.node ?? []);
    const text = `${node === undefined ? 'The cluster' : `Node ${node}`} runs, but is not ready ${duration(allowedMs)} after the faults were healed (${complaints?.[question.about]}).${others.length > 0 ? ` The same holds for ${others.join(', ')}.` : ''}`;
    // The `ready` of a target with services is about no single node.
    if (!this.isPromised || telling === undefined) {
      this.warning = `${text}${this.isPromised ? '' : ' The target does not promise nodesReturn.'}${quote}`;
      this.#questions = this.#questions.filter((one) => !failed.includes(one));
      if (this.#questions.length === 0) this.#verdict = undefined;
      return 'skipped';
    }
    const parts = {
      nodes: unready.flatMap((one) => one.node ?? []),
      timeNs: this.#cluster.clock.now(),
      facts: { error },
    };
    this.#verdict =
      latenessMs > allowedMs / 4
        ? unknown(`${text} That proves nothing, because this machine was too busy.${quote}`)
        : invalid(NOT_READY, `${text} ${ADVICE}${quote}`, parts);
    return 'failed';
  }
}

const asked = (all: readonly Readiness[], { service }: Question): readonly Readiness[] =>
  all.filter((one) => one.service === service);

const failing = (all: readonly Readiness[], question: Question): readonly Readiness[] =>
  asked(all, question).filter(({ complaints }) => complaints[question.about] !== undefined);

/**
 * How the parts that the harness puts around a system report their own failure: disks, the gate, proxies, stand-ins and
 * simulated servers. runner/ending/failed-part.ts decides what that means for the run.
 */
import { UserError } from './errors.ts';

export interface PartFailure {
  /** Such as `the disk of n1`. */
  readonly part: string;
  /** A clause without a full stop. Further lines may have a stack. */
  readonly why: string;
  /** The part is a client program of the user. */
  readonly isClient?: true;
  /** How long ago the part last worked for certain, if its failure was not seen at once. */
  readonly agoMs?: number;
  /** The part lacks what the system needs. If the system has `passed` the gap, the run goes on, and can be valid. */
  readonly gap?: 'passed' | 'stuck' | undefined;
  /** What the user can do about a gap outside of the simulation, as a clause without a full stop. */
  readonly remedy?: string;
  /** Set if the program got an error for a gap that it passed. `call` is as `worksWithout` of a target names it. */
  readonly refusal?: { readonly call: string; readonly isDeclared: boolean } | undefined;
}

/** A failure or a gap, as its run has noted it. */
export interface FailedPart extends PartFailure {
  readonly timeNs: number;
  /** The first failure of the system that it excuses. */
  readonly afterwards?: string | undefined;
  /** With this field in the target, no refused call of the run would excuse anything. */
  readonly worksWithout?: readonly string[] | undefined;
}

export type OnPartFailure = (failure: PartFailure) => void;

/** This machine has run out of files, ports or memory. No peer can cause these errors of a socket. */
const OF_THIS_MACHINE: readonly unknown[] = ['EMFILE', 'ENFILE', 'EADDRNOTAVAIL', 'ENOBUFS', 'ENOMEM'];

export class OwnPart {
  readonly #name: string;
  readonly #onFailure: OnPartFailure | undefined;

  constructor(name: string, onFailure: OnPartFailure | undefined) {
    this.#name = name;
    this.#onFailure = onFailure;
  }

  /** Runs code of the part. If it throws, the part has failed. */
  guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Throws the error if it is the user's mistake, or if nobody listens. */
  fail(error: unknown): void {
    if (this.#onFailure === undefined || error instanceof UserError) throw error;
    this.#onFailure({ part: this.#name, why: (error instanceof Error && error.stack) || String(error) });
  }

  sawSocketError(error: NodeJS.ErrnoException): void {
    if (OF_THIS_MACHINE.includes(error.code)) this.fail(error);
  }
}

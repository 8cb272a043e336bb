/** For a stand-in, which divides its connections itself. It gives the gate the label of each call, and each whole answer. */
import type { Answer, Cut, Cutter } from './cutter.ts';

export class CallCutter implements Cutter {
  readonly isInTransaction = false;
  readonly backend = undefined;
  readonly settings = [];
  readonly obstacle = undefined;
  readonly #awaited: Cut[] = [];

  fromClient(label: Buffer): readonly Cut[] {
    const cut = { bytes: label, commands: [[label.toString()]], isBoundary: true };
    this.#awaited.push(cut);
    return [cut];
  }

  fromServer(): readonly Answer[] {
    return this.#awaited.splice(0, 1).map((cut) => ({ cut, isEmpty: false }));
  }
}

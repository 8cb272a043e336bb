/**
 * Lets a search take back its steps, and tells states apart by a fingerprint of 64 bits. Each part of the state records
 * here how to undo a change, and which facts it adds or removes.
 */
export class Trail {
  readonly #undo: (() => void)[] = [];
  #low = 0;
  #high = 0;

  get fingerprint(): string {
    return `${this.#low} ${this.#high}`;
  }

  /** Returns a function that restores the present state. It can be called several times. */
  mark(): () => void {
    const [length, low, high] = [this.#undo.length, this.#low, this.#high];
    return () => {
      while (this.#undo.length > length) this.#undo.pop()?.();
      this.#low = low;
      this.#high = high;
    };
  }

  onUndo(undo: () => void): void {
    this.#undo.push(undo);
  }

  /** Adds a fact to the fingerprint, or removes it if it is there. */
  toggle(fact: string): void {
    let low = 0x811c9dc5;
    let high = 0x9e3779b9;
    for (let at = 0; at < fact.length; at++) {
      const code = fact.charCodeAt(at);
      low = Math.imul(low ^ code, 0x85ebca6b);
      low ^= low >>> 15;
      high = Math.imul(high ^ code, 0xc2b2ae35);
      high ^= high >>> 13;
    }
    this.#low ^= Math.imul(low ^ (high >>> 16), 0x27d4eb2f);
    this.#high ^= Math.imul(high ^ (low >>> 16), 0x165667b1);
  }
}

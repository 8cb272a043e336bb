/**
 * The credentials that a system hands out during a run, such as access tokens and session cookies. `hideSecrets` puts
 * `{{token.1f0c93ab}}` in their place. A run may get very many, so they are looked up by their beginning, and not with
 * a pattern. This module does not decide what a token is.
 */

/** A shorter value is an id or a word, and no credential. */
const MIN_LENGTH = 4;
/** A shorter token is hidden only as a whole word, and not if it is cut off. */
const MIN_LENGTH_IN_WORDS = 8;
/** The end of a text that was shortened. The lookbehind keeps the search linear. */
const CUT_OFF = /(?<![\w.~+/=%:-])[\w.~+/=%:-]{8,}?(?=…|\.\.\.)/g;
/** The tokens of finished runs that are still hidden, because explanations are written after their run. */
const MAX_KEPT = 100_000;

const isAlphanumeric = (character = ''): boolean => /[a-z\d]/i.test(character);

class Tokens {
  /** The placeholder for each spelling, the newest last. */
  readonly #placeholders = new Map<string, string>();
  /** The lengths of the spellings with each beginning, the longest first. */
  readonly #lengths = new Map<string, readonly number[]>();
  #runs = 0;
  /** The length of the longest spelling so far. */
  longest = 0;

  get isEmpty(): boolean {
    return this.#placeholders.size === 0;
  }

  /** For another process, which has to hide them, too. */
  get all(): readonly (readonly [name: string, spelling: string])[] {
    return [...this.#placeholders].map(([text, placeholder]) => [placeholder.slice('{{token.'.length, -2), text]);
  }

  add(name: string, spellings: readonly string[]): void {
    const placeholder = `{{token.${name}}}`;
    for (const text of spellings.filter(({ length }) => length >= MIN_LENGTH)) {
      this.#placeholders.delete(text);
      this.#placeholders.set(text, placeholder);
      this.#index(text);
      this.longest = Math.max(this.longest, text.length);
    }
  }

  #index(text: string): void {
    const start = text.slice(0, MIN_LENGTH);
    const lengths = this.#lengths.get(start) ?? [];
    if (lengths.includes(text.length)) return;
    this.#lengths.set(
      start,
      [...lengths, text.length].sort((a, b) => b - a),
    );
  }

  /** No token is forgotten while a run is in progress. */
  async keepDuring<T>(run: () => Promise<T>): Promise<T> {
    this.#runs++;
    try {
      return await run();
    } finally {
      if (--this.#runs === 0 && this.#placeholders.size > 2 * MAX_KEPT) this.#forgetOld();
    }
  }

  #forgetOld(): void {
    this.#lengths.clear();
    for (const text of this.#placeholders.keys()) {
      if (this.#placeholders.size > MAX_KEPT) this.#placeholders.delete(text);
      else this.#index(text);
    }
  }

  hide(text: string): string {
    if (this.isEmpty) return text;
    let [result, from] = ['', 0];
    for (let at = 0; at + MIN_LENGTH <= text.length; at++) {
      // A short token may be a part of a placeholder.
      if (text[at] === '{') at += /^\{\{(?:token|secret)\.[\w.]+\}/.exec(text.slice(at, at + 100))?.[0].length ?? 0;
      const token = this.#tokenAt(text, at);
      if (token === undefined) continue;
      result += text.slice(from, at) + this.#placeholders.get(token);
      from = at + token.length;
      at = from - 1;
    }
    const hidden = result + text.slice(from);
    return /…|\.\.\./.test(hidden) ? hidden.replace(CUT_OFF, (end) => this.#withoutPrefix(end)) : hidden;
  }

  #tokenAt(text: string, at: number): string | undefined {
    for (const length of this.#lengths.get(text.slice(at, at + MIN_LENGTH)) ?? []) {
      const token = text.slice(at, at + length);
      if (!this.#placeholders.has(token)) continue;
      if (length >= MIN_LENGTH_IN_WORDS || !(isAlphanumeric(text[at - 1]) || isAlphanumeric(text[at + length])))
        return token;
    }
    return undefined;
  }

  /** Several tokens may begin in the same way, so this placeholder names none of them. */
  #withoutPrefix(end: string): string {
    for (let at = 0; at + MIN_LENGTH_IN_WORDS <= end.length; at++) {
      const prefix = end.slice(at);
      if (!this.#lengths.has(prefix.slice(0, MIN_LENGTH))) continue;
      for (const token of this.#placeholders.keys())
        if (token.startsWith(prefix)) return `${end.slice(0, at)}{{token.cut}}`;
    }
    return end;
  }
}

export const tokens = new Tokens();

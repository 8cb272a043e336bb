/**
 * The last result of each step of .ci/run, kept in a folder, and the order in which a run takes the steps. steps.mjs runs them.
 */
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { replaceFile } from '../scripts/build-files.mjs';

/**
 * @typedef {{ part: string, name: string, lane: string, command: string, files: string[], readsDocuments: boolean }} Step
 * @typedef {{ passed: number, failed: number, skipped: number }} Counts
 * @typedef {{ ok: boolean, isSkipped: boolean, seconds: number, endedMs: number, seed: number, code?: string, tests: Counts }} Result
 */

export class Results {
  #file;
  #code;
  #documents;
  #givenSeed;
  /** @type {{ seed: number, steps: Record<string, Result> }} */
  #stored;

  /**
   * @param {string} folder
   * @param {{ code: string, documents: string, seed: number | undefined }} run `code` and `documents` are hashes.
   */
  constructor(folder, { code, documents, seed }) {
    this.#file = path.join(folder, 'steps.json');
    this.#code = code;
    this.#documents = documents;
    this.#givenSeed = seed;
    this.#stored = { seed: newSeed(), steps: {}, ...storedIn(this.#file) };
  }

  /** @param {Step} step */
  of({ name }) {
    return this.#stored.steps[name];
  }

  /** Whether the step has run with today's sources, and with the seed if one was given. @param {Step} step */
  isCurrent(step) {
    const { code, seed } = this.of(step) ?? {};
    return code === this.#hashFor(step) && seed === (this.#givenSeed ?? seed);
  }

  /** A step that has failed keeps its seed, so that luck cannot make it pass. @param {Step} step */
  seedOf(step) {
    return this.#givenSeed ?? (this.of(step)?.ok === false ? this.of(step).seed : this.#stored.seed);
  }

  /**
   * Failed steps come first, then those that never ran, then the oldest. If all have passed, all are due again, with a new seed.
   * @param {Step[]} steps
   */
  due(steps) {
    const isDue = (step) => !(this.isCurrent(step) && this.of(step).ok);
    if (!steps.some(isDue)) for (const step of steps) this.of(step).code = undefined;
    if (!steps.some((step) => this.isCurrent(step))) this.#stored.seed = newSeed();
    const nowMs = Date.now();
    const rankOf = (step) =>
      this.of(step)?.ok === false ? this.of(step).endedMs - nowMs : (this.of(step)?.endedMs ?? 0);
    return steps.filter(isDue).sort((a, b) => rankOf(a) - rankOf(b));
  }

  /** @param {Step} step @param {Omit<Result, 'code' | 'endedMs'>} result */
  add(step, result) {
    this.#stored.steps[step.name] = { ...result, code: this.#hashFor(step), endedMs: Date.now() };
    replaceFile(this.#file, `${JSON.stringify(this.#stored, null, 2)}\n`);
  }

  /** @param {Step} step */
  #hashFor({ readsDocuments }) {
    return readsDocuments ? `${this.#code} ${this.#documents}` : this.#code;
  }
}

const newSeed = () => randomInt(1e9);

/** @param {string} file */
function storedIn(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch (error) {
    if (error.code !== 'ENOENT') console.error(`cannot read ${file}, so all steps run again`);
    return {};
  }
}

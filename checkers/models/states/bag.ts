/**
 * Immutable bags (multisets). Adding and removing return a new bag, in time logarithmic in the size. Equal bags that
 * come from one `empty` have the same id, which makes a short key. The bags are stored as hash-consed treaps: search
 * trees whose heap order is a hash of the element, so equal bags have equal trees, independent of the order of
 * insertion (Seidel and Aragon 1996, unique representation).
 */

import { doubled } from '../../../harness/core/lists.ts';
import { canonical } from '../../../histories/values.ts';
import type { Element } from '../../../histories/vocabularies.ts';
import { intAt, outOfRange } from '../../out-of-range.ts';

export class Bag {
  /** Identifies the bag among those that come from one `empty`. */
  readonly id: Tree;
  readonly #forest: Forest;

  private constructor(forest: Forest, tree: Tree) {
    this.#forest = forest;
    this.id = tree;
  }

  /** An empty bag. Bags that come from the same one can be compared. Tests pass another hash. */
  static empty(hash = hashOf): Bag {
    return new Bag({ trees: new Treaps(hash), read: new WeakMap() }, EMPTY);
  }

  /** The number of elements, counting duplicates. */
  get size(): number {
    return this.#forest.trees.size(this.id);
  }

  /** The smallest element; numbers come before texts. Undefined if the bag is empty. */
  get least(): Element | undefined {
    return this.#forest.trees.least(this.id);
  }

  has(element: Element): boolean {
    return this.#forest.trees.has(this.id, element);
  }

  with(element: Element): Bag {
    return new Bag(this.#forest, this.#forest.trees.with(this.id, element));
  }

  /** Removes the element once. Returns the same bag if it does not contain the element. */
  without(element: Element): Bag {
    return new Bag(this.#forest, this.#forest.trees.without(this.id, element));
  }

  equals(other: Bag): boolean {
    return this.id === other.id;
  }

  isWithin(other: Bag): boolean {
    return this.#forest.trees.isWithin(this.id, other.id);
  }

  /** The bag with these elements. It is cached, because the search asks for the same output again and again. */
  like(elements: readonly Element[]): Bag {
    const { trees, read } = this.#forest;
    let bag = read.get(elements);
    if (bag === undefined) {
      bag = new Bag(
        this.#forest,
        elements.reduce<Tree>((tree, element) => trees.with(tree, element), EMPTY),
      );
      read.set(elements, bag);
    }
    return bag;
  }

  /** The different elements, in ascending order. */
  elements(): Element[] {
    return Array.from(this.#forest.trees.entries(this.id), ([element]) => element);
  }

  /** All elements with duplicates, in ascending order. */
  toArray(): Element[] {
    return [...this.#forest.trees.entries(this.id)].flatMap(([element, times]) => Array<Element>(times).fill(element));
  }
}

interface Forest {
  readonly trees: Treaps;
  /** The cache, by the output array of a read. */
  readonly read: WeakMap<readonly Element[], Bag>;
}

/**
 * Number of a tree; 0 is the empty tree. Equal trees of one forest have the same number. A search makes very many
 * trees, so nodes are stored in columns of integers, about 30 bytes each.
 */
type Tree = number;
const EMPTY: Tree = 0;

class Treaps {
  readonly #hashOf: (element: Element) => number;
  readonly #indexOf = new Map<Element, number>();
  readonly #elements: Element[] = [];
  readonly #hashes: number[] = [];
  /** Indexed by node; node 0 is the empty tree. */
  #element = new Int32Array(64);
  #times = new Int32Array(64);
  #size = new Int32Array(64);
  #left = new Int32Array(64);
  #right = new Int32Array(64);
  #count = 1;
  /** Hash table with open addressing; 0 means free. */
  #table = new Int32Array(256);

  constructor(hashOf: (element: Element) => number) {
    this.#hashOf = hashOf;
  }

  /** The number of elements, counting duplicates. */
  size(tree: Tree): number {
    return intAt(this.#size, tree);
  }

  /** The smallest element; numbers come before texts. */
  least(tree: Tree): Element | undefined {
    let at = tree;
    while (this.#leftOf(at) !== EMPTY) at = this.#leftOf(at);
    return at === EMPTY ? undefined : this.#elementOf(at);
  }

  has(tree: Tree, element: Element): boolean {
    const wanted = this.#indexOf.get(element);
    let at = tree;
    while (at !== EMPTY && this.#element[at] !== wanted) {
      at = isBefore(element, this.#elementOf(at)) ? this.#leftOf(at) : this.#rightOf(at);
    }
    return at !== EMPTY;
  }

  with(tree: Tree, element: Element): Tree {
    return this.#inserted(tree, this.#index(element));
  }

  /** Removes the element once. Returns the same tree if it does not contain the element. */
  without(tree: Tree, element: Element): Tree {
    return this.has(tree, element) ? this.#removed(tree, this.#index(element)) : tree;
  }

  /** Whether `b` contains all elements of `a`, at least as often. Shared subtrees are skipped. */
  isWithin(a: Tree, b: Tree): boolean {
    if (a === b || a === EMPTY) return true;
    if (b === EMPTY || this.size(a) > this.size(b)) return false;
    const [top, other] = [this.#indexAt(a), this.#indexAt(b)];
    if (top === other) {
      if (this.#timesOf(a) > this.#timesOf(b)) return false;
      return this.isWithin(this.#leftOf(a), this.#leftOf(b)) && this.isWithin(this.#rightOf(a), this.#rightOf(b));
    }
    // If `b` contained the top element of `a`, it would be at the top of `b`.
    if (this.#isAbove(top, other)) return false;
    const [left, right] = this.#split(a, other);
    return this.isWithin(left, this.#leftOf(b)) && this.isWithin(right, this.#rightOf(b));
  }

  /** The different elements with their multiplicities, in ascending order. */
  *entries(tree: Tree): Generator<readonly [Element, times: number]> {
    if (tree === EMPTY) return;
    yield* this.entries(this.#leftOf(tree));
    yield [this.#elementOf(tree), this.#timesOf(tree)];
    yield* this.entries(this.#rightOf(tree));
  }

  #inserted(at: Tree, element: number): Tree {
    if (at === EMPTY) return this.#node(element, 1, EMPTY, EMPTY);
    const here = this.#indexAt(at);
    if (here === element) return this.#node(element, this.#timesOf(at) + 1, this.#leftOf(at), this.#rightOf(at));
    if (this.#isAbove(element, here)) {
      const [left, right] = this.#split(at, element);
      return this.#node(element, 1, left, right);
    }
    if (this.#isBefore(element, here)) return this.#withLeft(at, this.#inserted(this.#leftOf(at), element));
    return this.#withRight(at, this.#inserted(this.#rightOf(at), element));
  }

  #removed(at: Tree, element: number): Tree {
    const here = this.#indexAt(at);
    if (here !== element) {
      if (this.#isBefore(element, here)) return this.#withLeft(at, this.#removed(this.#leftOf(at), element));
      return this.#withRight(at, this.#removed(this.#rightOf(at), element));
    }
    const [times, left, right] = [this.#timesOf(at), this.#leftOf(at), this.#rightOf(at)];
    return times === 1 ? this.#joined(left, right) : this.#node(element, times - 1, left, right);
  }

  /** The trees of the elements before and after this element, without the element. */
  #split(at: Tree, element: number): readonly [Tree, Tree] {
    if (at === EMPTY) return [EMPTY, EMPTY];
    const here = this.#indexAt(at);
    if (here === element) return [this.#leftOf(at), this.#rightOf(at)];
    if (this.#isBefore(element, here)) {
      const [left, right] = this.#split(this.#leftOf(at), element);
      return [left, this.#withLeft(at, right)];
    }
    const [left, right] = this.#split(this.#rightOf(at), element);
    return [this.#withRight(at, left), right];
  }

  /** Joins two trees; all elements of the first come before those of the second. */
  #joined(left: Tree, right: Tree): Tree {
    if (left === EMPTY) return right;
    if (right === EMPTY) return left;
    if (this.#isAbove(this.#indexAt(left), this.#indexAt(right)))
      return this.#withRight(left, this.#joined(this.#rightOf(left), right));
    return this.#withLeft(right, this.#joined(left, this.#leftOf(right)));
  }

  #withLeft(at: Tree, left: Tree): Tree {
    return this.#node(this.#indexAt(at), this.#timesOf(at), left, this.#rightOf(at));
  }

  #withRight(at: Tree, right: Tree): Tree {
    return this.#node(this.#indexAt(at), this.#timesOf(at), this.#leftOf(at), right);
  }

  /** Returns the only node with these fields. */
  #node(element: number, times: number, left: Tree, right: Tree): Tree {
    const mask = this.#table.length - 1;
    let slot = mixed(element, times, left, right) & mask;
    for (;;) {
      const node = intAt(this.#table, slot);
      if (node === 0) break;
      if (
        this.#left[node] === left &&
        this.#right[node] === right &&
        this.#element[node] === element &&
        this.#times[node] === times
      )
        return node;
      slot = (slot + 1) & mask;
    }
    if (this.#count === this.#element.length) this.#grow();
    const node = this.#count++;
    this.#element[node] = element;
    this.#times[node] = times;
    this.#left[node] = left;
    this.#right[node] = right;
    this.#size[node] = times + this.size(left) + this.size(right);
    this.#table[slot] = node;
    if (2 * this.#count > this.#table.length) this.#rehash();
    return node;
  }

  #grow(): void {
    this.#element = doubled(this.#element);
    this.#times = doubled(this.#times);
    this.#size = doubled(this.#size);
    this.#left = doubled(this.#left);
    this.#right = doubled(this.#right);
  }

  #rehash(): void {
    const table = new Int32Array(2 * this.#table.length);
    const mask = table.length - 1;
    for (let node = 1; node < this.#count; node++) {
      let slot = mixed(this.#indexAt(node), this.#timesOf(node), this.#leftOf(node), this.#rightOf(node)) & mask;
      while (table[slot] !== 0) slot = (slot + 1) & mask;
      table[slot] = node;
    }
    this.#table = table;
  }

  #index(element: Element): number {
    let index = this.#indexOf.get(element);
    if (index === undefined) {
      index = this.#elements.length;
      this.#indexOf.set(element, index);
      this.#elements.push(element);
      this.#hashes.push(this.#hashOf(element));
    }
    return index;
  }

  #isBefore(a: number, b: number): boolean {
    return isBefore(this.#elements[a] ?? outOfRange(), this.#elements[b] ?? outOfRange());
  }

  /** Decides which element is above the other. This must be a total order, or equal bags would have different trees. */
  #isAbove(a: number, b: number): boolean {
    const [hash, other] = [this.#hashes[a] ?? outOfRange(), this.#hashes[b] ?? outOfRange()];
    return hash === other ? this.#isBefore(a, b) : hash < other;
  }

  #elementOf(tree: Tree): Element {
    return this.#elements[this.#indexAt(tree)] ?? outOfRange();
  }

  #indexAt(tree: Tree): number {
    return intAt(this.#element, tree);
  }

  #timesOf(tree: Tree): number {
    return intAt(this.#times, tree);
  }

  #leftOf(tree: Tree): Tree {
    return intAt(this.#left, tree);
  }

  #rightOf(tree: Tree): Tree {
    return intAt(this.#right, tree);
  }
}

/** A total order of elements. */
function isBefore(a: Element, b: Element): boolean {
  const [one, other] = [rankOf(a), rankOf(b)];
  if (one !== other) return one < other;
  return one === RANKS.indexOf('object') ? canonical(a) < canonical(b) : a < b;
}

function mixed(a: number, b: number, c: number, d: number): number {
  let hash = Math.imul(a ^ 0x9e3779b9, 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 15) ^ b, 0xc2b2ae35);
  hash = Math.imul(hash ^ (hash >>> 13) ^ c, 0x27d4eb2f);
  hash = Math.imul(hash ^ (hash >>> 16) ^ d, 0x85ebca6b);
  return (hash ^ (hash >>> 13)) | 0;
}

/** Numbers and bigints compare with each other. */
const RANKS = ['number', 'string', 'boolean', 'object'];
const rankOf = (element: Element): number => Math.max(0, RANKS.indexOf(typeof element));

/**
 * A hash of elements (FNV-1a with a stronger final step). Different elements may have the same hash, so only speed may
 * depend on it.
 */
export function hashOf(element: Element): number {
  const text = String(element);
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) | 0;
}

/**
 * Hot parts of the key space in memory, ordered, with knowledge of absence.
 *
 * Nodes in key order, linked to their neighbours; a tree of every second or so leads to the others. A node says what is known
 * about its key (a value, nothing, or "unknown": a mere boundary), and `isContinuous` says that no key exists between it and
 * the next node. So a point is known when its node is, or when the node below is continuous; a range is known when it can be
 * walked without crossing an unknown gap.
 *
 * Eviction follows S3-FIFO: nodes enter a probation queue, those read again move to the protected queue, and the
 * probation queue pays first, so that a large scan only displaces other newcomers. Evicting a node makes the gap around
 * it unknown; it never makes an answer wrong.
 */

import { type Key, type KeyRange, type KvPair, nextKey } from '../../base/index.ts';
import { EnginePair } from './engine-pair.ts';
import { KeyMap } from './key-map.ts';
import { ABOVE_ALL_KEYS, endOf, type KeyTree, newKeyTree } from './key-tree.ts';
import type { WriteOperation } from './kv-engine.ts';
import { SHARED_BUFFER_BYTES } from './record-space.ts';

type PutOperation = Extract<WriteOperation, { kind: 'put' }>;

/** The answer of `lookup` when the cache does not know. */
export const UNKNOWN = Symbol('unknown');

/** What a node knows about its own key. `undefined`: no such key. A pair never changes: a write brings another one. */
type Content = EnginePair | undefined | typeof UNKNOWN;

class CacheNode {
  readonly key: Key;
  content: Content;
  isContinuous: boolean;
  sizeBytes: number;
  hits = 0;
  isProtected = false;
  /** Whether the tree knows it. */
  isIndexed = false;
  /** The neighbours by key. */
  next: CacheNode | undefined = undefined;
  previous: CacheNode | undefined = undefined;
  /** The neighbours in the queue. */
  newer: CacheNode | undefined = undefined;
  older: CacheNode | undefined = undefined;

  constructor(key: Key, content: Content, isContinuous: boolean) {
    this.key = key;
    this.content = content;
    this.isContinuous = isContinuous;
    this.sizeBytes = sizeOf(key, content);
  }
}

/** Measured per row beyond key and value: map and tree slots, the node, the key, the pair, its buffer, what readers keep with it. */
const OVERHEAD_BYTES = 650;
/** Keys that a scan compares with the end of its range: searching the end costs as much. */
const COMPARED_NODES = 8;
const MAX_HITS = 3;
/** One of so many new nodes enters the tree, and one that so many steps lead to. */
const INDEXED_SHARE = 2;
const MAX_STEPS = 6;
/** Nodes that get another chance in one step; the cache goes so far beyond its quota until the next ones have had theirs. */
const MAX_SPARED = 256;
const OVERDRAFT = 1.05;
const PROBATION_SHARE = 0.1;
/** One value may have this part of the quota. */
const LONGEST_SHARE = 1 / 32;

function sizeOf(key: Key, content: Content): number {
  return OVERHEAD_BYTES + key.length + (content instanceof EnginePair ? content.value.length : 0);
}

/** Pairs of which the cache still knows what lay there before them. */
const REMEMBERED_PAIRS = 4096;
const LONGEST_REMEMBERED_BYTES = 2048;

/** A first-in first-out queue of nodes, linked through the nodes. */
class NodeQueue {
  sizeBytes = 0;
  #oldest: CacheNode | undefined;
  #newest: CacheNode | undefined;

  get oldest(): CacheNode | undefined {
    return this.#oldest;
  }

  push(node: CacheNode): void {
    node.older = this.#newest;
    node.newer = undefined;
    if (this.#newest === undefined) this.#oldest = node;
    else this.#newest.newer = node;
    this.#newest = node;
    this.sizeBytes += node.sizeBytes;
  }

  remove(node: CacheNode): void {
    if (node.older === undefined) this.#oldest = node.newer;
    else node.older.newer = node.newer;
    if (node.newer === undefined) this.#newest = node.older;
    else node.newer.older = node.older;
    node.newer = undefined;
    node.older = undefined;
    this.sizeBytes -= node.sizeBytes;
  }
}

/** Written keys in one gap between nodes. */
interface KeysInGap {
  /** The node before the gap. */
  readonly below: CacheNode;
  readonly end: Key;
  last: PutOperation;
  count: number;
}

/** How the values that a key had one after the other are told. */
export interface PastOfKeys {
  /** Whether what is written came right after what was there. */
  follows(written: Uint8Array, before: Uint8Array): boolean;
  /** The cached key of which a write elsewhere changes the past; `next` is the write after it. */
  rewrittenBy(operation: WriteOperation, next: WriteOperation | undefined): Key | undefined;
}

export class RangeCache {
  readonly #quotaBytes: number;
  readonly #past: PastOfKeys | undefined;
  /** A ring. */
  readonly #remembered: EnginePair[] = [];
  #oldestRemembered = 0;
  readonly #nodes = new KeyMap<CacheNode>();
  #tree: KeyTree<CacheNode> = newKeyTree<CacheNode>();
  #unindexed = 0;
  #probation = new NodeQueue();
  #protected = new NodeQueue();
  /** Stands before all nodes, in none of the other structures. */
  readonly #head = new CacheNode('' as Key, UNKNOWN, false);
  readonly #pair: [Key, CacheNode] = ['' as Key, this.#head];
  /** Where the last search ended: the next one often ends there, too. */
  #near = this.#head;

  /** With `past`, pairs that were written lately lead to what they took the place of. */
  constructor(quotaBytes: number, past?: PastOfKeys) {
    this.#quotaBytes = quotaBytes;
    this.#past = past;
  }

  get sizeBytes(): number {
    return this.#probation.sizeBytes + this.#protected.sizeBytes;
  }

  get quotaBytes(): number {
    return this.#quotaBytes;
  }

  /** The value; undefined when there is none. */
  lookup(key: Key): Uint8Array | undefined | typeof UNKNOWN {
    const content = this.pairOf(key);
    return content instanceof EnginePair ? content.value : content;
  }

  /** The same with its key. */
  pairOf(key: Key): EnginePair | undefined | typeof UNKNOWN {
    const node = this.#nodes.get(key);
    if (node === undefined) return this.#below(key).isContinuous ? undefined : UNKNOWN;
    touch(node);
    return node.content;
  }

  /** What the cache holds for the key itself; a gap that is known to be empty is not looked for. */
  held(key: Key): Uint8Array | undefined | typeof UNKNOWN {
    const node = this.#nodes.get(key);
    if (node === undefined) return UNKNOWN;
    touch(node);
    return node.content instanceof EnginePair ? node.content.value : node.content;
  }

  /** The page that a complete view of the range gives; undefined when the cache does not know all of it. */
  scan(range: KeyRange, limit: number, reverse: boolean): KvPair[] | undefined {
    if (limit <= 0) return [];
    return reverse ? this.#scanReverse(range, limit) : this.#scanForward(range, limit);
  }

  /** Adds the pairs of [start, end) to `page`; false where the cache does not know all of it, or `page` gets too long. */
  collect(start: Key, end: Key, page: KvPair[], limit: number): boolean {
    const below = this.#below(start);
    let node = below.next;
    let isKnown = below.isContinuous;
    if (isKnown) touch(below);
    else isKnown = node?.key === start;
    for (; node !== undefined && node.key < end; node = node.next) {
      const { content } = node;
      if (!isKnown || content === UNKNOWN) return false;
      touch(node);
      if (content !== undefined && page.push(content) > limit) return false;
      isKnown = node.isContinuous;
    }
    return isKnown;
  }

  /** A point read found `value` (undefined: nothing) for a key of which `lookup` knew nothing, so neither of its gap. */
  fillPoint(key: Key, value: Uint8Array | undefined): void {
    const content = value === undefined ? undefined : new EnginePair(key, value);
    const node = this.#nodes.get(key);
    if (node !== undefined) this.#setContent(node, content);
    else this.#insert(this.#below(key), key, content, false);
    this.#evict();
  }

  /**
   * The range holds exactly `pairs` (in key order), up to its end or, with `upToLast`, up to and including the last pair.
   */
  fillRange(range: KeyRange, pairs: readonly KvPair[], upToLast: boolean): void {
    const last = pairs.at(-1);
    if (upToLast && last === undefined) return;
    if (!upToLast && range.end !== undefined) this.#bound(range.end);
    const isKnownAtStart = this.#nodes.get(range.start) === undefined && this.#below(range.start).isContinuous;
    const lastWasContinuous = upToLast && last !== undefined && this.#isContinuousAfter(last.key);
    this.#removeNodes(range.start, upToLast && last !== undefined ? nextKey(last.key) : endOf(range), pairs);
    let below = this.#below(range.start);
    if (!isKnownAtStart && pairs[0]?.key !== range.start) below = this.#upsert(below, range.start, undefined);
    for (const pair of packed(pairs)) below = this.#upsert(below, pair.key, pair);
    if (upToLast && !lastWasContinuous) below.isContinuous = false;
    this.#evict();
  }

  /** Writes are taken over where the key or the gap it falls into is known. */
  apply(operation: WriteOperation): void {
    const { key } = operation;
    const node = this.#nodes.get(key);
    if (operation.kind === 'put') {
      if (node !== undefined) this.#setContent(node, this.#written(operation, node.content));
      else {
        const below = this.#below(key);
        if (!below.isContinuous) return;
        this.#insert(below, key, this.#written(operation, undefined), true);
      }
      this.#evict();
      return;
    }
    if (node === undefined) return;
    if (node.isContinuous && node.previous?.isContinuous === true) this.#remove(node);
    else this.#setContent(node, undefined);
  }

  /** A write elsewhere changed what lay at the key before. */
  forgetPast(key: Key): void {
    const content = this.#nodes.get(key)?.content;
    for (let pair = content; pair instanceof EnginePair; ) {
      const { previous }: EnginePair = pair;
      pair.previous = undefined;
      pair = previous ?? undefined;
    }
  }

  #written(operation: PutOperation, before: Content): EnginePair {
    const pair = newPair(operation);
    if (this.#past === undefined || before === UNKNOWN) return pair;
    if (before !== undefined) {
      if (before.value.length > LONGEST_REMEMBERED_BYTES || !this.#past.follows(pair.value, before.value)) return pair;
    }
    pair.previous = before ?? null;
    const forgotten = this.#remembered[this.#oldestRemembered];
    if (forgotten !== undefined) forgotten.previous = undefined;
    this.#remembered[this.#oldestRemembered] = pair;
    this.#oldestRemembered = (this.#oldestRemembered + 1) % REMEMBERED_PAIRS;
    return pair;
  }

  /**
   * Many writes at once, in key order. Nobody has asked for what they bring, so it displaces nothing: of new keys
   * that follow each other only the last is kept, for the knowledge of what comes behind it. Where they are scattered among
   * others that nobody has read either, these go: the next such writes are through with the whole stretch at once.
   */
  applyMany(operations: Iterable<WriteOperation>): void {
    let run: KeysInGap | undefined;
    let passed: CacheNode | undefined;
    for (const operation of operations) {
      const { key } = operation;
      if (operation.kind === 'put' && run !== undefined && key > run.last.key && key < run.end) {
        run.last = operation;
        run.count++;
        continue;
      }
      if (run !== undefined) passed = this.#keepLast(run);
      run = undefined;
      if (operation.kind === 'delete' || this.#nodes.has(key)) {
        this.apply(operation);
        passed = undefined;
        continue;
      }
      if (passed !== undefined) this.#dropUnread(passed, key);
      const below = this.#below(key);
      run = { below, end: below.next?.key ?? ABOVE_ALL_KEYS, last: operation, count: 1 };
    }
    if (run !== undefined) this.#keepLast(run);
    this.#evict();
  }

  /** Answers the node behind which the run lies, where it was a single key among unread ones. */
  #keepLast({ below, last, count }: KeysInGap): CacheNode | undefined {
    const isScattered = count === 1 && below.hits === 0 && !below.isProtected;
    if (below.isContinuous) {
      if (isScattered || count > 1) below.isContinuous = false;
      // It belongs to what is read there.
      if (!isScattered) touch(this.#insert(below, last.key, ownPair(last), true));
    }
    return isScattered ? below : undefined;
  }

  /** Nodes behind `below` and before `key`, up to the first that was read, and no more than a few. */
  #dropUnread(below: CacheNode, key: Key): void {
    for (let i = 0; i < MAX_STEPS; i++) {
      const { next } = below;
      if (next === undefined || next.hits > 0 || next.isProtected || next.key >= key) return;
      below.isContinuous = false;
      this.#remove(next);
    }
  }

  /** Nothing is known about the range any more. */
  forget(range: KeyRange): void {
    this.#below(range.start).isContinuous = false;
    this.#removeNodes(range.start, endOf(range), []);
  }

  #scanForward(range: KeyRange, limit: number): KvPair[] | undefined {
    let node = this.#nodes.get(range.start);
    let isKnown = true;
    if (node === undefined) {
      const below = this.#below(range.start);
      if (!below.isContinuous) return undefined;
      touch(below);
      node = below.next;
    }
    const end = endOf(range);
    /** The first node behind the range: looked for when it does not come soon. */
    let behind: CacheNode | undefined;
    const page: KvPair[] = [];
    for (let steps = 0; node !== undefined && node !== behind; steps++) {
      if (steps < COMPARED_NODES && node.key >= end) break;
      if (steps === COMPARED_NODES) {
        behind = this.#below(end).next;
        if (node === behind) break;
      }
      const { content } = node;
      if (!isKnown || content === UNKNOWN) return undefined;
      touch(node);
      if (content !== undefined && page.push(content) >= limit) return page;
      isKnown = node.isContinuous;
      node = node.next;
    }
    return isKnown ? page : undefined;
  }

  #scanReverse(range: KeyRange, limit: number): KvPair[] | undefined {
    const page: KvPair[] = [];
    let node: CacheNode | undefined = this.#below(endOf(range));
    for (; node?.isContinuous === true; node = node.previous) {
      if (node.key < range.start) return page;
      const { content } = node;
      if (content === UNKNOWN) return undefined;
      touch(node);
      if (content !== undefined && page.push(content) >= limit) return page;
      if (node.key === range.start) return page;
    }
    return undefined;
  }

  /** The node with the greatest key below `key`; the head when there is none. */
  #below(key: Key): CacheNode {
    const near = this.#near;
    if (near.key < key) {
      const { next } = near;
      if (next === undefined || next.key >= key) return near;
    }
    let node = this.#tree.nextLowerPair(key, this.#pair)?.[1] ?? this.#head;
    let steps = 0;
    while (node.next !== undefined && node.next.key < key) {
      node = node.next;
      if (++steps % MAX_STEPS === 0) this.#index(node);
    }
    this.#near = node;
    return node;
  }

  #index(node: CacheNode): void {
    node.isIndexed = true;
    this.#tree.set(node.key, node);
  }

  /** Puts a node at the end of what is known, where an unknown gap follows. */
  #bound(end: Key): void {
    if (this.#nodes.has(end)) return;
    const below = this.#below(end);
    if (!below.isContinuous) this.#insert(below, end, UNKNOWN, false);
  }

  #isContinuousAfter(key: Key): boolean {
    return (this.#nodes.get(key) ?? this.#below(key)).isContinuous;
  }

  /** Sets what is known of a key, that nothing follows it up to the next node, and answers its node. */
  #upsert(below: CacheNode, key: Key, content: Content): CacheNode {
    const node = below.next;
    if (node?.key !== key) return this.#insert(below, key, content, true);
    this.#setContent(node, content);
    node.isContinuous = true;
    return node;
  }

  /** A long value would displace everything else: it stays unknown. */
  #kept(content: Content): Content {
    const isLong = content instanceof EnginePair && content.value.length > this.#quotaBytes * LONGEST_SHARE;
    return isLong ? UNKNOWN : content;
  }

  #insert(below: CacheNode, key: Key, content: Content, isContinuous: boolean): CacheNode {
    const node = new CacheNode(key, this.#kept(content), isContinuous);
    node.previous = below;
    node.next = below.next;
    if (below.next !== undefined) below.next.previous = node;
    below.next = node;
    this.#nodes.set(key, node);
    if (++this.#unindexed % INDEXED_SHARE === 0) this.#index(node);
    this.#probation.push(node);
    this.#near = node;
    return node;
  }

  #setContent(node: CacheNode, found: Content): void {
    const content = this.#kept(found);
    const sizeBytes = sizeOf(node.key, content);
    this.#queueOf(node).sizeBytes += sizeBytes - node.sizeBytes;
    node.sizeBytes = sizeBytes;
    node.content = content;
  }

  #remove(node: CacheNode): void {
    if (node === this.#near) this.#near = this.#head;
    if (node.previous !== undefined) node.previous.next = node.next;
    if (node.next !== undefined) node.next.previous = node.previous;
    this.#nodes.delete(node.key);
    if (node.isIndexed) this.#tree.delete(node.key);
    this.#queueOf(node).remove(node);
  }

  /** Removes nodes in [start, end) whose keys are not among `pairs`. */
  #removeNodes(start: Key, end: Key, pairs: readonly KvPair[]): void {
    let at = 0;
    let node = this.#below(start).next;
    while (node !== undefined && node.key < end) {
      const { key, next }: CacheNode = node;
      while (at < pairs.length && (pairs[at] as KvPair).key < key) at++;
      if (pairs[at]?.key !== key) this.#remove(node);
      node = next;
    }
  }

  #queueOf(node: CacheNode): NodeQueue {
    return node.isProtected ? this.#protected : this.#probation;
  }

  /** A boundary stays for as long as the gap that it ends is known; the node below it decides. */
  #evict(): void {
    for (let spared = 0; this.sizeBytes > this.#quotaBytes; ) {
      if (spared >= MAX_SPARED && this.sizeBytes <= this.#quotaBytes * OVERDRAFT) return;
      const fromProbation =
        this.#protected.oldest === undefined || this.#probation.sizeBytes > this.#quotaBytes * PROBATION_SHARE;
      const queue = fromProbation ? this.#probation : this.#protected;
      const node = queue.oldest;
      if (node === undefined) return;
      const below = node.previous;
      if (node.hits > 0 || (node.content === UNKNOWN && below?.isContinuous === true)) {
        queue.remove(node);
        node.hits = fromProbation ? 0 : Math.max(0, node.hits - 1);
        node.isProtected = true;
        if (node.content instanceof EnginePair) node.content = ownPair(node.content);
        this.#protected.push(node);
        spared++;
      } else {
        if (below !== undefined) below.isContinuous = false;
        this.#remove(node);
      }
    }
  }
}

function touch(node: CacheNode): void {
  if (node.hits < MAX_HITS) node.hits++;
}

/**
 * A page as the cache keeps it. A buffer of its own costs each value more than the value: neighbours share one, and those
 * that outlive them move out.
 */
function packed(pairs: readonly KvPair[]): readonly EnginePair[] {
  const kept: EnginePair[] = [];
  for (let from = 0; from < pairs.length; ) {
    let sizeBytes = 0;
    let to = from;
    while (to < pairs.length && (to === from || sizeBytes < SHARED_BUFFER_BYTES)) {
      sizeBytes += (pairs[to++] as KvPair).value.length;
    }
    const shared = Buffer.allocUnsafeSlow(sizeBytes);
    let at = 0;
    for (; from < to; from++) {
      const { key, value } = pairs[from] as KvPair;
      shared.set(value, at);
      kept.push(new EnginePair(key, shared.subarray(at, at + value.length)));
      at += value.length;
    }
  }
  return kept;
}

/** What was written together may share a buffer until the cache keeps it for longer. */
function newPair(operation: PutOperation): EnginePair {
  const { key, value } = operation;
  return value.buffer.byteLength <= SHARED_BUFFER_BYTES ? new EnginePair(key, value) : ownPair(operation);
}

/** A long-lived view into a slab would keep all of it in memory. */
function ownPair({ key, value }: Pick<KvPair, 'key' | 'value'>): EnginePair {
  if (value.buffer.byteLength === value.length) return new EnginePair(key, value);
  const copy = Buffer.allocUnsafeSlow(value.length);
  copy.set(value);
  return new EnginePair(key, copy);
}

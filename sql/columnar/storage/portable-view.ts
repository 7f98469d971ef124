/**
 * Views of a replica in other threads. The owner turns a view into data for `postMessage`, and the thread opens it as
 * an ordinary view that reads the segments' files through the thread's own cache.
 *
 * Segments, removed rows and dictionaries are items with an id and a version, and a thread receives each version once.
 * It must therefore open every portable view that was made for it, in the order in which they were made.
 */

import { type ColumnId, defined } from '../../../base/index.ts';
import type { RemovedRows } from './removals.ts';
import { CacheSlot } from './segments/part-cache.ts';
import type { ValueCodec } from './segments/part-codec.ts';
import { type EncodedSegment, encodeOpenBlock, Segment } from './segments/segment.ts';
import type { SegmentAccess } from './segments/segment-file.ts';
import { BoundedDictionary } from './table-dictionaries.ts';
import {
  type BlockContents,
  type BlockState,
  ReplicaView,
  type ViewedReplica,
  type VisibleRows,
} from './table-view.ts';

/** A block of a view. The items that the thread already has are undefined. */
interface CrossThreadBlock {
  readonly id: number;
  readonly segment: EncodedSegment | undefined;
  /** Set once a segment that was sent with its bytes has been written. */
  readonly path: string | undefined;
  readonly removed: RemovedRows | undefined;
}

export interface CrossThreadView {
  /** The replica's id, for reporting damage. */
  readonly replica: number;
  readonly time: number;
  readonly blocks: readonly CrossThreadBlock[];
  /** The strings that each dictionary has gained. */
  readonly dictionaries: readonly { readonly column: ColumnId; readonly texts: readonly string[] }[];
  /** The replicas that have been dropped, whose items the thread can forget. */
  readonly closed: readonly number[];
}

/** The columns that a query reads. Undefined stands for the hidden row id. */
export type ReadColumns = readonly (ColumnId | undefined)[];

interface BlockSentToThread {
  readonly contents: BlockContents;
  /** Undefined for a sealed block, whose footer has all columns. */
  readonly columns: ReadonlySet<ColumnId | undefined> | undefined;
  readonly path: string | undefined;
  readonly removed: RemovedRows;
}

interface ReplicaSentToThread {
  blocks: ReadonlyMap<number, BlockSentToThread>;
  /** The number of strings of each dictionary. */
  readonly texts: Map<ColumnId, number>;
}

/** The owner's record of what one thread has received. */
export class ItemsSentToThread {
  readonly replicas = new Map<ViewedReplica, ReplicaSentToThread>();
}

/** Returns the data with which the thread of `sent` can read these columns of the view. */
export function toCrossThreadView(
  view: ReplicaView,
  columns: ReadColumns,
  sent = new ItemsSentToThread(),
): CrossThreadView {
  const closed = [...sent.replicas.keys()].filter((replica) => replica.isClosed && replica !== view.replica);
  for (const replica of closed) sent.replicas.delete(replica);
  const known: ReplicaSentToThread = sent.replicas.get(view.replica) ?? { blocks: new Map(), texts: new Map() };
  sent.replicas.set(view.replica, known);
  const now = new Map<number, BlockSentToThread>();
  const blocks = view.states.map((state) => {
    const [block, record] = toCrossThreadBlock(state, known.blocks.get(state.id), columns, view.replica.values);
    now.set(state.id, record);
    return block;
  });
  known.blocks = now;
  const dictionaries = columns.flatMap((column) => {
    if (column === undefined) return [];
    const summary = view.blocks.map((block) => block.summary(column)).find((one) => one?.kind === 'codes');
    const texts = summary?.dictionary.textsFrom(known.texts.get(column) ?? 0) ?? [];
    known.texts.set(column, (known.texts.get(column) ?? 0) + texts.length);
    return texts.length === 0 ? [] : [{ column, texts }];
  });
  return { replica: view.replica.id, time: view.time, blocks, dictionaries, closed: closed.map(({ id }) => id) };
}

function toCrossThreadBlock(
  { id, contents, removed }: BlockState,
  before: BlockSentToThread | undefined,
  read: ReadColumns,
  codec: ValueCodec,
): readonly [CrossThreadBlock, BlockSentToThread] {
  const same = before?.contents === contents ? before : undefined;
  const common = { id, removed: before?.removed === removed ? undefined : removed };
  if (contents instanceof Segment) {
    const { footer, file } = contents;
    const segment = same === undefined ? { footer, file: { ...file } } : undefined;
    const path = same === undefined || same.path === file.path ? undefined : file.path;
    return [
      { ...common, segment, path },
      { contents, columns: undefined, path: file.path, removed },
    ];
  }
  // The open block travels as a segment in memory, with only the columns that have been asked for.
  const columns = new Set([...(same?.columns ?? []), ...read]);
  const ids = contents.columnIds.filter((column) => columns.has(column));
  const isKnown = columns.size === same?.columns?.size;
  // A thread never looks up keys, so the index need not know which rows are live.
  const segment = isKnown
    ? undefined
    : encodeOpenBlock(contents, ids, codec, columns.has(undefined) ? () => false : undefined);
  return [
    { ...common, segment, path: undefined },
    { contents, columns, path: undefined, removed },
  ];
}

interface ReceivedBlock extends BlockState {
  readonly contents: Segment;
}

interface ReceivedReplica {
  readonly access: SegmentAccess & ViewedReplica;
  blocks: ReadonlyMap<number, ReceivedBlock>;
  readonly dictionaries: Map<ColumnId, BoundedDictionary>;
}

export interface ViewReceiverOptions extends Omit<SegmentAccess, 'markDamaged'> {
  /** Called before a read throws SegmentDamaged. The thread must pass it on to the replica's owner. */
  damaged(replica: number, reason: string): void;
}

/** A thread's end: it keeps the items that it has received. */
export class ViewReceiver {
  readonly #options: ViewReceiverOptions;
  readonly #replicas = new Map<number, ReceivedReplica>();

  constructor(options: ViewReceiverOptions) {
    this.#options = options;
  }

  open(portable: CrossThreadView): ReplicaView {
    for (const id of portable.closed) {
      for (const block of this.#replicas.get(id)?.blocks.values() ?? []) this.#evict(block);
      this.#replicas.delete(id);
    }
    const replica = this.#replica(portable.replica);
    for (const { column, texts } of portable.dictionaries) dictionaryIn(replica, column).restore(texts);
    const blocks = new Map(portable.blocks.map((block) => [block.id, receivedBlock(replica, block)]));
    for (const [id, block] of replica.blocks) if (blocks.get(id)?.contents !== block.contents) this.#evict(block);
    replica.blocks = blocks;
    this.#options.cache.setNonCacheBytes(this.#residentBytes());
    return new ReplicaView(replica.access, portable.time, [...blocks.values()], this.#options.cache);
  }

  #replica(id: number): ReceivedReplica {
    const { disk, cache, values, damaged } = this.#options;
    const replica = this.#replicas.get(id) ?? {
      access: { id, isClosed: false, disk, cache, values, markDamaged: (reason) => damaged(id, reason) },
      blocks: new Map(),
      dictionaries: new Map(),
    };
    this.#replicas.set(id, replica);
    return replica;
  }

  #evict({ contents, visible }: ReceivedBlock): void {
    contents.retire();
    this.#options.cache.drop(visible);
  }

  #residentBytes(): number {
    let bytes = 0;
    for (const { blocks, dictionaries } of this.#replicas.values()) {
      for (const dictionary of dictionaries.values()) bytes += dictionary.bytes;
      for (const { contents, removed } of blocks.values()) {
        const copied = contents.file.bytes?.buffer instanceof ArrayBuffer ? contents.file.size : 0;
        bytes += contents.residentBytes + copied + removed.folded.length + removed.places.byteLength;
      }
    }
    return bytes;
  }
}

/** A thread's dictionary takes no strings of its own, so its codes are always the owner's. */
function dictionaryIn({ dictionaries }: ReceivedReplica, column: ColumnId): BoundedDictionary {
  const dictionary = dictionaries.get(column) ?? new BoundedDictionary();
  dictionaries.set(column, dictionary);
  return dictionary;
}

function receivedBlock(replica: ReceivedReplica, { id, segment, path, removed }: CrossThreadBlock): ReceivedBlock {
  const before = replica.blocks.get(id);
  const fresh = segment && new Segment(segment, replica.access, (column) => dictionaryIn(replica, column));
  const contents = defined(fresh ?? before?.contents, 'the thread has received the segment');
  if (path !== undefined) Object.assign(contents.file, { path, bytes: undefined });
  const visible = before?.visible ?? new CacheSlot<VisibleRows>();
  return { id, contents, removed: defined(removed ?? before?.removed, 'the thread has the removed rows'), visible };
}

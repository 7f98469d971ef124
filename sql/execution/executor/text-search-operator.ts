/**
 * The full-text search that runs before the main plan of a statement with MATCH. It counts the rows that contain each
 * search word, using the FULLTEXT index, or the table if the index stores no entries. It returns these counts as JSON
 * for ranking, and passes the keys of the candidate rows to the plan's table scan.
 */

import { type Key, type KeyRange, nextKey, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  checkMemoryFor,
  compileExpression,
  type Datum,
  type FieldType,
  type Handle,
  type Operator,
  parseSearch,
  prefixName,
  recordRange,
  SearchedRow,
  type SearchNode,
  type SearchStatistics,
  type Words,
} from '../../../engine/index.ts';
import { KeyListScanner, type Reader } from '../../../tikv-lite/index.ts';
import type { PhysicalTextSearch } from '../../planning/plan/physical-plan.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { searchedWords, type WordIndex } from '../../schema/table/word-index.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { batchOf } from './table-access.ts';

/** The estimated memory of the parsed search string, per character. */
const BYTES_PER_CHARACTER = 100;

const PAGE_PAIRS = 1024;
/** Tables of up to this many rows are counted exactly. For larger ones, the statistics are good enough. */
const COUNTED_ROWS = 8192;
/** The maximum number of candidate handles. If more rows match, the whole table is scanned. */
const MAX_CANDIDATES = 500_000;
/** The maximum number of rows whose words WITH QUERY EXPANSION adds. */
const MAX_EXPANDED = 10_000;

/** The posting list of a word. */
interface Posting {
  rows: number;
  handles: Set<Handle>;
}

export function compileTextSearch(plan: PhysicalTextSearch): OperatorFactory {
  const against = compileExpression(plan.against);
  const output = plan.columns.map(({ type }) => type);
  return (context) => new TextSearchOperator(output, plan, context, () => against.evaluateRow([], context.evaluation));
}

class TextSearchOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #plan: PhysicalTextSearch;
  readonly #context: ExecutionContext;
  readonly #reader: Reader;
  readonly #against: () => Datum | undefined;
  readonly #words: Words;
  readonly #index: WordIndex | undefined;
  readonly #postings = new Map<string, Posting>();
  #isDone = false;

  constructor(
    output: readonly FieldType[],
    plan: PhysicalTextSearch,
    context: ExecutionContext,
    against: () => Datum | undefined,
  ) {
    this.output = output;
    this.#plan = plan;
    this.#context = context;
    this.#against = against;
    // Shared locks on the words would make two writers of the rows that they find deadlock.
    const isWrite = context.evaluation.statementKind !== 'select';
    this.#reader = (isWrite ? context.locks?.first.reader : undefined) ?? context.reader;
    this.#words = searchedWords(plan.table, plan.index);
    this.#index = tableCodec(plan.table).texts.find(({ index }) => index.id === plan.index.id);
  }

  open(): void {
    this.#isDone = false;
  }

  async next(): Promise<Batch | null> {
    if (this.#isDone) return null;
    this.#isDone = true;
    const text = String(this.#against() ?? '');
    checkMemoryFor(this.#context.evaluation.memory, BYTES_PER_CHARACTER * text.length);
    const { mode, table, index } = this.#plan;
    let nodes = parseSearch(text, mode === 'boolean', this.#words);
    await this.#readPostings(nodes);
    let handles = candidates(nodes, this.#postings);
    if (mode === 'expansion') {
      nodes = await this.#expand(nodes, handles);
      await this.#readPostings(nodes);
      handles = candidates(nodes, this.#postings);
    }
    const counts: Record<string, number> = {};
    for (const name of namesIn(nodes)) counts[name] = (counts[name] ?? 0) + (this.#postings.get(name)?.rows ?? 0);
    const { collation } = (table.columns[index.columns[0]?.columnOffset ?? 0] as { readonly type: FieldType }).type;
    const { parser, hasStopwords } = this.#words;
    const figures: SearchStatistics = {
      collation: collation.name,
      parser,
      hasStopwords,
      nodes,
      documents: await this.#rows(),
      counts,
    };
    this.#context.givenRanges.set(this.#plan.number, this.#rangesOf(handles));
    return batchOf([[JSON.stringify(figures)]], this.output, 1);
  }

  /** Loads the posting lists of the query's words. */
  async #readPostings(nodes: readonly SearchNode[]): Promise<void> {
    const names = new Set(namesIn(nodes).filter((name) => !this.#postings.has(name)));
    for (const name of names) this.#postings.set(name, { rows: 0, handles: new Set() });
    if (this.#index === undefined) return names.size === 0 ? undefined : this.#readTable(names);
    for (const name of names) await this.#readEntries(this.#index, name, this.#postings.get(name) as Posting);
  }

  async #readEntries(index: WordIndex, name: string, posting: Posting): Promise<void> {
    const prefix = prefixOf(name);
    const key = prefix ?? name;
    if (key === '') return;
    const range = index.range(key, prefix !== undefined, this.#context.evaluation.timeZone);
    await this.#eachPair(range, (found) => {
      posting.rows++;
      add(posting, index.handleOf(found));
    });
  }

  async #readTable(names: ReadonlySet<string>): Promise<void> {
    await this.#eachRow((handle, row) => {
      for (const name of names) {
        const posting = this.#postings.get(name) as Posting;
        const prefix = prefixOf(name);
        let having = 0;
        if (prefix === undefined) having = row.counts.has(name) ? 1 : 0;
        else if (prefix !== '') for (const word of row.counts.keys()) if (word.startsWith(prefix)) having++;
        posting.rows += having;
        if (having > 0) add(posting, handle);
      }
    });
  }

  async #eachRow(visit: (handle: Handle, row: SearchedRow) => void): Promise<void> {
    const codec = tableCodec(this.#plan.table);
    const decode = this.#decoder();
    await this.#eachPair(recordRange(this.#plan.table.id), (key, value) => {
      const handle = codec.handleOf(key);
      visit(handle, decode(handle, value));
    });
  }

  #decoder(): (handle: Handle, value: Uint8Array) => SearchedRow {
    const offsets = this.#plan.index.columns.map(({ columnOffset }) => columnOffset);
    const decoder = tableCodec(this.#plan.table).decoder(offsets);
    const { timeZone } = this.#context.evaluation;
    return (handle, value) =>
      new SearchedRow(decoder.decode(handle, value, timeZone) as (string | null)[], this.#words);
  }

  /** Scans the range until `visit` returns false. */
  async #eachPair(
    range: KeyRange,
    visit: (key: Key, value: Uint8Array) => unknown,
    reader = this.#reader,
  ): Promise<void> {
    const { evaluation } = this.#context;
    const scanner = reader.scan(range, { limit: PAGE_PAIRS });
    try {
      for (;;) {
        const page = await scanner.next(PAGE_PAIRS);
        if (page.length === 0) return;
        for (const { key, value } of page) if (visit(key, value) === false) return;
        evaluation.checkInterrupted();
        await evaluation.yieldIfDue?.();
      }
    } finally {
      scanner.close();
    }
  }

  async #rows(): Promise<number> {
    if (this.#plan.rows >= COUNTED_ROWS) return this.#plan.rows;
    let rows = 0;
    // The count only affects the ranking, so it takes no locks.
    await this.#eachPair(
      recordRange(this.#plan.table.id),
      () => ++rows < COUNTED_ROWS,
      this.#context.locks?.first.reader,
    );
    return rows;
  }

  /** Returns the query extended by all words of the rows that it found, for WITH QUERY EXPANSION. */
  async #expand(nodes: readonly SearchNode[], handles: ReadonlySet<Handle>): Promise<readonly SearchNode[]> {
    const { recordPrefix } = tableCodec(this.#plan.table);
    const decode = this.#decoder();
    const names = new Set(namesIn(nodes));
    const keys = [...handles].slice(0, MAX_EXPANDED).map((handle) => (recordPrefix + handle) as Key);
    const rows = new KeyListScanner(
      this.#reader,
      keys.map((start) => ({ start })),
    );
    for (let page = await rows.next(PAGE_PAIRS); page.length > 0; page = await rows.next(PAGE_PAIRS)) {
      for (const { key, value } of page)
        for (const word of decode(key.slice(recordPrefix.length), value).counts.keys()) names.add(word);
      await this.#context.evaluation.yieldIfDue?.();
    }
    for (const name of namesIn(nodes)) names.delete(name);
    const added = [...names].map((key): SearchNode => ({ kind: 'word', operator: '', key, isPrefix: false }));
    return [...nodes, ...added];
  }

  #rangesOf(handles: ReadonlySet<Handle>): readonly KeyRange[] {
    const { recordPrefix, table } = tableCodec(this.#plan.table);
    if (handles.size >= MAX_CANDIDATES) return [recordRange(table.id)];
    const keys = [...handles].sort().map((handle) => (recordPrefix + handle) as Key);
    return keys.map((start) => ({ start, end: nextKey(start) }));
  }

  close(): ValueOrPromise<void> {
    this.#isDone = true;
    this.#postings.clear();
  }
}

function add({ handles }: Posting, handle: Handle): void {
  if (handles.size < MAX_CANDIDATES) handles.add(handle);
}

function prefixOf(name: string): string | undefined {
  const end = prefixName('');
  return name.endsWith(end) ? name.slice(0, -end.length) : undefined;
}

/** Returns the words that a query looks up, including repetitions. */
function namesIn(nodes: readonly SearchNode[]): readonly string[] {
  return nodes.flatMap((node) => {
    if (node.kind === 'group') return namesIn(node.nodes);
    if (node.kind === 'phrase') return node.indexed;
    return [node.isPrefix ? prefixName(node.key) : node.key];
  });
}

/** Returns a superset of the rows that can match. */
function candidates(nodes: readonly SearchNode[], postings: ReadonlyMap<string, Posting>): ReadonlySet<Handle> {
  const required = nodes.filter(({ operator }) => operator === '+').map((node) => candidatesOfNode(node, postings));
  if (required.length > 0) return required.reduce((least, next) => (next.size < least.size ? next : least));
  const found = nodes.filter(({ operator }) => operator !== '-').map((node) => candidatesOfNode(node, postings));
  return found.length === 1 ? (found[0] as ReadonlySet<Handle>) : union(found);
}

function candidatesOfNode(node: SearchNode, postings: ReadonlyMap<string, Posting>): ReadonlySet<Handle> {
  if (node.kind === 'group') return candidates(node.nodes, postings);
  const found = namesIn([node]).map((name) => postings.get(name)?.handles ?? new Set<Handle>());
  return found.length === 0 ? new Set() : found.reduce((least, next) => (next.size < least.size ? next : least));
}

function union(sets: readonly ReadonlySet<Handle>[]): ReadonlySet<Handle> {
  const all = new Set<Handle>();
  for (const set of sets) for (const handle of set) if (all.size < MAX_CANDIDATES) all.add(handle);
  return all;
}

/**
 * The full-text search that runs before the main plan of a statement with MATCH. It counts the rows that contain each
 * search word, using the FULLTEXT index, or the table if the index stores no entries. It returns these counts as JSON
 * for ranking, and passes the keys of the candidate rows to the plan's table scan.
 */

import { type Key, type KeyRange, nextKey } from '../../../base/index.ts';
import {
  batchOf,
  checkMemoryFor,
  compileExpression,
  type FieldType,
  type FulltextTokenizer,
  type Handle,
  parseSearch,
  prefixStatisticsKey,
  recordRange,
  type SearchNode,
  type SearchStatistics,
  TokenizedRow,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import { KeyListScanner, type Reader } from '../../../tikv-lite/index.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import type { PhysicalTextSearch } from '../../planning/plan/physical-plan.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { type FulltextIndex, tokenizerOfIndex } from '../../schema/table/word-index.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { GeneratorOperator } from './generator-operator.ts';

/** The estimated memory of the parsed search string, per character. */
const MEMORY_PER_QUERY_CHARACTER = 100;

const SCAN_PAGE_ENTRIES = 1024;
/** Tables of up to this many rows are counted exactly. For larger ones, the statistics are good enough. */
const MAX_EXACT_COUNT_ROWS = 8192;
/** The maximum number of candidate handles. If more rows match, the whole table is scanned. */
const MAX_CANDIDATES = 500_000;
/** The maximum number of rows whose words WITH QUERY EXPANSION adds. */
const MAX_QUERY_EXPANSION_ROWS = 10_000;

/** The posting list of a word. */
interface Posting {
  rows: number;
  handles: Set<Handle>;
}

export function compileTextSearch(plan: PhysicalTextSearch): OperatorFactory {
  const against = compileExpression(plan.against);
  const output = plan.columns.map(({ type }) => type);
  return (context) =>
    new GeneratorOperator(output, async function* () {
      const text = String(against.evaluateRow([], context.evaluation) ?? '');
      yield batchOf([[JSON.stringify(await new TextSearch(plan, context).run(text))]], output, 1);
    });
}

class TextSearch {
  readonly #plan: PhysicalTextSearch;
  readonly #context: ExecutionContext;
  readonly #reader: Reader;
  readonly #tokenizer: FulltextTokenizer;
  readonly #index: FulltextIndex | undefined;
  readonly #postings = new Map<string, Posting>();

  constructor(plan: PhysicalTextSearch, context: ExecutionContext) {
    this.#plan = plan;
    this.#context = context;
    // Shared locks on the words would make two writers of the rows that they find deadlock.
    const isWrite = context.evaluation.statementKind !== 'select';
    this.#reader = (isWrite ? context.locks?.first.reader : undefined) ?? context.reader;
    this.#tokenizer = tokenizerOfIndex(plan.table, plan.index);
    this.#index = tableCodec(plan.table).texts.find(({ index }) => index.id === plan.index.id);
  }

  async run(text: string): Promise<SearchStatistics> {
    checkMemoryFor(this.#context.evaluation.memory, MEMORY_PER_QUERY_CHARACTER * text.length);
    const { mode, table, index } = this.#plan;
    let nodes = parseSearch(text, mode === 'boolean', this.#tokenizer);
    await this.#readPostings(nodes);
    let handles = candidateRows(nodes, this.#postings);
    if (mode === 'expansion') {
      nodes = await this.#expandQuery(nodes, handles);
      await this.#readPostings(nodes);
      handles = candidateRows(nodes, this.#postings);
    }
    const counts: Record<string, number> = {};
    for (const name of searchTermsIn(nodes)) counts[name] = (counts[name] ?? 0) + (this.#postings.get(name)?.rows ?? 0);
    const { collation } = (table.columns[index.columns[0]?.columnOffset ?? 0] as { readonly type: FieldType }).type;
    const { parser, hasStopwords } = this.#tokenizer;
    const documents = await this.#tableRowCount();
    this.#context.runtimeScanRanges.set(this.#plan.number, this.#rangesOf(handles));
    return { collation: collation.name, parser, hasStopwords, nodes, documents, counts };
  }

  /** Loads the posting lists of the query's words. */
  async #readPostings(nodes: readonly SearchNode[]): Promise<void> {
    const names = new Set(searchTermsIn(nodes).filter((name) => !this.#postings.has(name)));
    for (const name of names) this.#postings.set(name, { rows: 0, handles: new Set() });
    if (this.#index === undefined) return names.size === 0 ? undefined : this.#scanTableForTerms(names);
    for (const name of names) await this.#readEntries(this.#index, name, this.#postings.get(name) as Posting);
  }

  async #readEntries(index: FulltextIndex, name: string, posting: Posting): Promise<void> {
    const prefix = wildcardPrefixOf(name);
    const key = prefix ?? name;
    if (key === '') return;
    const range = index.range(key, prefix !== undefined, this.#context.evaluation.timeZone);
    await this.#forEachKeyValue(range, (found) => {
      posting.rows++;
      addToPosting(posting, index.handleOf(found));
    });
  }

  async #scanTableForTerms(names: ReadonlySet<string>): Promise<void> {
    const codec = tableCodec(this.#plan.table);
    const decode = this.#decoder();
    await this.#forEachKeyValue(recordRange(this.#plan.table.id), (key, value) => {
      const handle = codec.handleOf(key);
      const row = decode(handle, value);
      for (const name of names) {
        const posting = this.#postings.get(name) as Posting;
        const prefix = wildcardPrefixOf(name);
        let having = 0;
        if (prefix === undefined) having = row.counts.has(name) ? 1 : 0;
        else if (prefix !== '') for (const word of row.counts.keys()) if (word.startsWith(prefix)) having++;
        posting.rows += having;
        if (having > 0) addToPosting(posting, handle);
      }
    });
  }

  #decoder(): (handle: Handle, value: Uint8Array) => TokenizedRow {
    const offsets = this.#plan.index.columns.map(({ columnOffset }) => columnOffset);
    const decoder = tableCodec(this.#plan.table).decoder(offsets);
    const { timeZone } = this.#context.evaluation;
    return (handle, value) =>
      new TokenizedRow(decoder.decode(handle, value, timeZone) as (string | null)[], this.#tokenizer);
  }

  /** Scans the range until `visit` returns false. */
  async #forEachKeyValue(
    range: KeyRange,
    visit: (key: Key, value: Uint8Array) => unknown,
    reader = this.#reader,
  ): Promise<void> {
    const { evaluation } = this.#context;
    for await (const page of pagesOf(reader.scan(range, { limit: SCAN_PAGE_ENTRIES }), SCAN_PAGE_ENTRIES)) {
      for (const { key, value } of page) if (visit(key, value) === false) return;
      await yieldOrInterrupt(evaluation);
    }
  }

  async #tableRowCount(): Promise<number> {
    if (this.#plan.rows >= MAX_EXACT_COUNT_ROWS) return this.#plan.rows;
    let rows = 0;
    // The count only affects the ranking, so it takes no locks.
    await this.#forEachKeyValue(
      recordRange(this.#plan.table.id),
      () => ++rows < MAX_EXACT_COUNT_ROWS,
      this.#context.locks?.first.reader,
    );
    return rows;
  }

  /** Returns the query extended by all words of the rows that it found, for WITH QUERY EXPANSION. */
  async #expandQuery(nodes: readonly SearchNode[], handles: ReadonlySet<Handle>): Promise<readonly SearchNode[]> {
    const { recordPrefix } = tableCodec(this.#plan.table);
    const decode = this.#decoder();
    const names = new Set(searchTermsIn(nodes));
    const keys = [...handles].slice(0, MAX_QUERY_EXPANSION_ROWS).map((handle) => (recordPrefix + handle) as Key);
    const rows = new KeyListScanner(
      this.#reader,
      keys.map((start) => ({ start })),
    );
    for (let page = await rows.next(SCAN_PAGE_ENTRIES); page.length > 0; page = await rows.next(SCAN_PAGE_ENTRIES)) {
      for (const { key, value } of page)
        for (const word of decode(key.slice(recordPrefix.length), value).counts.keys()) names.add(word);
      await this.#context.evaluation.yieldIfDue?.();
    }
    for (const name of searchTermsIn(nodes)) names.delete(name);
    const added = [...names].map((key): SearchNode => ({ kind: 'word', operator: '', key, isPrefix: false }));
    return [...nodes, ...added];
  }

  #rangesOf(handles: ReadonlySet<Handle>): readonly KeyRange[] {
    const { recordPrefix, table } = tableCodec(this.#plan.table);
    if (handles.size >= MAX_CANDIDATES) return [recordRange(table.id)];
    const keys = [...handles].sort().map((handle) => (recordPrefix + handle) as Key);
    return keys.map((start) => ({ start, end: nextKey(start) }));
  }
}

function addToPosting({ handles }: Posting, handle: Handle): void {
  if (handles.size < MAX_CANDIDATES) handles.add(handle);
}

function wildcardPrefixOf(name: string): string | undefined {
  const end = prefixStatisticsKey('');
  return name.endsWith(end) ? name.slice(0, -end.length) : undefined;
}

/** Returns the words that a query looks up, including repetitions. */
function searchTermsIn(nodes: readonly SearchNode[]): readonly string[] {
  return nodes.flatMap((node) => {
    if (node.kind === 'group') return searchTermsIn(node.nodes);
    if (node.kind === 'phrase') return node.indexed;
    return [node.isPrefix ? prefixStatisticsKey(node.key) : node.key];
  });
}

/** Returns a superset of the rows that can match. */
function candidateRows(nodes: readonly SearchNode[], postings: ReadonlyMap<string, Posting>): ReadonlySet<Handle> {
  const required = nodes.filter(({ operator }) => operator === '+').map((node) => candidatesOfNode(node, postings));
  if (required.length > 0) return required.reduce((least, next) => (next.size < least.size ? next : least));
  const found = nodes.filter(({ operator }) => operator !== '-').map((node) => candidatesOfNode(node, postings));
  return found.length === 1 ? (found[0] as ReadonlySet<Handle>) : union(found);
}

function candidatesOfNode(node: SearchNode, postings: ReadonlyMap<string, Posting>): ReadonlySet<Handle> {
  if (node.kind === 'group') return candidateRows(node.nodes, postings);
  const found = searchTermsIn([node]).map((name) => postings.get(name)?.handles ?? new Set<Handle>());
  return found.length === 0 ? new Set() : found.reduce((least, next) => (next.size < least.size ? next : least));
}

function union(sets: readonly ReadonlySet<Handle>[]): ReadonlySet<Handle> {
  const all = new Set<Handle>();
  for (const set of sets) for (const handle of set) if (all.size < MAX_CANDIDATES) all.add(handle);
  return all;
}

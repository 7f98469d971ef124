/**
 * Evaluates a coprocessor DAG on the client, over plain scans. It takes the place of the stores for ranges in which the
 * transaction has buffered writes, for those that a store has refused, and for a few rows that this process has cached.
 */

import { bytesOfPairs, chain, type KeyRange, type ValueOrPromise } from '../../base/index.ts';
import { type Batch, type Operator, packedRowsBytes } from '../../engine/index.ts';
import { compileDag, type PairSource, type SourcePage } from '../coprocessor/compile-dag.ts';
import { isSingleKey } from '../kv/key-tree.ts';
import { PackedPairs } from '../kv/packed-pairs.ts';
import { KeyListScanner } from './key-list-scanner.ts';
import { RangesScanner } from './ranges-scanner.ts';
import type { DagSelect, DagStream, Reader, Scanner } from './storage.ts';

export class LocalDagStream implements DagStream {
  readonly #operator: Operator;
  #isOpen = false;

  /** `known` has all pairs of the request's ranges in ascending order, if the caller has read them already. */
  constructor(reader: Pick<Reader, 'scan' | 'batchGet'>, request: DagSelect, known?: SourcePage) {
    const { dag, ranges, evaluation } = request;
    const { reverse } = dag.scan;
    const source: PairSource = known === undefined ? scannerOf(reader, ranges, reverse) : pageSource(known, reverse);
    const counted = (page: SourcePage): SourcePage => {
      const isPacked = page instanceof PackedPairs;
      const bytes = isPacked ? packedRowsBytes(page) : bytesOfPairs(page);
      request.examined?.(isPacked ? page.count : page.length, bytes);
      request.holds?.(bytes);
      return page;
    };
    const next: PairSource['next'] = (maxPairs) => chain(source.next(maxPairs), counted);
    this.#operator = compileDag(dag).make({ next, close: () => source.close() }, evaluation);
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#isOpen) return this.#operator.next();
    this.#isOpen = true;
    return chain(this.#operator.open(), () => this.#operator.next());
  }

  close(): ValueOrPromise<void> {
    return this.#operator.close();
  }
}

function scannerOf(reader: Pick<Reader, 'scan' | 'batchGet'>, ranges: readonly KeyRange[], reverse: boolean): Scanner {
  const areKeys = ranges.length > 1 && !reverse && ranges.every(isSingleKey);
  return areKeys ? new KeyListScanner(reader, ranges) : new RangesScanner(reader, ranges, { reverse });
}

function pageSource(page: SourcePage, reverse: boolean): PairSource {
  // Decoding releases a packed page, which leaves it empty.
  if (page instanceof PackedPairs) return { next: () => (page.count > 0 ? page : []), close: () => page.release() };
  const rest = reverse ? page.toReversed() : [...page];
  return { next: (maxPairs) => rest.splice(0, maxPairs), close: () => {} };
}

/**
 * The collation weights of all code points, decoded from the run-length encoding that
 * scripts/collations/make-tables.mjs writes.
 *
 * Each run is a sequence of varints: the gap after the previous run, the number of code points, the number of weights,
 * the increment of the last weight (zigzag), and the weights. The first weight is a zigzag difference from that of the
 * previous run. Code points outside all runs get weights computed by the collation's rule.
 */

import { ByteReader, partitionPoint } from '../../base/index.ts';

/** The weights of one code point. Ignorable characters have none. */
export type Weights = readonly number[];

interface CodePointRun {
  readonly start: number;
  readonly end: number;
  readonly weights: Weights;
  readonly step: number;
}

function* decodeRuns(base64: string): Generator<CodePointRun, undefined> {
  const reader = new ByteReader(Buffer.from(base64, 'base64'));
  const next = (): number => reader.uvarintNumber();
  const nextSigned = (): number => Number(reader.varint());
  let end = 0;
  let first = 0;
  while (!reader.atEnd) {
    const start = end + next();
    end = start + next();
    const length = next();
    const step = nextSigned();
    const weights = Array.from({ length }, (_, i) => (i === 0 ? first + nextSigned() : next()));
    first = weights[0] ?? first;
    yield { start, end, weights, step };
  }
}

const HANGUL_START = 0xac00;
const HANGUL_END = 0xd7a4;

/** The two implicit weights of code points that the table does not list (UCA 9.0.0, 10.1.3). */
export function implicitWeights(codePoint: number): Weights {
  return [0xfbc0 + (codePoint >> 15), (codePoint & 0x7fff) | 0x8000];
}

export interface WeightTableOptions {
  readonly computed: (codePoint: number) => Weights;
  /** Whether Hangul syllables take the weights of their jamo. */
  readonly decomposeHangul: boolean;
}

export class WeightTable {
  readonly #options: WeightTableOptions;
  /** The runs are decoded lazily, because decoding all of them takes about 10 ms. */
  readonly #runs: CodePointRun[] = [];
  readonly #undecodedRuns: Iterator<CodePointRun, undefined>;
  /** A cache for the Basic Multilingual Plane, in pages of 256 code points that are allocated on first use. */
  readonly #weightCachePages: ((Weights | undefined)[] | undefined)[] = new Array(0x100).fill(undefined);

  constructor(base64: string, options: WeightTableOptions) {
    this.#undecodedRuns = decodeRuns(base64);
    this.#options = options;
  }

  of(codePoint: number): Weights {
    if (codePoint > 0xffff) return this.#find(codePoint);
    const page = (this.#weightCachePages[codePoint >> 8] ??= new Array(0x100).fill(undefined));
    return (page[codePoint & 0xff] ??= this.#find(codePoint));
  }

  #find(codePoint: number): Weights {
    this.#decodeUpTo(codePoint);
    const runs = this.#runs;
    const run = runs[partitionPoint(0, runs.length, (at) => runs[at]!.end <= codePoint)];
    if (run !== undefined && run.start <= codePoint) return weightsInRun(run, codePoint);
    if (this.#options.decomposeHangul && codePoint >= HANGUL_START && codePoint < HANGUL_END) {
      return this.#hangulWeights(codePoint);
    }
    return this.#options.computed(codePoint);
  }

  #decodeUpTo(codePoint: number): void {
    while ((this.#runs.at(-1)?.end ?? 0) <= codePoint) {
      const run = this.#undecodedRuns.next().value;
      if (run === undefined) return;
      this.#runs.push(run);
    }
  }

  #hangulWeights(codePoint: number): Weights {
    const index = codePoint - HANGUL_START;
    const trailing = index % 28;
    return [
      ...this.of(0x1100 + Math.floor(index / 588)),
      ...this.of(0x1161 + Math.floor((index % 588) / 28)),
      ...(trailing === 0 ? [] : this.of(0x11a7 + trailing)),
    ];
  }
}

function weightsInRun(run: CodePointRun, codePoint: number): Weights {
  const offset = (codePoint - run.start) * run.step;
  if (offset === 0) return run.weights;
  const last = run.weights.length - 1;
  return run.weights.map((weight, i) => (i === last ? weight + offset : weight));
}

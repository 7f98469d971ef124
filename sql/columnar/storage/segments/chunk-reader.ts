/**
 * Reads a chunk of a segment. The chunk is copied into the workspace, the memory of the WebAssembly kernels, where it
 * is verified and decoded. Each thread has one workspace, so a reader is valid until the next one is created.
 */

import { ExpectedError } from '../../../../base/index.ts';
import { type WasmWorkspace, wasmWorkspaceFactory } from '../../../../engine/index.ts';
import { KERNEL_BYTES } from './kernel-bytes.ts';

/** See kernels.wat. */
interface WasmDecodeKernels {
  unpack(words: number, lanes: number, width: number, base: number, to: number): void;
  accumulate(at: number, count: number): void;
  scale(at: number, count: number, factor: number, base: number): void;
  expandRuns(values: number, lengths: number, count: number, to: number): void;
  clearAt(gaps: number, count: number, to: number): void;
  flagAt(gaps: number, count: number, to: number): void;
  joinDecimals(highs: number, lows: number, count: number, factor: number, to: number): void;
  joinDoubles(highs: number, lows: number, count: number, to: number): void;
  decompress(from: number, size: number, to: number): void;
  hashStripes(at: number, size: number, state: number): void;
}

declare const WebAssembly: unknown;
const INITIAL_WORKSPACE_BYTES = 16 << 20;
/** A workspace that has grown beyond this is replaced before the next chunk. */
const MAX_RETAINED_WORKSPACE_BYTES = 128 << 20;
/** The kernels may touch this many bytes after an array. */
const OVERRUN_PADDING_BYTES = 256;

const [PRIME_1, PRIME_2, PRIME_3, PRIME_4, PRIME_5] = [0x9e3779b1, 0x85ebca77, 0xc2b2ae3d, 0x27d4eb2f, 0x165667b1];
const CHECKSUM_STRIPE_BYTES = 16;

const instantiate = wasmWorkspaceFactory<WasmDecodeKernels>(KERNEL_BYTES);
let workspace: WasmWorkspace<WasmDecodeKernels> | undefined;

/** The memory is replaced instead of grown, because a detached buffer slows down all typed arrays of the thread. */
function newWorkspace(size: number): WasmWorkspace<WasmDecodeKernels> {
  if (new Uint8Array(Uint16Array.of(1).buffer)[0] !== 1 || typeof WebAssembly === 'undefined') {
    throw new ExpectedError('columnar replicas need WebAssembly on a little-endian processor');
  }
  return instantiate(size);
}

function rotateLeft(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}

export class ChunkReader {
  readonly #length: number;
  #workspace: WasmWorkspace<WasmDecodeKernels>;
  /** The next word of the chunk, which starts at address 0. */
  #nextWordIndex = 0;
  #nextFreeAddress = 0;

  /** The caller fills `input` with the chunk, whose length must be a multiple of 4. */
  constructor(length: number) {
    if (workspace === undefined || workspace.bytes.length > MAX_RETAINED_WORKSPACE_BYTES)
      workspace = newWorkspace(INITIAL_WORKSPACE_BYTES);
    this.#workspace = workspace;
    this.#length = length;
    this.allocate(length);
  }

  static of(chunk: Uint8Array): ChunkReader {
    const reader = new ChunkReader(chunk.length);
    reader.input.set(chunk);
    return reader;
  }

  get input(): Uint8Array {
    return this.bytesAt(0, this.#length);
  }

  /** Like the views that this class returns, it is valid only until the next `allocate`. */
  get kernels(): WasmDecodeKernels {
    return this.#workspace.kernels;
  }

  /** Returns the chunk's XXH32 with seed 0. Node's CRC-32 would take longer than decoding. */
  checksum(): number {
    const length = this.#length;
    const striped = length - (length % CHECKSUM_STRIPE_BYTES);
    let hash = PRIME_5;
    if (striped > 0) {
      const state = this.allocate(CHECKSUM_STRIPE_BYTES);
      const sums = this.integersAt(state, 4);
      sums.set([PRIME_1 + PRIME_2, PRIME_2, 0, -PRIME_1]);
      this.kernels.hashStripes(0, striped, state);
      hash = rotateLeft(sums[0]!, 1) + rotateLeft(sums[1]!, 7) + rotateLeft(sums[2]!, 12) + rotateLeft(sums[3]!, 18);
    }
    hash += length;
    for (const word of this.integersAt(striped, (length - striped) / 4)) {
      hash = Math.imul(rotateLeft(hash + Math.imul(word, PRIME_3), 17), PRIME_4);
    }
    hash = Math.imul(hash ^ (hash >>> 15), PRIME_2);
    hash = Math.imul(hash ^ (hash >>> 13), PRIME_3);
    return hash ^ (hash >>> 16);
  }

  next(): number {
    return this.#workspace.words[this.#nextWordIndex++]!;
  }

  /** Skips words of the chunk, and returns their address. */
  take(words: number): number {
    this.#nextWordIndex += words;
    return 4 * (this.#nextWordIndex - words);
  }

  /** Returns the address of memory that is not cleared. */
  allocate(size: number): number {
    const address = this.#nextFreeAddress;
    this.#nextFreeAddress += Math.ceil(size / CHECKSUM_STRIPE_BYTES) * CHECKSUM_STRIPE_BYTES + OVERRUN_PADDING_BYTES;
    if (this.#nextFreeAddress > this.#workspace.bytes.length) {
      workspace = newWorkspace(this.#nextFreeAddress + INITIAL_WORKSPACE_BYTES);
      workspace.bytes.set(this.bytesAt(0, address));
      this.#workspace = workspace;
    }
    return address;
  }

  /** Frees the memory at `address`, and all that was allocated after it. */
  release(address: number): void {
    this.#nextFreeAddress = address;
  }

  bytesAt(address: number, length: number): Uint8Array {
    return this.#workspace.bytes.subarray(address, address + length);
  }

  integersAt(address: number, length: number): Int32Array {
    return this.#workspace.words.subarray(address / 4, address / 4 + length);
  }

  /** Copies bytes out of the workspace. */
  copyOf(address: number, length: number): ArrayBufferLike {
    const copy = Buffer.allocUnsafeSlow(length);
    copy.set(this.bytesAt(address, length));
    return copy.buffer;
  }
}

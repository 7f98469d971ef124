/** A WebAssembly module with a scratch memory. It is compiled on first use, so it adds nothing to the start time. */

import { sqlErrors } from '../errors/sql-errors.ts';

declare const WebAssembly: {
  readonly Memory: new (size: { initial: number }) => { readonly buffer: ArrayBuffer };
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: unknown };
};

const WASM_PAGE_BYTES = 65_536;

export interface WasmWorkspace<Kernels> {
  readonly kernels: Kernels;
  readonly bytes: Uint8Array;
  readonly floats: Float32Array;
  readonly words: Int32Array;
}

/**
 * Returns a function that provides a workspace of at least the given size. Its contents are valid until the next call.
 * A memory that is too small is replaced instead of grown, because a detached buffer slows down all typed arrays.
 */
export function lazyWasmWorkspace<Kernels>(base64: string): (bytes: number) => WasmWorkspace<Kernels> {
  let compiled: object | undefined;
  let workspace: WasmWorkspace<Kernels> | undefined;
  return (bytes) => {
    if (workspace !== undefined && workspace.bytes.length >= bytes) return workspace;
    if (typeof WebAssembly === 'undefined') throw sqlErrors.notSupportedYet('vector distances without WebAssembly');
    compiled ??= new WebAssembly.Module(Buffer.from(base64, 'base64'));
    const memory = new WebAssembly.Memory({ initial: Math.ceil((2 * bytes) / WASM_PAGE_BYTES) });
    const kernels = new WebAssembly.Instance(compiled, { workspace: { memory } }).exports as Kernels;
    const { buffer } = memory;
    workspace = {
      kernels,
      bytes: new Uint8Array(buffer),
      floats: new Float32Array(buffer),
      words: new Int32Array(buffer),
    };
    return workspace;
  };
}

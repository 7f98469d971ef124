/** A WebAssembly module with a scratch memory. It is compiled on first use, so it adds nothing to the start time. */

import { reportIfBug } from '../../base/index.ts';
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

/** The magic number and the version, which make a module without contents. */
const EMPTY_MODULE = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);
let canCompile: boolean | undefined;

/** Returns false if the runtime lacks WebAssembly, or if a page's Content Security Policy forbids it. */
export function hasWebAssembly(): boolean {
  try {
    canCompile ??= typeof WebAssembly !== 'undefined' && Boolean(new WebAssembly.Module(EMPTY_MODULE));
  } catch (error) {
    reportIfBug(error);
    canCompile = false;
  }
  return canCompile;
}

/**
 * Returns a function that provides a workspace of at least the given size. Its contents are valid until the next call.
 * A memory that is too small is replaced instead of grown, because a detached buffer slows down all typed arrays.
 */
export function lazyWasmWorkspace<Kernels>(base64: string): (bytes: number) => WasmWorkspace<Kernels> {
  const newWorkspace = wasmWorkspaceFactory<Kernels>(base64);
  let workspace: WasmWorkspace<Kernels> | undefined;
  return (bytes) => {
    if (workspace !== undefined && workspace.bytes.length >= bytes) return workspace;
    if (!hasWebAssembly()) throw sqlErrors.notSupportedYet('vector indexes without WebAssembly');
    workspace = newWorkspace(2 * bytes);
    return workspace;
  };
}

/** Returns a function that instantiates the module with a new memory of at least the given size. */
export function wasmWorkspaceFactory<Kernels>(base64: string): (bytes: number) => WasmWorkspace<Kernels> {
  let compiled: object | undefined;
  return (bytes) => {
    compiled ??= new WebAssembly.Module(Buffer.from(base64, 'base64'));
    const memory = new WebAssembly.Memory({ initial: Math.ceil(bytes / WASM_PAGE_BYTES) });
    const kernels = new WebAssembly.Instance(compiled, { workspace: { memory } }).exports as Kernels;
    const { buffer } = memory;
    return { kernels, bytes: new Uint8Array(buffer), floats: new Float32Array(buffer), words: new Int32Array(buffer) };
  };
}

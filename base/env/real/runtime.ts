/** The JavaScript runtime of this process. The browser build replaces this module with `../browser/runtime.ts`. */

export type Runtime = 'node' | 'bun' | 'deno' | 'browser';

export const runtime: Runtime = 'bun' in process.versions ? 'bun' : 'deno' in process.versions ? 'deno' : 'node';

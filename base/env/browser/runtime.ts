/** Replaces `../real/runtime.ts`. The value is a constant, so that the bundler removes the code for other runtimes. */

import type { Runtime } from '../real/runtime.ts';

export const runtime: Runtime = 'browser';

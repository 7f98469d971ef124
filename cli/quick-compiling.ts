/**
 * V8 compiles on one thread, a function in up to 50 ms. That suits short statements, which come again and again; but the first
 * long statement of its kind would be over before its loops have their turn. So while one runs, code is made quickly.
 */

import type { Env } from '../base/index.ts';

export interface Compiler {
  setQuickCompiling(isQuick: boolean): void;
}

/** At least, behind the last slice of a long statement: its commit follows. */
const QUICK_MS = 300;

/** For `Host.noteLongStatement`. */
export function compilingQuickly({ timers }: Pick<Env, 'timers'>, compiler: Compiler): () => void {
  let isQuick = false;
  let isWanted = false;
  const look = (): void => {
    if (isWanted !== isQuick) compiler.setQuickCompiling(isWanted);
    isQuick = isWanted;
    isWanted = false;
    if (isQuick) timers.after(QUICK_MS, look);
  };
  return () => {
    isWanted = true;
    if (!isQuick) look();
  };
}

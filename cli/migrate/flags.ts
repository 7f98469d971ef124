/** The flags of `shoal migrate`. */

import type { LoginFlags } from '../shell/login-flags.ts';

export const MAX_THREADS = 32;

/** The login flags are those of the target. */
export interface MigrateFlags extends LoginFlags {
  readonly sourcePasswordFile?: string;
  readonly databases?: readonly string[];
  readonly exclude?: readonly string[];
  readonly accounts: boolean;
  readonly threads: number;
  readonly check?: boolean;
  readonly resync?: boolean;
  readonly cutover?: boolean;
  readonly allowSourceWrites?: boolean;
  readonly abandon?: boolean;
}

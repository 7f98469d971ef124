/** What the caller gives to a migration. This file loads no code, so that declaring the command's flags costs nothing. */

import type { Connection as Driver } from 'mysql2/promise';
import type { Env } from '../base/index.ts';

export const MAX_THREADS = 32;

/** The address of a server, an account, and the TLS options of the mysql client. */
export interface Login {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password?: string;
  readonly sslMode?: 'DISABLED' | 'PREFERRED' | 'REQUIRED' | 'VERIFY_CA' | 'VERIFY_IDENTITY';
  readonly sslCa?: string;
  readonly sslCert?: string;
  readonly sslKey?: string;
}

export interface SourceUrl {
  readonly login: Login;
  /** The database in the URL's path, if any. */
  readonly database: string | undefined;
}

/** The login flags are those of the target. */
export interface MigrateFlags extends Login {
  readonly databases?: readonly string[];
  readonly exclude?: readonly string[];
  readonly accounts: boolean;
  readonly threads: number;
  readonly check?: boolean;
  readonly resync?: boolean;
  readonly cutover?: boolean;
  readonly allowSourceWrites?: boolean;
  readonly compareAll?: boolean;
  readonly abandon?: boolean;
}

export interface Progress {
  line(text: string): void;
  /** A repeated step repeats its warnings. */
  warn(text: string): void;
  /** Shows `status` periodically while `work` runs. */
  during<Result>(status: () => string, work: () => Promise<Result>): Promise<Result>;
}

export interface MigrationHost {
  readonly env: Pick<Env, 'clock' | 'timers'>;
  readonly progress: Progress;
  /** Opens a connection that takes statements as binary strings, and returns rows as arrays. */
  connect(login: Login): Promise<Driver>;
  /** Adds the source's password, which the recorded state of a migration does not contain. */
  withPassword(source: Login): Login;
}

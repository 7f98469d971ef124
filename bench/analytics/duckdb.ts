/**
 * DuckDB inside this process, as the peer of the analytical benchmarks. It is not a regular dependency, because it is
 * larger than all the others together. The first use installs it into the download cache of the ecosystem tests.
 */

import { existsSync, mkdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { folders } from '../../test/ecosystem/clients/folders.ts';
import { capture } from '../oltp/sysbench.ts';

/** An extension loads only into the version of DuckDB that it was built for. */
const VERSION = '1.5.5';
const PACKAGE = '@duckdb/node-api';
const PACKAGE_VERSION = `${VERSION}-r.5`;
const FOLDER = join(folders.cache, `duckdb-${VERSION}`);

interface DuckConnection {
  runAndReadAll(sql: string): Promise<{ getRows(): unknown[][] }>;
  closeSync(): void;
}

interface DuckInstance {
  connect(): Promise<DuckConnection>;
  closeSync(): void;
}

interface DuckModule {
  readonly DuckDBInstance: { create(path: string, options: Record<string, string>): Promise<DuckInstance> };
}

export class DuckDb {
  readonly #instance: DuckInstance;
  readonly #connection: DuckConnection;

  private constructor(instance: DuckInstance, connection: DuckConnection) {
    this.#instance = instance;
    this.#connection = connection;
  }

  /** Opens a database file, or `:memory:`. DuckDB sorts NULL and divides by 0 as MySQL does, and downloads nothing. */
  static async open(path: string, threads: number): Promise<DuckDb> {
    if (!existsSync(join(FOLDER, 'node_modules', PACKAGE))) {
      mkdirSync(FOLDER, { recursive: true });
      const quiet = ['--silent', '--no-audit', '--no-fund', '--ignore-scripts'];
      await capture('npm', ['install', ...quiet, '--prefix', FOLDER, `${PACKAGE}@${PACKAGE_VERSION}`]);
    }
    const { DuckDBInstance } = createRequire(join(FOLDER, 'package.json'))(PACKAGE) as DuckModule;
    const instance = await DuckDBInstance.create(path, {
      threads: String(threads),
      autoinstall_known_extensions: 'false',
      ieee_floating_point_ops: 'false',
      default_null_order: 'nulls_first_on_asc_last_on_desc',
    });
    return new DuckDb(instance, await instance.connect());
  }

  /** Loads one of DuckDB's own extensions, from its Python package. DuckDB verifies the extension's signature. */
  async loadExtension(name: string): Promise<void> {
    const folder = join(FOLDER, name);
    const file = join(folder, `duckdb_extension_${name}`, 'extensions', `v${VERSION}`, `${name}.duckdb_extension`);
    if (!existsSync(file)) {
      const options = ['--quiet', '--disable-pip-version-check', '--no-deps', '--only-binary', ':all:'];
      await capture('pip', ['install', ...options, '--target', folder, `duckdb-extension-${name}==${VERSION}`]);
    }
    await this.query(`LOAD '${file}'`);
  }

  async query(sql: string): Promise<unknown[][]> {
    return (await this.#connection.runAndReadAll(sql)).getRows();
  }

  close(): void {
    this.#connection.closeSync();
    this.#instance.closeSync();
  }
}

/** What the steps of a migration share: the connections to both servers, the state and the output. */

import { Connection } from './connection.ts';
import { ERRNO, ignoreErrnos, MigrationError } from './errors.ts';
import { type Login, MAX_THREADS, type MigrationHost } from './options.ts';
import { type MigrationState, saveState } from './state.ts';

const LOCK = 'shoal_migrate';
/** The time that the target gets to notice that an earlier command was killed. */
const LOCK_WAIT_SECONDS = 15;
const WORKER_LOCK_TIMEOUT_SECONDS = 3600;
/** The time that a read of the source waits for DDL on its table. */
const SOURCE_LOCK_TIMEOUT_SECONDS = 60;

/**
 * The copy is not written to the target's binlog. Like a loaded dump, it is represented there by `gtid_purged`, so the
 * source does not receive it again when it follows the target.
 */
const TARGET_SETTINGS = `sql_log_bin = 0, foreign_key_checks = 0, sql_require_primary_key = 0, sql_safe_updates = 0,
  sql_generate_invisible_primary_key = 0, max_execution_time = 0, print_identified_with_as_hex = ON`;
/** Each of these exists only in some versions of MySQL or MariaDB. */
const SOURCE_SETTINGS = [
  'max_execution_time = 0',
  'max_statement_time = 0',
  'print_identified_with_as_hex = ON',
  // The binlog has a generated invisible primary key even if the source hides it.
  'show_gipk_in_create_table_and_information_schema = ON',
];

/** Opens and tracks connections, so that all of them are closed when the command ends. */
export class MigrationConnections {
  readonly #host: MigrationHost;
  readonly #target: Login;
  readonly #openConnections = new Set<Connection>();
  #hasEnded = false;

  constructor(host: MigrationHost, target: Login) {
    this.#host = host;
    this.#target = target;
  }

  async openSource(login: Login): Promise<Connection> {
    const connection = this.#track(await Connection.open(this.#host, 'source', login));
    await connection.run(`SET lock_wait_timeout = ${SOURCE_LOCK_TIMEOUT_SECONDS}`);
    for (const setting of SOURCE_SETTINGS) await ignoreErrnos(connection.run(`SET ${setting}`), ERRNO.unknownVariable);
    return connection;
  }

  /** Opens the main connection, which keeps other `shoal migrate` commands away from the target. */
  async openTarget(): Promise<Connection> {
    const connection = await this.#connectTarget();
    const address = `${this.#target.host}:${this.#target.port}`;
    if (!(await connection.isShoal()))
      throw new MigrationError(`the target ${address} is not a Shoal server; check --host and --port`);
    if ((await connection.variables('binlog_replica_selections'))['binlog_replica_selections'] === undefined) {
      throw new MigrationError(`the target ${address} is older than this command; upgrade it, or use its own command`);
    }
    await connection.run(`SET ${TARGET_SETTINGS}`);
    if (!(await this.#lock(connection, LOCK, LOCK_WAIT_SECONDS))) {
      throw new MigrationError(`another shoal migrate is working on ${address}; wait for it or stop it`);
    }
    return connection;
  }

  /** Waits for the statements that a killed command left running, which could otherwise commit rows later. */
  async waitForEarlierWorkers(target: Connection): Promise<void> {
    for (let worker = 0; worker < MAX_THREADS; worker++) {
      if (!(await this.#lock(target, `${LOCK}_${worker}`, WORKER_LOCK_TIMEOUT_SECONDS))) {
        throw new MigrationError('the target still runs a statement of an earlier shoal migrate; see SHOW PROCESSLIST');
      }
      await target.run(`DO RELEASE_LOCK('${LOCK}_${worker}')`);
    }
  }

  /** Opens a connection that writes rows. */
  async openWriter(worker: number): Promise<Connection> {
    const connection = await this.openReader();
    await connection.run('SET shoal_copied_rows = ON');
    // A DELETE that scans a table must not lock all of its rows.
    await connection.run('SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED');
    if (await this.#lock(connection, `${LOCK}_${worker}`, WORKER_LOCK_TIMEOUT_SECONDS)) return connection;
    throw new MigrationError('the target still runs an earlier statement of the copy; see SHOW PROCESSLIST');
  }

  async openReader(): Promise<Connection> {
    const connection = await this.#connectTarget();
    await connection.run(`SET ${TARGET_SETTINGS}`);
    return connection;
  }

  async #connectTarget(): Promise<Connection> {
    return this.#track(await Connection.open(this.#host, 'target', this.#target));
  }

  #track(connection: Connection): Connection {
    if (this.#hasEnded) connection.close();
    else this.#openConnections.add(connection);
    return connection;
  }

  async #lock(target: Connection, name: string, seconds: number): Promise<boolean> {
    return (await target.value(`SELECT GET_LOCK('${name}', ${seconds})`)) === '1';
  }

  close(connections: Iterable<Connection>): void {
    for (const connection of [...connections]) {
      if (this.#openConnections.delete(connection)) connection.close();
    }
  }

  /** Closes all connections, including those that are still being opened. */
  end(): void {
    this.#hasEnded = true;
    this.close(this.#openConnections);
  }
}

export interface Migration extends Pick<MigrationHost, 'env' | 'progress'> {
  readonly servers: MigrationConnections;
  readonly sourceLogin: Login;
  /** The main connections. */
  readonly source: Connection;
  readonly target: Connection;
  /** The kind of the source. */
  readonly isMariaDb: boolean;
  readonly isShoal: boolean;
  readonly threads: number;
  state: MigrationState;
}

export async function updateState(migration: Migration, change: Partial<MigrationState>): Promise<void> {
  migration.state = { ...migration.state, ...change };
  await saveState(migration.target, migration.state);
}

/** Prepares and runs a statement that the source has logged as text, such as DDL or an account change. */

import { sqlErrors } from '../../../engine/index.ts';
import { parse, type Statement } from '../../../parser/index.ts';
import { startsTransaction, withoutStartTransaction } from '../../commands/create-in-transaction.ts';
import { statementTextLogger } from '../../commands/logged-statements.ts';
import { resultOf } from '../../dispatch/internal-session.ts';
import type { ReplicationFilter } from '../../replication/channels/replication-filter.ts';
import { CapturingWriter } from '../../session/capture.ts';
import { textOptions, toUtf8 } from '../../session/client-text.ts';
import type { ReplicatedStep } from '../../statement/replica-progress.ts';
import type { SourceStatement } from '../../statement/source-stream.ts';
import { traitsOf } from '../../statement/traits.ts';
import type { ApplierSession } from './applier-session.ts';

const SAVEPOINT = /^(SAVEPOINT|ROLLBACK TO|RELEASE SAVEPOINT) /i;

export function isSavepoint({ text }: SourceStatement): boolean {
  return SAVEPOINT.test(text.toString('latin1', 0, 32));
}

export class ReplicatedStatement {
  readonly #applier: ApplierSession;
  /** In the source session's character set. */
  readonly #text: Buffer;
  readonly #statement: Statement;

  private constructor(applier: ApplierSession, text: Buffer, statement: Statement) {
    this.#applier = applier;
    this.#text = text;
    this.#statement = statement;
  }

  /**
   * Gives the session the statement's settings and database, and parses it. Returns undefined if it is filtered out.
   * Throws for a statement that row-based logging does not produce.
   */
  static async prepare(
    applier: ApplierSession,
    source: SourceStatement,
    filter: ReplicationFilter,
  ): Promise<ReplicatedStatement | undefined> {
    const { session, client } = applier;
    const database = source.usesDatabase ? filter.rewrite(source.database) : source.database;
    if (!filter.admitsDatabase(database)) return undefined;
    const settings = Object.entries(source.settings).map(([name, value]) => `@@session.${name} = ${value}`);
    await resultOf(client, `SET ${settings.join(', ')}`);
    const { state, planner, plans } = session;
    state.useDatabase(source.usesDatabase && planner.hasDatabase(database) ? database : null);
    const text =
      state.charsets.client === undefined ? source.text : toUtf8(source.text, state.charsets.client, state.sqlMode);
    const statement = parse(text, textOptions(plans.parsing));
    if (!filter.admitsStatement(statement, database)) return undefined;
    // Temporary tables are not replicated in row format, but their removal may be logged.
    if (statement.kind === 'comment' || (statement.kind === 'drop-table' && statement.temporary)) return undefined;
    if (isFilteredProgram(applier, statement, database, filter)) return undefined;
    const { logged } = traitsOf(statement);
    // MySQL also logs statements such as FLUSH ERROR LOGS, which concern its own files.
    if (statement.kind === 'flush' && logged === 'never') return undefined;
    const what = `a statement of the kind ${statement.kind.toUpperCase()}`;
    const selects = statement.kind === 'query' || (statement.kind === 'create-table' && statement.as !== undefined);
    if (logged === 'rows' || selects) throw sqlErrors.sourceLogsStatements(what);
    if (logged === 'never') throw sqlErrors.unsupportedSourceEvent(what);
    return new ReplicatedStatement(applier, source.text, statement);
  }

  /** Runs the statement. The transaction in which it takes effect also commits `step`. */
  async run(step: ReplicatedStep, gtid: string | undefined): Promise<void> {
    const { session } = this.#applier;
    const isLoggedLater = startsTransaction(this.#statement);
    const text = isLoggedLater
      ? Buffer.from(withoutStartTransaction(this.#text.toString('latin1')), 'latin1')
      : this.#text;
    this.#set({ gtid_next: gtid ?? 'AUTOMATIC', sql_log_bin: Number(!isLoggedLater) });
    session.replicatedStep = step;
    try {
      await this.#applier.client.query(text, new CapturingWriter());
    } finally {
      session.replicatedStep = undefined;
      this.#set({ gtid_next: 'AUTOMATIC', sql_log_bin: 1 });
    }
  }

  /** Begins the transaction with the rows of CREATE TABLE … SELECT, in which the binlog has the CREATE TABLE too. */
  async beginRows(): Promise<void> {
    this.#set({ foreign_key_checks: 1 });
    const transaction = await this.#applier.begin();
    if (!startsTransaction(this.#statement)) return;
    await statementTextLogger(this.#applier.session, this.#text.toString(), { opensTransaction: true })?.(transaction);
  }

  #set(values: Readonly<Record<string, string | number>>): void {
    const { state } = this.#applier.session;
    for (const [name, value] of Object.entries(values)) state.variables.setByName(name, value);
    state.refresh();
  }
}

/** The table rules do not name routines and events, so these are left out if the rules have left out their database. */
function isFilteredProgram(
  { session }: ApplierSession,
  statement: Statement,
  current: string,
  filter: ReplicationFilter,
): boolean {
  if (statement.kind !== 'create-program' && statement.kind !== 'alter-program' && statement.kind !== 'drop-program')
    return false;
  const database = statement.name.schema?.name ?? current;
  if (!session.planner.hasDatabase(database)) return filter.excludesDatabase(database);
  // As in MySQL, dropping the trigger of a table that is filtered out does nothing.
  const isMissing =
    statement.type === 'trigger' &&
    session.planner.schema().program('trigger', database, statement.name.name.name) === undefined;
  return statement.kind === 'drop-program' && isMissing && filter.hasTableRules;
}

/** Prepares and runs a statement that the source has logged as text, such as DDL or an account change. */

import { isAscii } from 'node:buffer';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import { startsTransaction, withoutStartTransaction } from '../../session/commands/create-in-transaction.ts';
import { statementTextLogger } from '../../session/commands/logged-statements.ts';
import { resultOf } from '../../session/dispatch/internal-session.ts';
import { CapturingWriter } from '../../session/state/capture.ts';
import { toUtf8 } from '../../session/state/client-text.ts';
import type { ReplicatedStep } from '../../statement/replica-progress.ts';
import type { SourceDefaults, SourceStatement } from '../../statement/source-stream.ts';
import { traitsOf } from '../../statement/traits.ts';
import type { ApplierFilter, StatementToApply } from './applier-filter.ts';
import type { ApplierSession } from './applier-session.ts';
import { withAccountChange } from './grant-account-clauses.ts';
import { withEscapedDatabase } from './literal-grants.ts';
import { type DialectRewriteContext, translateSourceStatement } from './source-dialect.ts';

const SAVEPOINT = /^(SAVEPOINT|ROLLBACK TO|RELEASE SAVEPOINT) /i;

export function isSavepoint({ text }: SourceStatement): boolean {
  return SAVEPOINT.test(text.toString('latin1', 0, 32));
}

interface PreparedSourceStatement {
  readonly source: SourceStatement;
  /** The source's text in UTF-8. */
  readonly original: Buffer;
  readonly selected: readonly StatementToApply[];
  readonly database: string;
  /** The text of a CREATE TABLE … START TRANSACTION, which is logged together with its rows. */
  readonly loggedLater: string | undefined;
}

export class ReplicatedStatement {
  readonly #applier: ApplierSession;
  readonly #prepared: PreparedSourceStatement;

  private constructor(applier: ApplierSession, prepared: PreparedSourceStatement) {
    this.#applier = applier;
    this.#prepared = prepared;
  }

  /**
   * Gives the session the statement's settings, and parses it. Returns undefined if it is filtered out.
   * Throws for a statement that row-based logging does not produce.
   */
  static async prepare(
    applier: ApplierSession,
    source: SourceStatement,
    {
      filter,
      hasLiteralGrants,
      ...dialect
    }: SourceDefaults & Pick<DialectRewriteContext, 'warn'> & { readonly filter: ApplierFilter },
  ): Promise<ReplicatedStatement | undefined> {
    const { session, client } = applier;
    const database = source.usesDatabase ? filter.rewriteDatabase(source.database) : source.database;
    if (!filter.admitsDatabase(database)) return undefined;
    const settings = Object.entries(source.settings).map(([name, value]) => `@@session.${name} = ${value}`);
    await resultOf(client, `SET ${settings.join(', ')}`);
    const { state, planner, plans } = session;
    const original =
      state.charsets.client === undefined ? source.text : toUtf8(source.text, state.charsets.client, state.sqlMode);
    const schema = planner.schema();
    const translated = translateSourceStatement(original, {
      ...dialect,
      source,
      database,
      schema,
      parsing: plans.parseOptions,
    });
    const own = translated.at(-1);
    if (own === undefined) return undefined;
    const { statement } = own;
    const { accounts } = client.session.server;
    const escapes =
      hasLiteralGrants === true &&
      !accounts.hasLiteralDatabaseGrants &&
      (statement.kind === 'grant' || statement.kind === 'revoke');
    const selected = translated
      .flatMap((each) => filter.statementsToApply(each, schema, { invoker: source.invoker, sqlMode: state.sqlMode }))
      .map((each) =>
        escapes
          ? { ...each, text: withEscapedDatabase(each.text, { database, sqlMode: state.sqlMode, accounts }) }
          : each,
      )
      .flatMap((each) => (statement.kind === 'grant' ? withAccountChange(each, plans.parseOptions) : each));
    if (selected.length === 0) return undefined;
    // Temporary tables are not replicated in row format, but their removal may be logged.
    if (statement.kind === 'comment' || (statement.kind === 'drop-table' && statement.temporary)) return undefined;
    const { logged } = traitsOf(statement);
    // MySQL also logs statements such as FLUSH ERROR LOGS, which concern its own files.
    if (statement.kind === 'flush' && logged === 'never') return undefined;
    const what = `a statement of the kind ${statement.kind.toUpperCase()}`;
    const selects = statement.kind === 'query' || (statement.kind === 'create-table' && statement.as !== undefined);
    if (logged === 'rows' || selects) throw sqlErrors.sourceLogsStatements(what);
    if (logged === 'never') throw sqlErrors.unsupportedSourceEvent(what);
    const loggedLater = startsTransaction(statement) ? own.text.toString() : undefined;
    // An ALTER DATABASE without a name is logged with its subject, which it then needs as the default database.
    const usesDatabase = source.usesDatabase || (statement.kind === 'alter-database' && statement.name === undefined);
    return new ReplicatedStatement(applier, {
      source: { ...source, usesDatabase },
      original,
      selected,
      database,
      loggedLater,
    });
  }

  /** Runs the statement. The transaction in which it takes effect also commits `step`. */
  async run(step: ReplicatedStep, gtid: string | undefined): Promise<void> {
    const { session } = this.#applier;
    const { source, selected, loggedLater } = this.#prepared;
    // MariaDB's CREATE OR REPLACE, which becomes a DROP and a CREATE, keeps the grants on a routine.
    session.keepsRoutineGrants = source.server.product === 'mariadb';
    try {
      for (const statement of selected.slice(0, -1)) await this.#execute(statement);
    } finally {
      session.keepsRoutineGrants = false;
    }
    this.#setSessionVariables({ gtid_next: gtid ?? 'AUTOMATIC', sql_log_bin: Number(loggedLater === undefined) });
    session.replicatedStep = step;
    try {
      await this.#execute(selected.at(-1) as StatementToApply);
    } finally {
      session.replicatedStep = undefined;
      this.#setSessionVariables({ gtid_next: 'AUTOMATIC', sql_log_bin: 1 });
    }
  }

  async #execute({ text, mayFail }: StatementToApply): Promise<void> {
    const { client, session } = this.#applier;
    const { state, planner } = session;
    const { source, original, database, loggedLater } = this.#prepared;
    state.useDatabase(source.usesDatabase && planner.hasDatabase(database) ? database : null);
    // Stored programs and views remember the client's character set, so it is changed only if the text requires that.
    const charset = String(state.variables.getByName('character_set_client'));
    const needsUtf8 = text !== original && state.charsets.client !== undefined && !isAscii(text);
    const sent = text === original ? source.text : text;
    const plain =
      loggedLater === undefined ? sent : Buffer.from(withoutStartTransaction(sent.toString('latin1')), 'latin1');
    if (needsUtf8) this.#setSessionVariables({ character_set_client: 'utf8mb4' });
    try {
      await client.query(plain, new CapturingWriter());
    } catch (error) {
      if (mayFail !== true || !(error instanceof SqlError)) throw error;
    } finally {
      if (needsUtf8) this.#setSessionVariables({ character_set_client: charset });
    }
  }

  /** Begins the transaction with the rows of CREATE TABLE … SELECT, in which the binlog has the CREATE TABLE too. */
  async beginRows(): Promise<void> {
    this.#setSessionVariables({ foreign_key_checks: 1 });
    const transaction = await this.#applier.begin();
    const { loggedLater } = this.#prepared;
    if (loggedLater === undefined) return;
    await statementTextLogger(this.#applier.session, loggedLater, { opensTransaction: true })?.(transaction);
  }

  #setSessionVariables(values: Readonly<Record<string, string | number>>): void {
    const { state } = this.#applier.session;
    for (const [name, value] of Object.entries(values)) state.variables.setByName(name, value);
    state.refresh();
  }
}

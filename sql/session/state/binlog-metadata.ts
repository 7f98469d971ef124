/**
 * Collects the metadata that a session attaches to its changes for the binlog: the settings that affect events, and the
 * statement's text.
 */

import { findCharset, findCollation, valueFormatterOf } from '../../../engine/index.ts';
import {
  type Expression,
  nodesOfKind,
  type ParameterMarker,
  quoteLoggedString,
  type Statement,
} from '../../../parser/index.ts';
import type { BoundParameter } from '../../protocol/mysql/session-port.ts';
import {
  CLIENT_COLLATION,
  type SessionSettings,
  type SettingsInterner,
} from '../../schema/catalog/interned-settings.ts';
import type { ChangeMetadata, LoggedSession, SessionMetadata } from '../../statement/binlog-metadata.ts';
import type { SessionVariables } from '../variables/variable-store.ts';

/** The session variables that the binlog records with each transaction, and their defaults. */
const SESSION_VARIABLES: Readonly<Record<string, string | number>> = {
  sql_mode:
    'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION',
  character_set_client: 'utf8mb4',
  collation_connection: 'utf8mb4_0900_ai_ci',
  collation_server: 'utf8mb4_0900_ai_ci',
  default_collation_for_utf8mb4: 'utf8mb4_0900_ai_ci',
  sql_auto_is_null: 0,
  auto_increment_increment: 1,
  auto_increment_offset: 1,
  lc_time_names: 'en_US',
};
const UNLOGGED_CHANGE_METADATA: ChangeMetadata = { transaction: { kind: 'transaction', isHidden: true } };

/** A snapshot of the session's logged settings. It is replaced when a variable changes. */
class SessionSettingsSnapshot implements LoggedSession {
  readonly #settingsInterner: SettingsInterner;
  readonly #settings: SessionSettings;
  readonly #timeZone: string;
  #metadata: SessionMetadata | undefined;
  #metadataWithZone: SessionMetadata | undefined;

  constructor(variables: SessionVariables, kinds: SettingsInterner, clientCollation: string | undefined) {
    this.#settingsInterner = kinds;
    const names = Object.keys(SESSION_VARIABLES).filter(
      (name) => variables.getByName(name) !== SESSION_VARIABLES[name],
    );
    this.#settings = {
      ...Object.fromEntries(names.map((name) => [name, variables.getByName(name) as string | number])),
      ...clientCollationSetting(variables, clientCollation),
    };
    this.#timeZone = String(variables.getByName('time_zone'));
  }

  sessionMetadata(usesTimeZone: boolean): SessionMetadata | undefined {
    if (usesTimeZone) {
      this.#metadataWithZone ??= this.#settingsInterner.intern({ ...this.#settings, time_zone: this.#timeZone });
      return this.#metadataWithZone;
    }
    if (Object.keys(this.#settings).length > 0) this.#metadata ??= this.#settingsInterner.intern(this.#settings);
    return this.#metadata;
  }
}

/** Returns the client's collation as a setting, if it cannot be derived from the connection's. */
function clientCollationSetting(variables: SessionVariables, named: string | undefined): SessionSettings {
  const charset = String(variables.getByName('character_set_client'));
  const usual = findCharset(charset)?.defaultCollation;
  const ofCharset = (name: string): string | undefined => (findCollation(name)?.charset === charset ? name : usual);
  const client = ofCharset(named ?? '');
  const isTold = client === undefined || client === ofCharset(String(variables.getByName('collation_connection')));
  return isTold ? {} : { [CLIENT_COLLATION]: client };
}

/** Returns undefined if the binlog is disabled. */
export function changeMetadataOf(
  variables: SessionVariables,
  kinds: SettingsInterner | undefined,
  clientCollation: string | undefined,
): ChangeMetadata | undefined {
  if (variables.getByName('log_bin') !== 1) return undefined;
  if (variables.getByName('sql_log_bin') !== 1) return UNLOGGED_CHANGE_METADATA;
  const gtid = String(variables.getByName('gtid_next'));
  const rowImage = String(variables.getByName('binlog_row_image')).toLowerCase();
  const skipsForeignKeys = variables.getByName('foreign_key_checks') === 0;
  const skipsUniqueKeys = variables.getByName('unique_checks') === 0;
  const isOrdinary = rowImage === 'full' && !skipsForeignKeys && !skipsUniqueKeys;
  const session = kinds && new SessionSettingsSnapshot(variables, kinds, clientCollation);
  if (isOrdinary && !gtid.includes(':')) return { session };
  return {
    session,
    transaction: gtid.includes(':') ? { kind: 'transaction', gtid: gtid.toLowerCase() } : undefined,
    statement: isOrdinary
      ? undefined
      : {
          kind: 'statement',
          ...(rowImage === 'full' ? {} : { rowImage: rowImage as 'minimal' | 'noblob' }),
          ...(skipsForeignKeys ? { skipsForeignKeys } : {}),
          ...(skipsUniqueKeys ? { skipsUniqueKeys } : {}),
        },
  };
}

/** Adds the statement's text, for binlog_rows_query_log_events. */
export function withStatementText(notes: ChangeMetadata, text: string): ChangeMetadata {
  return { ...notes, statement: { kind: 'statement', ...notes.statement, text } };
}

/** Returns a statement's text without surrounding whitespace and trailing semicolons, as MySQL records it. */
export function trimmedText(text: Buffer): string {
  return text.toString('utf8').replace(/^\s+|[\s;]+$/g, '');
}

/** The text of a prepared statement with the values that it was executed with. */
export function textWithValues(source: Buffer, statement: Statement, parameters: readonly BoundParameter[]): string {
  const pieces: string[] = [];
  let at = 0;
  for (const marker of placeholdersOf(statement)) {
    const parameter = parameters[marker.index];
    if (parameter === undefined) continue;
    pieces.push(source.toString('utf8', at, marker.start), literalText(parameter));
    at = marker.end;
  }
  return trimmedText(Buffer.from(pieces.join('') + source.toString('utf8', at)));
}

function literalText({ value, type }: BoundParameter): string {
  if (value === null) return 'NULL';
  if (value instanceof Uint8Array) return quoteLoggedString(Buffer.from(value).toString('utf8'));
  const text = valueFormatterOf(type)(value) ?? 'NULL';
  return type.class === 'int' || type.class === 'decimal' || type.class === 'real' ? text : quoteLoggedString(text);
}

/** Returns the placeholders in source order. */
export function placeholdersOf(statement: Statement | Expression): readonly ParameterMarker[] {
  return nodesOfKind(statement, 'parameter').sort((a, b) => a.start - b.start);
}

/** Builds the statement fields of a DDL job record: type, SQL text and session settings. */

import { MICROS_PER_MS } from '../../../base/index.ts';
import type { Datum } from '../../../engine/index.ts';
import { statementSource, withoutVersionedComments } from '../../../parser/index.ts';
import { CLIENT_COLLATION } from '../../schema/catalog/interned-settings.ts';
import { JobRecorder } from '../../schema/catalog/job-recorder.ts';
import type { SchemaChange } from '../../statement/traits.ts';
import type { DdlContext } from './ddl-context.ts';
import { jobTypeOf } from './job-types.ts';

/** The system variables that affect the meaning of DDL. */
const DDL_SYSTEM_VARIABLES = [
  'sql_mode',
  'time_zone',
  'character_set_client',
  'collation_connection',
  'collation_server',
  'default_collation_for_utf8mb4',
  'explicit_defaults_for_timestamp',
  'foreign_key_checks',
  'unique_checks',
  'innodb_ft_enable_stopword',
  'sql_auto_is_null',
  'auto_increment_increment',
  'auto_increment_offset',
  'lc_time_names',
  // These determine whether the statement is logged, and under which GTID.
  'sql_log_bin',
  'gtid_next',
] as const;

/** A pseudo-variable that is set if the statement reads temporary tables. */
export const READS_TEMPORARY_TABLES_FLAG = 'own_tables';

/** Returns the session settings to store in the job record. */
export function ddlSessionSettings(
  variable: (name: string) => Datum,
  database: string | null,
  micros: number,
): Readonly<Record<string, string | number | null>> {
  const settings: Record<string, string | number | null> = { database };
  for (const name of DDL_SYSTEM_VARIABLES) {
    const value = variable(name);
    settings[name] = value === null || typeof value === 'number' ? value : String(value);
  }
  settings['timestamp'] = micros / (MICROS_PER_MS * MICROS_PER_MS);
  return settings;
}

export function jobRecorderOf(
  statement: SchemaChange,
  { source, statement: context }: Pick<DdlContext, 'source' | 'statement'>,
  owner: string,
  usesOwnTables = false,
): JobRecorder {
  const micros = context.evaluation.statementMicros;
  const client = context.changeNotes?.session?.sessionMetadata(false)?.settings[CLIENT_COLLATION];
  const session = {
    ...ddlSessionSettings((name) => context.variable(name).value, context.currentDatabase(), micros),
    ...(client === undefined ? {} : { [CLIENT_COLLATION]: client }),
    ...(usesOwnTables && context.changeNotes?.session !== undefined ? { [READS_TEMPORARY_TABLES_FLAG]: 1 } : {}),
  };
  const createMs = Math.floor(micros / MICROS_PER_MS);
  const { sqlMode } = context.evaluation;
  const written = statementSource(source, statement, sqlMode);
  // The binlog rewrites the header of CREATE VIEW, which would break versioned comments.
  const query = statement.kind === 'create-view' ? withoutVersionedComments(written, sqlMode) : written;
  return new JobRecorder({
    type: jobTypeOf(statement),
    query,
    session,
    createMs,
    owner,
    replicated: context.replicatedStep,
    connectionId: context.evaluation.session.connectionId(),
  });
}

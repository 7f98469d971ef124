/** The public API of the library: `import { Shoal } from 'shoal'`. */
export type { ImportFormat, ImportOptions, ImportProgress, ImportResult } from '../importer/api.ts';
export type {
  Field,
  Listening,
  LiveQuery,
  LiveResult,
  Mysql2Options,
  Parameter,
  Queryable,
  QueryOptions,
  Result,
  ResultSet,
  Session,
  ShoalOptions,
} from './api.ts';
export type { Change, ChangesOptions, ChangeToken, TableChange, TableChangesOptions } from './change-events.ts';
export type { CreateOptions } from './create-options.ts';
export { SqlError, type SqlErrorFields } from './errors.ts';
export type { Fault, FaultOptions, Faults } from './faults.ts';
export { type PreparedOptions, prepared } from './prepared.ts';
export { Shoal } from './shoal.ts';
export { Snapshot } from './snapshot.ts';
export type { Statements } from './statements.ts';

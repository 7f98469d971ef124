/**
 * The `sys` schema, which has views, functions and procedures over performance_schema and information_schema. They are
 * ordinary objects, but built in instead of stored, and parsed on first use.
 */

import type { DatabaseId } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import { virtualDatabaseId } from '../definitions/parse-tables.ts';
import type { RowProviders } from '../virtual-rows.ts';
import { ACCOUNT_VIEWS } from './account-views.ts';
import { INSTRUMENT_VIEWS } from './instrument-views.ts';
import { parseViewLines } from './parse-views.ts';
import { sysRoutines } from './routines.ts';
import { SESSION_VIEWS } from './session-views.ts';
import { STATEMENT_VIEWS } from './statement-views.ts';
import { TABLE_VIEWS } from './table-views.ts';

/** The schema's only table. */
export const SYS_TABLES = `
sys_config
  variable varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  value varchar(128) COLLATE utf8mb4_0900_ai_ci
  set_time timestamp
  set_by varchar(128) COLLATE utf8mb4_0900_ai_ci
`;

/** The options that the sys functions read. */
export const sysRows: RowProviders = {
  *sys_config() {
    yield { variable: 'statement_truncate_len', value: '64' };
  },
};

const VIEWS = [STATEMENT_VIEWS, SESSION_VIEWS, TABLE_VIEWS, ACCOUNT_VIEWS, INSTRUMENT_VIEWS];
/** View ids are below those of temporary tables, which are treated specially. */
const FIRST_VIEW_ID = 2 ** 48 - 1000;

/** The definitions, shared by all servers in a process. */
export class SysDefinitions {
  readonly #databaseId: DatabaseId;
  #views: ReadonlyMap<string, TableInfo> | undefined;
  #programs: ReadonlyMap<string, ProgramInfo> | undefined;

  constructor(schemaNumber: number) {
    this.#databaseId = virtualDatabaseId(schemaNumber);
  }

  get views(): ReadonlyMap<string, TableInfo> {
    if (this.#views === undefined) {
      const views = parseViewLines(VIEWS.map((text) => text.trim()).join('\n\n'), this.#databaseId, FIRST_VIEW_ID);
      this.#views = new Map(views.map((view) => [view.name, view]));
    }
    return this.#views;
  }

  get programs(): ReadonlyMap<string, ProgramInfo> {
    this.#programs ??= sysRoutines(this.#databaseId);
    return this.#programs;
  }
}

/**
 * The applier's filter on a scratch server that has the rows of only some tables.
 *
 * Row events are applied only to those tables. All schema changes are run, because a needed table or view may depend on
 * the definition of another one. A change of an object that is not needed may fail, since a partial backup lacks such
 * objects.
 */

import { quoteQualified } from '../../parser/index.ts';
import { type ApplierFilter, type LoggedStatement, type ObjectName, quoteIdentifier } from '../../sql/index.ts';
import { type NeededTables, type QualifiedName, qualified } from './needed-tables.ts';

/** A statement to run, and the objects that it changes. */
interface StatementWithTargets {
  readonly text: Buffer | string;
  readonly objects: readonly ObjectName[];
}

function nameText({ database, table }: QualifiedName): string {
  return quoteQualified(database, table);
}

/** Returns nothing for a statement that is not a schema change. One that names several tables is divided. */
function schemaChangesOf({ statement, text, database }: LoggedStatement): readonly StatementWithTargets[] {
  const named = (name: Parameters<typeof qualified>[0]): QualifiedName => qualified(name, database);
  switch (statement.kind) {
    case 'create-database':
    case 'alter-database':
    case 'drop-database':
      return [{ text, objects: [{ database: statement.name?.name ?? database }] }];
    case 'create-table':
    case 'create-table-like':
    case 'truncate-table':
    case 'create-index':
    case 'drop-index':
      return [{ text, objects: [named(statement.table)] }];
    case 'alter-table': {
      const targets = statement.actions.flatMap((action) => (action.kind === 'rename-table' ? [action.to] : []));
      const exchanged = statement.actions.flatMap((action) =>
        action.kind === 'exchange-partition' ? action.table : [],
      );
      return [{ text, objects: [statement.table, ...targets, ...exchanged].map(named) }];
    }
    case 'rename-table':
      return statement.renames.map(({ from, to }) => ({
        text: `RENAME TABLE ${nameText(named(from))} TO ${nameText(named(to))}`,
        objects: [named(from), named(to)],
      }));
    case 'drop-table':
      return statement.tables.map((name) => ({ text: `DROP TABLE IF EXISTS ${nameText(named(name))}`, objects: [] }));
    case 'drop-view':
      return statement.views.map((name) => ({ text: `DROP VIEW IF EXISTS ${nameText(named(name))}`, objects: [] }));
    case 'create-view':
      return [{ text, objects: [named(statement.view)] }];
    case 'create-program':
    case 'alter-program':
    case 'drop-program': {
      const definition = statement.kind === 'create-program' ? statement.definition : undefined;
      const table = definition?.kind === 'trigger' ? definition.table.name.name : undefined;
      return [{ text, objects: [{ database: named(statement.name).database, table }] }];
    }
    default:
      return [];
  }
}

export function neededTablesFilter(needed: NeededTables): ApplierFilter {
  return {
    rewriteDatabase: (database) => database,
    admitsDatabase: () => true,
    admitsRows: (database, table) => needed.has({ database, table }),
    statementsToApply: (logged, schema) => {
      const changes = schemaChangesOf(logged);
      if (changes.length === 0) return [];
      // A partial backup lacks other databases, which a statement may still use as its default or as a destination.
      const used = logged.statement.kind.endsWith('-database')
        ? []
        : [logged, ...changes.flatMap(({ objects }) => objects)];
      const missing = [...new Set(used.map(({ database }) => database))].filter(
        (name) => name !== '' && !schema.hasDatabase(name),
      );
      const preparations = [
        'SET foreign_key_checks = OFF',
        ...missing.map((name) => `CREATE DATABASE ${quoteIdentifier(name)}`),
      ];
      return [
        ...preparations.map((text) => ({ text: Buffer.from(text) })),
        ...changes.map(({ text, objects }) => ({
          text: Buffer.from(text),
          mayFail: !objects.some((name) => needed.has(name)),
        })),
      ];
    },
  };
}

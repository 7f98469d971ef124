/** Reads the source's schema. That of MariaDB is translated, so that all later steps see only MySQL's dialect. */

import { findFunction, SqlError } from '../engine/index.ts';
import {
  fromMariaDbCollation,
  type MariaDbContext,
  nodesOfKind,
  parse,
  translateFromMariaDb,
} from '../parser/index.ts';
import { isCondition, parseSqlMode } from '../sql/index.ts';
import type { Connection } from './connection.ts';
import { ERRNO, ignoreErrnos } from './errors.ts';
import type { Migration } from './migration.ts';
import {
  type MigrationProblem,
  problemWith,
  readSchema,
  type Schema,
  type StoredProgramOrView,
  sqlModeOf,
  type Table,
} from './schema.ts';

const CHECK_NAME = /CONSTRAINT `((?:[^`]|``)*)` CHECK /g;
const TEXT_TYPE = /^(uuid|inet[46])$/;

interface SourceDialect {
  readonly defaultCollations: Readonly<Record<string, string>>;
  /** The built-in functions that Shoal lacks, in lower case. */
  readonly ownFunctions: ReadonlySet<string>;
}

async function readDialect(source: Connection): Promise<SourceDialect> {
  const { character_set_collations: pairs = '' } = await source.variables('character_set_collations');
  const query = 'SELECT LOWER(`FUNCTION`) FROM information_schema.SQL_FUNCTIONS';
  const functions = (await ignoreErrnos(source.rows(query), ERRNO.unknownTable)) ?? [];
  return {
    defaultCollations: Object.fromEntries(pairs.split(',').map((pair) => pair.split('='))),
    ownFunctions: new Set(functions.map(([name = '']) => name).filter((name) => findFunction(name) === undefined)),
  };
}

class SchemaTranslator {
  readonly notes = new Set<string>();
  readonly problems: MigrationProblem[] = [];
  readonly #dialect: SourceDialect;
  /** The names of the checks so far, each after its database. */
  readonly #checks = new Set<string>();

  constructor(dialect: SourceDialect) {
    this.#dialect = dialect;
  }

  collation(given: string): string {
    const { name, note } = fromMariaDbCollation(given);
    if (note !== undefined) this.notes.add(note);
    return name;
  }

  table(table: Table): readonly Table[] {
    const translated = this.#translate(table);
    for (const [, name = ''] of translated[0]?.definition.toString().matchAll(CHECK_NAME) ?? [])
      this.#checks.add(`${table.database}.${name.replaceAll('``', '`').toLowerCase()}`);
    const converted = table.columns.filter(({ type }) => TEXT_TYPE.test(type)).map(({ name }) => name);
    if (converted.length > 0) {
      const consequence = 'so MariaDB cannot replicate this table from Shoal after the cutover';
      this.notes.add(problemWith(table, `${converted.join(', ')} will be stored as text, ${consequence}`).text);
    }
    return translated;
  }

  program(program: StoredProgramOrView): readonly StoredProgramOrView[] {
    const settings = program.settings.replace(/(?<=collation_connection = ')\w+/, (name) => this.collation(name));
    return this.#translate({ ...program, settings }).filter((translated) => this.#hasKnownFunctions(translated));
  }

  /** The target would take a missing function for a stored one, and fail only when the program runs. */
  #hasKnownFunctions(program: StoredProgramOrView): boolean {
    const statement = parse(program.definition, { sqlMode: parseSqlMode(sqlModeOf(program) ?? '') });
    const missing = nodesOfKind(statement, 'call').find(
      ({ schema, name }) => schema === undefined && this.#dialect.ownFunctions.has(name.toLowerCase()),
    );
    if (missing !== undefined)
      this.problems.push(problemWith(program, `Shoal does not have MariaDB's function ${missing.name.toUpperCase()}`));
    return missing === undefined;
  }

  #translate<T extends Table | StoredProgramOrView>(object: T): readonly T[] {
    try {
      const context: MariaDbContext = {
        mode: parseSqlMode(sqlModeOf(object) ?? ''),
        defaultCollations: this.#dialect.defaultCollations,
        isCondition,
        table: () => undefined,
        hasCheck: (_, name) => this.#checks.has(`${object.database}.${name.toLowerCase()}`),
      };
      const { statements, notes } = translateFromMariaDb(object.definition, context);
      for (const note of notes) this.notes.add(note);
      return statements.map((definition) => ({ ...object, definition }));
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      this.problems.push(problemWith(object, `${error.message} (error ${error.errno})`));
      return [];
    }
  }
}

/** Like `readSchema`. An object that cannot be translated becomes one of the schema's problems. */
export async function readSourceSchema(
  { source, isMariaDb, state }: Migration,
  selection = state.selection,
): Promise<Schema> {
  const schema = await readSchema(source, selection);
  if (!isMariaDb) return schema;
  const translator = new SchemaTranslator(await readDialect(source));
  return {
    databases: schema.databases.map(({ name, collation }) => ({ name, collation: translator.collation(collation) })),
    tables: schema.tables.flatMap((table) => translator.table(table)),
    programs: schema.programs.flatMap((program) => translator.program(program)),
    unreadable: [...schema.unreadable, ...translator.problems],
    changes: [...translator.notes],
  };
}

/**
 * Compares the definitions of databases, tables, views and stored programs. Servers print the same definition in
 * different ways. So if two texts differ, the target creates an empty trial object from the source's text, and its own
 * text of that object decides.
 */

import { findCharset, findCollation } from '../engine/index.ts';
import { mariaDbCheckKey, unquoteName, withNewlyReservedNamesQuoted } from '../parser/index.ts';
import { MIGRATION_DATABASE, parseSqlMode } from '../sql/index.ts';
import { exactDefinition } from './exact-definition.ts';
import type { Migration } from './migration.ts';
import {
  listObjects,
  type ObjectName,
  readProgram,
  readSchema,
  type Schema,
  type StoredProgramOrView,
  showCreateTable,
  sqlModeOf,
  type Table,
} from './schema.ts';
import { plainName, replaceInBytes, sqlName } from './sql-text.ts';
import { createObject, dropObjects } from './target-schema.ts';

type SchemaObject = Table | StoredProgramOrView;

const SCRATCH_OBJECT_NAME = { database: MIGRATION_DATABASE, name: 'trial' };
const IDENTIFIER = '(?:`(?:[^`]|``)*`|"(?:[^"]|"")*"|[^\\s.(`"]+)';
const CREATED_OBJECT_NAME = new RegExp(
  `^(.*? (?:TABLE|VIEW|FUNCTION|PROCEDURE|EVENT) )${IDENTIFIER}(?:\\.${IDENTIFIER})?`,
  's',
);
const EVENT_STATUS = /( ON COMPLETION (?:NOT )?PRESERVE) (?:ENABLE|DISABLE(?: ON \w+)?)/;
/** A trigger may be shown as it was written. The groups are its definer, its time, its event, its table and its body. */
const TRIGGER = new RegExp(
  `DEFINER=(\\S+).*?\\b(BEFORE|AFTER)\\s+(\\w+)\\s+ON\\s*(?:${IDENTIFIER}\\.)?(${IDENTIFIER})\\s*FOR\\s+EACH\\s+ROW\\s*(?:(?:FOLLOWS|PRECEDES)\\s+${IDENTIFIER})?(.*)`,
  'is',
);
/** Shoal's own options, such as AUTO_ID_CACHE, may be set before the cutover. */
const IGNORED_DDL_FRAGMENTS = / \/\*T!.*?\*\/|,$/gm;
/** MySQL shows these characters as question marks in members and comments. The checksums cover the members. */
const FOUR_BYTE_CHARACTER = /[\xf0-\xf4][\x80-\xbf]{3}/g;
/** MySQL converts the literals of an expression to the character set of its columns when it alters the table. */
const LITERAL_WITH_INTRODUCER = /\b_([a-z\d]+)(?:'((?:[^'\\]|\\.)*)'| 0x([\dA-F]+))/g;
const NAME_OR_LITERAL = /`(?:[^`]|``)*`|'(?:[^'\\]|\\.)*'|\b\d+\b|^.*? VIEW /gs;
const COLLATION_OR_QUOTED = /`[^`]*`|'(?:[^'\\]|\\.)*'| CHARACTER SET (\w+)(?: COLLATE (\w+))?| COLLATE (\w+)/g;
const CHECK_NAME = /(?<=^ {2}CONSTRAINT )`(?:[^`]|``)*`(?= CHECK )/gm;
const MAX_DIFF_CHARACTERS = 200;

function asUtf8(literal: string, charset: string, quoted: string | undefined, hex = ''): string {
  const unescaped = quoted?.replace(/\\(.)/g, (_, character: string) => (character === '0' ? '\0' : character));
  const text = findCharset(charset)?.decode(
    unescaped === undefined ? Buffer.from(hex, 'hex') : Buffer.from(unescaped, 'latin1'),
  );
  return text === undefined ? literal : `'${Buffer.from(text).toString('latin1')}'`;
}

/**
 * A column names its character set, its collation, both or neither, depending on how it was defined. Returns the
 * definition of a table with only the collations, and only those that differ from the table's.
 */
export function withUniformCollations(text: string): string {
  const resolved = (charset = '', collation = findCharset(charset)?.defaultCollation ?? charset): string => collation;
  const [, charset, collation] = /^\) .*? CHARSET=(\w+)(?: COLLATE=(\w+))?/m.exec(text) ?? [];
  const ofTable = resolved(charset, collation);
  return text.replace(COLLATION_OR_QUOTED, (whole, own?: string, named?: string, alone?: string) => {
    if (own === undefined && alone === undefined) return whole;
    const ofColumn = resolved(own, named ?? alone);
    return ofColumn === ofTable ? '' : ` COLLATE ${ofColumn}`;
  });
}

function labelOf(object: ObjectName): string {
  return `${object.kind.toLowerCase()} ${plainName(object)}`;
}

/** Returns the parts of a definition, whose order has no meaning, as binary strings. */
function definitionClauses(object: SchemaObject): readonly string[] {
  const text = object.definition.toString('latin1');
  if (!('settings' in object)) {
    const lines = withUniformCollations(text)
      .replace(LITERAL_WITH_INTRODUCER, asUtf8)
      .replace(IGNORED_DDL_FRAGMENTS, '')
      .replace(FOUR_BYTE_CHARACTER, '?')
      .split('\n')
      .slice(1);
    return lines.map((line, i) =>
      line.startsWith('  `') ? `column ${i + 1}${line.slice(1)}` : line.replace(/^[ )]+/, ''),
    );
  }
  if (object.kind !== 'TRIGGER') return [text.replace(CREATED_OBJECT_NAME, '$1').replace(EVENT_STATUS, '$1')];
  const [, definer, time, event, table, body = text] = TRIGGER.exec(text) ?? [];
  return [`${definer} ${time} ${event} ${table}`.replace(/[`"]/g, '').toLowerCase(), body.trim().replace(/\s*;$/, '')];
}

/**
 * Removes what depends on the history of a table from MariaDB. The name of a check may begin with an earlier name of the
 * table, and ALTER COLUMN can make NULL the default of a TEXT only as an expression.
 */
function withoutMariaDbHistory(object: SchemaObject): SchemaObject {
  if ('settings' in object) return object;
  const text = object.definition.toString('latin1').replaceAll(' DEFAULT (NULL)', '');
  const renamed = text.replace(CHECK_NAME, (name) => `\`${mariaDbCheckKey(unquoteName(name))}\``);
  return { ...object, definition: Buffer.from(renamed, 'latin1') };
}

/** A program that was replicated from Shoal has the quotes that its binlog adds. */
function withLoggedQuotes(object: SchemaObject): SchemaObject {
  if (!('settings' in object)) return object;
  const text = withNewlyReservedNamesQuoted(
    object.definition.toString('latin1'),
    parseSqlMode(sqlModeOf(object) ?? ''),
  );
  return { ...object, definition: Buffer.from(text, 'latin1') };
}

function comparable({ isMariaDb, isShoal }: Migration, object: SchemaObject): SchemaObject {
  if (isMariaDb) return withoutMariaDbHistory(object);
  return isShoal ? withLoggedQuotes(object) : object;
}

function clausesMissingFrom(parts: readonly string[], others: readonly string[]): readonly string[] {
  const known = new Set(others);
  return parts.filter((part) => !known.has(part));
}

function isSameDefinition(theirs: SchemaObject, ours: SchemaObject): boolean {
  return (
    sqlModeOf(theirs) === sqlModeOf(ours) &&
    definitionClauses(theirs).toSorted().join('\n') === definitionClauses(ours).toSorted().join('\n')
  );
}

/** Returns the source's object as the target shows it, or unchanged if the target cannot create it. */
async function normalizeOnTarget(migration: Migration, object: SchemaObject): Promise<SchemaObject> {
  const { target } = migration;
  const exact = 'settings' in object ? object.definition : await exactDefinition(migration, object);
  if (object.kind === 'TRIGGER' || !Buffer.isBuffer(exact)) return object;
  const trial = { ...object, ...SCRATCH_OBJECT_NAME };
  const text = exact.toString('latin1').replace(CREATED_OBJECT_NAME, `$1${sqlName(SCRATCH_OBJECT_NAME)}`);
  // A killed command may have left its trial object.
  await dropObjects(
    target,
    (await listObjects(target, [SCRATCH_OBJECT_NAME.database])).filter(({ name }) => name === SCRATCH_OBJECT_NAME.name),
  );
  if ((await createObject(target, { ...trial, definition: Buffer.from(text, 'latin1') })) instanceof Error)
    return object;
  await useSystemDatabase(migration);
  const shown = await ('settings' in trial ? readProgram(target, trial) : showCreateTable(target, trial));
  await dropObjects(target, [trial]);
  return { ...object, ...shown };
}

/** SHOW CREATE VIEW omits the name of the current database, and the source's session has none. */
async function useSystemDatabase({ target }: Migration): Promise<void> {
  await target.run('USE mysql');
}

/**
 * MySQL rewrites the conditions of a view, so one that was replicated as it was written may be equivalent and still look
 * different. If it has the same names and literals, it is replaced with the source's text. Returns whether it was.
 */
async function replaceRewrittenView(
  { target, progress }: Migration,
  original: SchemaObject,
  ours: SchemaObject,
): Promise<boolean> {
  const wordsOf = (view: SchemaObject): string =>
    [...new Set(definitionClauses(view).join().match(NAME_OR_LITERAL))].sort().join();
  if (wordsOf(original) !== wordsOf(ours)) return false;
  const definition = replaceInBytes(original.definition, /^CREATE /, 'CREATE OR REPLACE ');
  if ((await createObject(target, { ...original, definition })) instanceof Error) return false;
  progress.warn(`${labelOf(ours)} was worded differently on the target, and now has the source's definition`);
  return true;
}

async function differenceOf(
  migration: Migration,
  original: SchemaObject,
  found: SchemaObject,
): Promise<string | undefined> {
  if (isSameDefinition(original, found)) return undefined;
  const theirs = comparable(migration, await normalizeOnTarget(migration, original));
  const ours = comparable(migration, found);
  if (isSameDefinition(theirs, ours)) return undefined;
  if (ours.kind === 'VIEW' && (await replaceRewrittenView(migration, original, ours))) return undefined;
  // The body of a program may contain secrets.
  if (ours.kind !== 'TABLE') return `${labelOf(ours)} has another definition on the target`;
  const [missing, added] = [
    clausesMissingFrom(definitionClauses(theirs), definitionClauses(ours)),
    clausesMissingFrom(definitionClauses(ours), definitionClauses(theirs)),
  ];
  const describe = (server: string, [part]: readonly string[]): readonly string[] =>
    part === undefined
      ? []
      : [`only the ${server} has ${Buffer.from(part, 'latin1').toString().slice(0, MAX_DIFF_CHARACTERS)}`];
  const text = `${labelOf(ours)}: ${[...describe('source', missing), ...describe('target', added)].join(', and ')}`;
  if (missing.length > 0 || !added.every((part) => part.startsWith('KEY '))) return text;
  // A further index that is not unique changes no result.
  migration.progress.warn(text);
  return undefined;
}

function databaseDifferences(theirs: Schema, ours: Schema): readonly string[] {
  const collations = new Map(ours.databases.map(({ name, collation }) => [name, collation]));
  return theirs.databases.flatMap(({ name, collation }) => {
    const own = collations.get(name);
    if (own === undefined) return `database ${name} is missing on the target`;
    return own === findCollation(collation)?.name
      ? []
      : `database ${name} has the collation ${collation} on the source and ${own} on the target`;
  });
}

/** Returns the differences between the source's schema and the target, which must not be applying DDL. */
export async function compareDefinitions(migration: Migration, schema: Schema): Promise<readonly string[]> {
  const { selection, ownDatabases, databases } = migration.state;
  const own = ownDatabases.filter(
    (name) => !databases.includes(name) && !schema.databases.some((each) => each.name === name),
  );
  await useSystemDatabase(migration);
  const found = await readSchema(migration.target, { ...selection, excluded: [...selection.excluded, ...own] });
  const unmatched = new Map([...found.tables, ...found.programs].map((object) => [labelOf(object), object]));
  const differences = [...databaseDifferences(schema, found), ...schema.unreadable.map(({ text }) => text)];
  for (const theirs of [...schema.tables, ...schema.programs]) {
    const label = labelOf(theirs);
    const ours = unmatched.get(label);
    unmatched.delete(label);
    const difference =
      ours === undefined ? `${label} is missing on the target` : await differenceOf(migration, theirs, ours);
    if (difference !== undefined) differences.push(difference);
  }
  // An event that has run for the last time is dropped on the source without a binlog entry.
  for (const [label, { kind }] of unmatched)
    if (kind !== 'EVENT') differences.push(`${label} exists only on the target`);
  return differences;
}

/** The SET statement: user variables, system variables, NAMES and CHARACTER SET. */

import { type Charset, findCharset, findCollation, sqlErrors, type TypedValue } from '../../../engine/index.ts';
import type { Expression, SetAssignment, SetStatement } from '../../../parser/index.ts';
import type { Session } from '../state/session.ts';
import { userVariableOf } from '../variables/typed-variable.ts';
import { literalValue } from './literal-value.ts';
import type { AssigningSession } from './set-variable.ts';
import { type Assignment, assignSystemVariable, defaultAssignment, expressionAssignment } from './set-variable.ts';

/** All values are computed and checked before the first is assigned: an error leaves everything as it was. */
export async function runSet(session: AssigningSession, statement: SetStatement, source: Buffer): Promise<void> {
  const assignments: Assignment[] = [];
  for (const each of statement.assignments) assignments.push(await assignmentOf(session, each, source));
  for (const assign of assignments) await assign();
}

async function assignmentOf(session: AssigningSession, assignment: SetAssignment, source: Buffer): Promise<Assignment> {
  switch (assignment.kind) {
    case 'user-variable': {
      const { name, value: given } = assignment;
      const { value, type } =
        given.kind === 'column'
          ? await session.statements.evaluate(source.subarray(given.start, given.end))
          : await evaluateSetExpression(session, given, source);
      return async () => {
        session.state.userVariables.set(name, userVariableOf({ value, type }));
        session.state.tracker.noteState();
      };
    }
    case 'system-variable': {
      const { scope, name, value } = assignment;
      if (value === 'default') return defaultAssignment(session, scope, name);
      if (value.kind === 'column' && value.table !== undefined) throw sqlErrors.wrongTypeForVariable(name);
      return expressionAssignment(session, scope, name, await evaluateSetExpression(session, value, source));
    }
    case 'names':
      return setNamesAssignment(session, assignment.charset, assignment.collation);
    case 'charset':
      return charsetAssignment(session, assignment.charset);
    case 'row-variable':
      throw sqlErrors.unknownSystemVariable(assignment.row.name);
  }
}

/**
 * Evaluates a value, without the planner if it is simple. A column name is treated as a bare word (`SET sql_mode =
 * ansi`).
 */
async function evaluateSetExpression(session: Session, expression: Expression, source: Buffer): Promise<TypedValue> {
  const known = await session.plans.withBinlogCatchUp(() => literalValue(session, expression));
  if (known !== undefined) return known;
  return session.statements.evaluate(source.subarray(expression.start, expression.end));
}

function setNamesAssignment(
  session: AssigningSession,
  given: string | undefined,
  collation: string | undefined,
): Assignment {
  const charset = charsetOf(session, given);
  const ofUtf8mb4 = String(session.state.variables.getByName('default_collation_for_utf8mb4'));
  const usual = findCollation(ofUtf8mb4)?.charset === charset.name ? ofUtf8mb4 : charset.defaultCollation;
  const chosen = findCollation((collation ?? usual).toLowerCase());
  if (chosen === undefined) throw sqlErrors.unknownCollation(collation ?? '');
  if (chosen.charset !== charset.name) throw sqlErrors.collationCharsetMismatch(chosen.name, charset.name);
  return async () => {
    session.state.clientCollation = chosen.name;
    await assignSystemVariable(session, 'session', 'character_set_client', charset.name);
    await assignSystemVariable(session, 'session', 'character_set_results', charset.name);
    await assignSystemVariable(session, 'session', 'character_set_connection', charset.name);
    await assignSystemVariable(session, 'session', 'collation_connection', chosen.name);
  };
}

/**
 * Resolves a character set name, or the global default if none is given. `others` maps aliases to names. Throws error
 * 1115.
 */
function charsetOf(session: Session, given: string | undefined, others?: ReadonlyMap<string, string>): Charset {
  const name = given ?? String(session.functions.systemVariable('global', 'character_set_client').value);
  const word = name.toLowerCase();
  const charset = findCharset(word === 'utf8' ? 'utf8mb3' : (others?.get(word) ?? word));
  if (charset === undefined) throw sqlErrors.unknownCharacterSet(name);
  return charset;
}

/** Obsolete names of character set conversions, which SET CHARACTER SET still accepts. */
const OBSOLETE_CHARSET_ALIASES: ReadonlyMap<string, string> = new Map([
  ['cp1250_latin2', 'cp1250'],
  ['cp1251_koi8', 'cp1251'],
  ['kam_latin2', 'keybcs2'],
  ['koi8_cp1251', 'koi8r'],
  ['koi8_ukr_win1251ukr', 'koi8u'],
  ['mac_latin2', 'macroman'],
  ['macce_latin2', 'macce'],
]);

/** SET CHARACTER SET: like NAMES, but the connection takes the database's character set. */
function charsetAssignment(session: AssigningSession, given: string | undefined): Assignment {
  const charset = charsetOf(session, given, OBSOLETE_CHARSET_ALIASES);
  return async () => {
    session.state.clientCollation = charset.defaultCollation;
    await assignSystemVariable(session, 'session', 'character_set_client', charset.name);
    await assignSystemVariable(session, 'session', 'character_set_results', charset.name);
    const collation = session.state.variables.getByName('collation_database');
    await assignSystemVariable(session, 'session', 'collation_connection', collation);
  };
}

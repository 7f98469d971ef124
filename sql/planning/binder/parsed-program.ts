/** Parses stored programs on first use and caches their ASTs. */

import { SoftMap } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { type CreateProgram, type ParserMode, parse, quoteIdentifier } from '../../../parser/index.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';

export interface ParsedProgram {
  readonly statement: CreateProgram;
  /** The UTF-8 source that the AST's spans refer to. */
  readonly source: Buffer;
}

const parsedProgramCache = new SoftMap<ProgramInfo, ParsedProgram>();

/** Returns the parser flags of a stored sql_mode. */
export function parserModeFor(sqlMode: string): ParserMode {
  const has = (name: string): boolean => sqlMode.split(',').includes(name);
  return {
    ansiQuotes: has('ANSI_QUOTES'),
    noBackslashEscapes: has('NO_BACKSLASH_ESCAPES'),
    pipesAsConcat: has('PIPES_AS_CONCAT'),
    highNotPrecedence: has('HIGH_NOT_PRECEDENCE'),
    ignoreSpace: has('IGNORE_SPACE'),
    realAsFloat: has('REAL_AS_FLOAT'),
  };
}

/**
 * Returns the program's AST. Of the CREATE statement's header, only what execution needs, such as the parameters, is
 * reconstructed.
 */
export function parsedProgram(program: ProgramInfo): ParsedProgram {
  const known = parsedProgramCache.get(program);
  if (known !== undefined) return known;
  const source = Buffer.from(`CREATE ${createStatementHeader(program)}\n${program.body}`);
  const statement = parse(source, { sqlMode: parserModeFor(program.sqlMode) });
  if (statement.kind !== 'create-program') throw sqlErrors.spDoesNotExist(program.kind.toUpperCase(), program.name);
  const found = { statement, source };
  parsedProgramCache.set(program, found);
  return found;
}

function createStatementHeader({ kind, name, routine, trigger }: ProgramInfo): string {
  const quoted = quoteIdentifier(name);
  if (trigger !== undefined) return `TRIGGER ${quoted} ${trigger.time} ${trigger.event} ON t FOR EACH ROW`;
  if (routine === undefined) return `EVENT ${quoted} ON SCHEDULE EVERY 1 DAY DO`;
  const returns = kind === 'function' ? ` RETURNS ${routine.returns}` : '';
  return `${kind.toUpperCase()} ${quoted}(${routine.parameters})${returns}`;
}

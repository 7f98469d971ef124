/** The syntax trees of stored programs, parsed when they are first needed. */

import { SoftMap } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import { type CreateProgram, type ParserMode, parse } from '../../parser/index.ts';
import { quoteIdentifier } from '../plan/quoting.ts';
import type { ProgramInfo } from '../statement/program-info.ts';

export interface ParsedProgram {
  readonly statement: CreateProgram;
  /** UTF-8; what the spans of the tree refer to. */
  readonly source: Buffer;
}

const parsed = new SoftMap<ProgramInfo, ParsedProgram>();

/** Those flags of a stored sql_mode that change how text is read. */
export function readingMode(sqlMode: string): ParserMode {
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

/** What stands between the name and the body does not matter to whoever runs the program, but for parameters. */
export function parsedProgram(program: ProgramInfo): ParsedProgram {
  const known = parsed.get(program);
  if (known !== undefined) return known;
  const source = Buffer.from(`CREATE ${headOf(program)}\n${program.body}`);
  const statement = parse(source, { sqlMode: readingMode(program.sqlMode) });
  if (statement.kind !== 'create-program') throw sqlErrors.spDoesNotExist(program.kind.toUpperCase(), program.name);
  const found = { statement, source };
  parsed.set(program, found);
  return found;
}

function headOf({ kind, name, routine, trigger }: ProgramInfo): string {
  const quoted = quoteIdentifier(name);
  if (trigger !== undefined) return `TRIGGER ${quoted} ${trigger.time} ${trigger.event} ON t FOR EACH ROW`;
  if (routine === undefined) return `EVENT ${quoted} ON SCHEDULE EVERY 1 DAY DO`;
  const returns = kind === 'function' ? ` RETURNS ${routine.returns}` : '';
  return `${kind.toUpperCase()} ${quoted}(${routine.parameters})${returns}`;
}

/**
 * Compiles and runs stored programs. A program is compiled on first use, and a trigger again when its table definition
 * changes.
 */

import { chain, findDuplicate, type Host, SoftMap, type ValueOrPromise } from '../../../base/index.ts';
import { type Datum, sqlErrors, type TableInfo, type TypedValue } from '../../../engine/index.ts';
import type { CreateProgram, RoutineParameter, Statement } from '../../../parser/index.ts';
import { declaredType } from '../../planning/binder/bind-stored-call.ts';
import { parsedProgram } from '../../planning/binder/parsed-program.ts';
import { definerPrivileges } from '../../schema/privilege/program-privileges.ts';
import { requireHeap } from '../../statement/heap-headroom.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { TriggeredRow } from '../../statement/statement-context.ts';
import { type Code, ProgramCallFrame } from './activation.ts';
import { variableAssigner } from './assigner.ts';
import { BodyCompiler, type BodyContext } from './body-compiler.ts';
import type { CallArgument, ProgramHost } from './program-host.ts';
import { TriggerRows, type TriggerRowVariable, type Variable } from './variable-names.ts';

interface Parameter {
  readonly mode: RoutineParameter['mode'];
  readonly variable: Variable;
  readonly assign: ReturnType<typeof variableAssigner>;
}

export interface CompiledProgram {
  readonly info: ProgramInfo;
  /** What the definer must hold when the program starts. */
  readonly definerPrivileges: readonly PrivilegeRequirement[];
  readonly code: Code;
  readonly parameters: readonly Parameter[];
  /** The NEW and OLD columns that a trigger references. */
  readonly rows: readonly TriggerRowVariable[];
}

type ProgramCompileInput = Pick<ProgramInfo, 'kind' | 'name' | 'database' | 'databaseCollation' | 'trigger'>;

/**
 * Compiles a definition, and throws the errors that MySQL raises at CREATE time. `table` is a trigger's table.
 * `checkVariable` throws for unknown system variables.
 */
export function compileDefinition(
  { definition }: CreateProgram,
  source: Buffer,
  info: ProgramCompileInput,
  table: TableInfo | undefined,
  checkVariable?: (name: string) => void,
): Omit<CompiledProgram, 'info' | 'definerPrivileges'> {
  if (definition.kind === 'loadable' || definition.body === undefined) {
    throw sqlErrors.notSupportedYet('a function of a shared library');
  }
  const typeOf: BodyContext['typeOf'] = (name, type) => declaredType(name, type, info);
  const declared = definition.kind === 'routine' ? definition.returns : undefined;
  const returns = declared && { name: `${info.name}()`, type: typeOf(info.name, declared) };
  const rows =
    table === undefined || info.trigger === undefined ? undefined : new TriggerRows(info.database, table, info.trigger);
  const compiler = new BodyCompiler({ type: info.kind, source, typeOf, returns, rows, checkVariable });
  const given = definition.kind === 'routine' ? definition.parameters : [];
  const twice = findDuplicate(given, ({ name }) => name.name.toLowerCase());
  if (twice !== undefined) throw sqlErrors.spDupParam(twice.name.name);
  const parameters = given.map(({ mode, name, type }): Parameter => {
    const variable = compiler.declare(name.name, typeOf(name.name, type));
    return { mode, variable, assign: variableAssigner(variable) };
  });
  compiler.compile(definition.body);
  if (returns !== undefined && !compiler.hasReturn) throw sqlErrors.spNoReturn(`${info.database}.${info.name}`);
  return { code: compiler.finish(), parameters, rows: [...(rows?.used.values() ?? [])] };
}

const compiledProgramCache = new SoftMap<
  ProgramInfo,
  { readonly program: CompiledProgram; readonly table: TableInfo | undefined }
>();

/** The estimated memory for the AST and steps, per character of the body. */
const HEAP_BYTES_PER_SOURCE_CHARACTER = 200;

/** Throws 1037. */
export function compiledProgram(host: Host, info: ProgramInfo, table?: TableInfo): CompiledProgram {
  const known = compiledProgramCache.get(info);
  if (known !== undefined && known.table === table) return known.program;
  requireHeap(host, info.body.length * HEAP_BYTES_PER_SOURCE_CHARACTER);
  const { statement, source } = parsedProgram(info);
  const program = {
    info,
    definerPrivileges: definerPrivileges(info, table?.name),
    ...compileDefinition(statement, source, info, table),
  };
  compiledProgramCache.set(info, { program, table });
  return program;
}

/** Evaluates the arguments of CALL; those of OUT parameters stay undefined. Throws 1318 and 1414. */
export async function argumentValues(
  { parameters }: CompiledProgram,
  name: string,
  args: readonly CallArgument[],
): Promise<readonly (TypedValue | undefined)[]> {
  if (args.length !== parameters.length) {
    throw sqlErrors.spWrongNoOfArgs('PROCEDURE', name, parameters.length, args.length);
  }
  const values: (TypedValue | undefined)[] = [];
  for (const [i, { mode }] of parameters.entries()) {
    const argument = args[i] as CallArgument;
    if (mode !== 'in' && argument.store === undefined) throw sqlErrors.spNotVarArg(i + 1, name);
    values.push(mode === 'out' ? undefined : await argument.value());
  }
  return values;
}

/** The final value of an OUT or INOUT parameter. */
export interface OutParameterValue {
  readonly index: number;
  readonly name: string;
  readonly value: TypedValue;
}

/** `values` come from `argumentValues`. */
export async function runProcedure(
  { parameters, code }: CompiledProgram,
  host: ProgramHost,
  values: readonly (TypedValue | undefined)[],
): Promise<readonly OutParameterValue[]> {
  const run = new ProgramCallFrame(code, host);
  for (const [i, { variable, assign }] of parameters.entries()) {
    const given = values[i];
    if (given !== undefined) run.values[variable.slot] = assign(given.type)(host.evaluation, given.value, 1);
  }
  await run.run();
  return parameters.flatMap(({ mode, variable: { type, slot, name } }, index) =>
    mode === 'in' ? [] : [{ index, name, value: { type, value: run.values[slot] ?? null } }],
  );
}

/** Throws 1321. */
export function runFunction(
  { parameters, code, info }: CompiledProgram,
  host: ProgramHost,
  args: readonly TypedValue[],
): ValueOrPromise<Datum> {
  const run = new ProgramCallFrame(code, host);
  parameters.forEach(({ variable, assign }, i) => {
    const { type, value } = args[i] as TypedValue;
    run.values[variable.slot] = assign(type)(host.evaluation, value, 1);
  });
  return chain(run.run(), () => {
    if (run.result === undefined) throw sqlErrors.spNoReturnEnd(info.name);
    return run.result;
  });
}

export function runTrigger(
  { code, rows }: CompiledProgram,
  host: ProgramHost,
  row: TriggeredRow,
): ValueOrPromise<void> {
  const run = new ProgramCallFrame(code, host);
  for (const { variable, offset, row: side } of rows) {
    const values = side === 'new' ? row.after : row.before;
    run.values[variable.slot] = values?.[offset] ?? null;
  }
  return chain(run.run(), () => {
    const { after } = row;
    if (after === undefined) return;
    for (const { variable, offset, row: side } of rows) {
      if (side === 'new') after[offset] = run.values[variable.slot] ?? null;
    }
  });
}

/** The body of an event. */
export function runEvent({ code }: CompiledProgram, host: ProgramHost): ValueOrPromise<void> {
  return new ProgramCallFrame(code, host).run();
}

/** Runs a single statement that normally appears in programs, such as SIGNAL, as a body of its own. */
export function runStandaloneStatement(statement: Statement, source: Buffer, host: ProgramHost): ValueOrPromise<void> {
  const typeOf = (): never => {
    throw new Error('a statement outside a stored program cannot declare variables');
  };
  const compiler = new BodyCompiler({ type: 'procedure', source, typeOf });
  const { start, end } = statement;
  compiler.compile({ kind: 'sql', statement, start, end });
  return new ProgramCallFrame(compiler.finish(), host).run();
}

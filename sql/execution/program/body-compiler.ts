/** Compiles the AST of a stored program body into steps. It throws the errors that MySQL raises at CREATE time. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type ColumnAssigner, type FieldType, fieldTypes, sqlErrors, type TypedValue } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { plainColumn } from '../../../parser/index.ts';
import type { Code, Instruction, InstructionKind, ProgramCallFrame, Step } from './activation.ts';
import { variableAssigner } from './assigner.ts';
import { BodyCondition, BodyExpression } from './body-expression.ts';
import { compileSql } from './body-sql.ts';
import type { HandledCondition, Handler, HandlerScope } from './conditions.ts';
import { Cursor } from './cursor.ts';
import type { BodySql } from './program-host.ts';
import { NameScope, type Names, type TriggerRows, type Variable, withPlaceholders } from './variable-names.ts';

/** A jump target. Its position is filled in when it is known. */
export interface JumpTarget {
  at: number;
}

interface Label {
  readonly name: string;
  /** Undefined for a block, which ITERATE cannot name. */
  readonly start: JumpTarget | undefined;
  readonly end: JumpTarget;
}

interface CursorQuery {
  readonly statement: BodySql;
  readonly variables: readonly Variable[];
}

export type ProgramType = 'procedure' | 'function' | 'trigger' | 'event';

export interface BodyContext {
  readonly type: ProgramType;
  readonly source: Buffer;
  typeOf(name: string, type: ast.DataType): FieldType;
  /** The return type, for a function. */
  readonly returns?: { readonly name: string; readonly type: FieldType } | undefined;
  readonly rows?: TriggerRows | undefined;
  /** Set at CREATE time. It throws 1193 for an unknown system variable. */
  readonly checkVariable?: ((name: string) => void) | undefined;
}

export class BodyCompiler {
  readonly context: BodyContext;
  readonly #steps: Step[] = [];
  readonly #variables: Variable[] = [];
  #names = new NameScope();
  #handlers: HandlerScope | undefined;
  #labels: readonly Label[] = [];
  /** By the cursors' numbers. */
  readonly #cursorQueries: CursorQuery[] = [];
  hasReturn = false;

  constructor(context: BodyContext) {
    this.context = context;
    if (context.rows !== undefined) {
      context.rows.keep = (variable) => this.#allocateVariable(variable);
    }
  }

  get names(): Names {
    return { scope: this.#names, rows: this.context.rows };
  }

  get source(): Buffer {
    return this.context.source;
  }

  finish(): Code {
    return { steps: this.#steps, variables: this.#variables };
  }

  /** The index of the step that will follow the next one emitted. */
  get nextStep(): number {
    return this.#steps.length + 1;
  }

  /**
   * Returns whether the variable can be an OUT argument of CALL. OLD columns never can, and NEW columns only in a
   * BEFORE trigger.
   */
  mayAssign(variable: Variable): boolean {
    const { rows } = this.context;
    const row = rows?.rowOf(variable);
    return row === undefined || (row === 'new' && rows?.time === 'BEFORE');
  }

  /** Throws 1331. */
  declare(name: string, type: FieldType, isUntyped = false): Variable {
    const key = name.toLowerCase();
    if (this.#names.variables.has(key)) throw sqlErrors.spDupVar(name);
    const variable = this.#allocateVariable({ name, type, isUntyped });
    this.#names.variables.set(key, variable);
    return variable;
  }

  #allocateVariable(declared: Pick<Variable, 'name' | 'type' | 'isUntyped'>): Variable {
    const variable = { ...declared, slot: this.#variables.length };
    this.#variables.push(variable);
    return variable;
  }

  /** Appends a step. `next` is where a CONTINUE handler resumes, by default the following step. */
  emit(step: Instruction, kind: InstructionKind, next?: JumpTarget): void {
    const needs = this.context.rows?.takeRequiredPrivileges() ?? [];
    const checked: Instruction = (run) => {
      run.host.checkPrivileges(needs);
      return step(run);
    };
    this.#steps.push({ execute: needs.length === 0 ? step : checked, kind, scope: this.#handlers, next });
  }

  #bindJumpTarget(target: JumpTarget): void {
    target.at = this.#steps.length;
  }

  #emitJump(target: JumpTarget): void {
    this.emit(() => target.at, 'silent');
  }

  /** Emits a step that falls through if the condition is true, and otherwise jumps to `otherwise`. */
  #emitJumpUnless(node: ast.Expression, otherwise: JumpTarget, end: JumpTarget): void {
    const condition = new BodyCondition(node, this.source, this.names);
    const after = this.nextStep;
    const choose = (isTrue: boolean): number => (isTrue ? after : otherwise.at);
    this.emit((run) => chain(condition.test(run), choose), 'expression', end);
  }

  // ---- statements -----------------------------------------------------------------------------------------------------

  compile(node: ast.BodyStatement): void {
    switch (node.kind) {
      case 'block':
        this.#compileBlock(node);
        break;
      case 'if':
      case 'case-statement':
        this.#compileIfOrCase(node);
        break;
      case 'loop':
      case 'while':
      case 'repeat':
        this.#compileLoop(node);
        break;
      case 'leave':
      case 'iterate':
        this.#compileLeaveOrIterate(node);
        break;
      case 'return':
        this.#compileReturn(node);
        break;
      case 'open':
      case 'close':
      case 'fetch':
        this.#compileCursorStatement(node);
        break;
      case 'sql':
        compileSql(this, node.statement);
    }
  }

  #compileAll(statements: readonly ast.BodyStatement[]): void {
    for (const statement of statements) this.compile(statement);
  }

  #compileBlock(node: ast.Block): void {
    const names = this.#names;
    const outer = this.#handlers;
    const end: JumpTarget = { at: 0 };
    this.#names = new NameScope(names);
    const declared: Handler[] = [];
    let handled: Set<string | number> | undefined;
    const inner: HandlerScope = { handlers: declared, outer };
    if (node.label !== undefined) this.#enterLabel(node.label, undefined, end);
    let stage: 'variables' | 'cursors' | 'handlers' = 'variables';
    for (const declaration of node.declarations) {
      if (declaration.kind === 'handler') {
        stage = 'handlers';
        declared.push(this.#declareHandler(declaration, (handled ??= new Set()), end));
      } else if (declaration.kind === 'cursor') {
        if (stage === 'handlers') throw sqlErrors.spCursorAfterHandler();
        stage = 'cursors';
        this.#declareCursor(declaration);
      } else {
        if (stage !== 'variables') throw sqlErrors.spVarcondAfterCurshndlr();
        if (declaration.kind === 'variables') this.#declareVariables(declaration);
        else this.#declareCondition(declaration);
      }
    }
    if (declared.length > 0) this.#handlers = inner;
    this.#compileAll(node.statements);
    this.#handlers = outer;
    this.#names = names;
    if (node.label !== undefined) this.#labels = this.#labels.slice(0, -1);
    this.#bindJumpTarget(end);
  }

  #compileIfOrCase(node: ast.IfStatement | ast.CaseStatement): void {
    const end: JumpTarget = { at: 0 };
    const names = this.#names;
    this.#names = new NameScope(names);
    const operand = node.kind === 'if' ? undefined : node.operand;
    let conditionOf = (when: ast.Expression): ast.Expression => when;
    if (operand !== undefined) {
      // A hidden variable, whose name cannot occur in the source.
      const name = ` case ${this.#variables.length}`;
      const value = this.declare(name, fieldTypes.null(), true);
      const expression = this.expression(operand);
      const after = this.nextStep;
      const keep = (run: ProgramCallFrame): ValueOrPromise<number> =>
        chain(expression.evaluate(run), (found) => {
          run.values[value.slot] = found.value;
          run.types[value.slot] = found.type;
          return after;
        });
      this.emit(keep, 'expression', end);
      const left = plainColumn({ name, quoted: true }, operand);
      conditionOf = (right) => ({ kind: 'binary', operator: '=', left, right, start: right.start, end: right.end });
    }
    for (const { when, statements } of node.branches) {
      const next: JumpTarget = { at: 0 };
      this.#emitJumpUnless(conditionOf(when), next, end);
      this.#compileAll(statements);
      this.#emitJump(end);
      this.#bindJumpTarget(next);
    }
    if (node.otherwise !== undefined) this.#compileAll(node.otherwise);
    else if (node.kind === 'case-statement') {
      const fail = (): never => {
        throw sqlErrors.spCaseNotFound();
      };
      this.emit(fail, 'expression', end);
    }
    this.#names = names;
    this.#bindJumpTarget(end);
  }

  #compileLoop(node: ast.LoopStatement): void {
    const start: JumpTarget = { at: this.#steps.length };
    const end: JumpTarget = { at: 0 };
    if (node.label !== undefined) this.#enterLabel(node.label, start, end);
    if (node.kind === 'while' && node.condition !== undefined) this.#emitJumpUnless(node.condition, end, end);
    this.#compileAll(node.statements);
    if (node.kind === 'repeat' && node.condition !== undefined) this.#emitJumpUnless(node.condition, start, end);
    else this.#emitJump(start);
    if (node.label !== undefined) this.#labels = this.#labels.slice(0, -1);
    this.#bindJumpTarget(end);
  }

  // ---- labels ---------------------------------------------------------------------------------------------------------

  /** Throws 1309. */
  #enterLabel({ name }: ast.Identifier, start: JumpTarget | undefined, end: JumpTarget): void {
    if (this.#findLabel(name) !== undefined) throw sqlErrors.spLabelRedefine(name);
    this.#labels = [...this.#labels, { name, start, end }];
  }

  #findLabel(name: string): Label | undefined {
    return this.#labels.find((label) => label.name.toLowerCase() === name.toLowerCase());
  }

  /** Throws 1308. */
  #compileLeaveOrIterate({ kind, label: { name } }: ast.JumpStatement): void {
    const label = this.#findLabel(name);
    const target = kind === 'leave' ? label?.end : label?.start;
    if (target === undefined) throw sqlErrors.spLilabelMismatch(kind.toUpperCase(), name);
    this.#emitJump(target);
  }

  /** Throws 1313. */
  #compileReturn({ value }: ast.ReturnStatement): void {
    const { returns } = this.context;
    if (returns === undefined) throw sqlErrors.spBadReturn();
    this.hasReturn = true;
    const expression = this.expression(value, true);
    const assign = variableAssigner(returns);
    const step: Instruction = (run) =>
      chain(expression.evaluate(run), ({ type, value: given }) => {
        run.result = assign(type)(run.host.evaluation, given, 1);
        return Number.POSITIVE_INFINITY;
      });
    this.emit(step, 'expression');
  }

  // ---- declarations ---------------------------------------------------------------------------------------------------

  #declareVariables({ names, type, value }: ast.Declaration & { readonly kind: 'variables' }): void {
    // The DEFAULT expression is compiled first, so that it cannot see the variables being declared.
    const expression = value === undefined ? undefined : this.expression(value, true);
    for (const { name } of names) {
      const variable = this.declare(name, this.context.typeOf(name, type));
      this.setVariable(variable, expression);
    }
  }

  /** Emits an assignment. Without an expression, the variable is set to NULL. */
  setVariable(variable: Variable, expression: BodyExpression | undefined): void {
    const { slot } = variable;
    const after = this.nextStep;
    if (expression === undefined) {
      const clear: Instruction = (run) => {
        run.values[slot] = null;
        return after;
      };
      this.emit(clear, 'silent');
      return;
    }
    const assignerOf = variableAssigner(variable);
    const step: Instruction = (run) => {
      const bound = expression.bound(run);
      const { evaluation } = run.host;
      if (bound === undefined) {
        return expression.query(run).then(({ type, value }) => {
          run.values[slot] = assignerOf(type)(evaluation, value, 1);
          return after;
        });
      }
      run.values[slot] = assignerOf(bound.type)(evaluation, expression.valueOf(bound, run), 1);
      return after;
    };
    this.emit(step, 'expression');
  }

  /** Throws 1332. */
  #declareCondition({ name, value }: ast.Declaration & { readonly kind: 'condition' }): void {
    const { conditions } = this.#names;
    if (conditions.has(name.name.toLowerCase())) throw sqlErrors.spDupCond(name.name);
    conditions.set(name.name.toLowerCase(), value);
  }

  /** The body of a handler sees the variables of its block, but neither its handlers nor the labels around it. */
  #declareHandler(
    node: ast.Declaration & { readonly kind: 'handler' },
    handled: Set<string | number>,
    exit: JumpTarget,
  ): Handler {
    const conditions = node.conditions.map(
      (condition): HandledCondition =>
        condition.kind === 'named' ? this.#names.condition(condition.name.name) : condition,
    );
    for (const key of conditions.map(conditionKey)) {
      if (handled.has(key)) throw sqlErrors.spDupHandler();
      handled.add(key);
    }
    const after: JumpTarget = { at: 0 };
    this.#emitJump(after);
    const handler: Handler = { action: node.action, conditions, start: this.#steps.length, exit };
    const labels = this.#labels;
    this.#labels = [];
    this.compile(node.body);
    this.#labels = labels;
    this.emit((run) => run.leaveHandler(), 'silent');
    this.#bindJumpTarget(after);
    return handler;
  }

  // ---- cursors --------------------------------------------------------------------------------------------------------

  /** Throws 1333. */
  #declareCursor({ name: { name }, query }: ast.Declaration & { readonly kind: 'cursor' }): void {
    const { cursors } = this.#names;
    if (cursors.has(name.toLowerCase())) throw sqlErrors.spDupCurs(name);
    const slot = this.#cursorQueries.length;
    cursors.set(name.toLowerCase(), slot);
    const { tree, variables } = withPlaceholders(query, this.names);
    const statement: BodySql = { statement: tree, source: this.source, parameterCount: variables.length };
    this.#cursorQueries[slot] = { statement, variables };
    // When a block is entered again, cursors left open from the previous pass are closed.
    const after = this.nextStep;
    const close: Instruction = (run) => {
      const open = run.cursors[slot];
      run.cursors[slot] = undefined;
      return chain(open?.close(), () => after);
    };
    this.emit(close, 'silent');
  }

  #compileCursorStatement(node: ast.OpenCursor | ast.CloseCursor | ast.FetchCursor): void {
    const slot = this.#names.cursor(node.cursor.name);
    const after = this.nextStep;
    if (node.kind === 'fetch') this.#compileFetch(slot, node.targets, after);
    else if (node.kind === 'close') {
      const close: Instruction = (run) => {
        const cursor = openCursor(run, slot);
        run.cursors[slot] = undefined;
        return chain(cursor.close(), () => after);
      };
      this.emit(close, 'expression');
    } else {
      const { statement, variables } = this.#cursorQueries[slot] as CursorQuery;
      const open: Instruction = (run) => {
        if (run.cursors[slot] !== undefined) throw sqlErrors.spCursorAlreadyOpen();
        return run.host.queryIntoBuffer(statement, run.valuesOf(variables)).then((rows) => {
          run.cursors[slot] = new Cursor(rows);
          return after;
        });
      };
      this.emit(open, 'expression');
    }
  }

  #compileFetch(slot: number, targets: readonly ast.Identifier[], after: number): void {
    const variables = targets.map((target) => this.#targetVariable(target));
    const assigners = variables.map(variableAssigner);
    const fetch: Instruction = (run) => {
      const cursor = openCursor(run, slot);
      if (cursor.types.length !== variables.length) throw sqlErrors.spWrongNoOfFetchArgs();
      return chain(cursor.next(), (row) => {
        if (row === undefined) throw sqlErrors.spFetchNoData();
        variables.forEach((variable, i) => {
          const assign = (assigners[i] as (type: FieldType) => ColumnAssigner)(cursor.types[i] as FieldType);
          run.values[variable.slot] = assign(run.host.evaluation, row[i] ?? null, 1);
        });
        return after;
      });
    };
    this.emit(fetch, 'expression');
  }

  /** `isStrict` applies strict conversion, for a value that is assigned to a variable. */
  expression(node: ast.Expression, isStrict = false): BodyExpression {
    return new BodyExpression(node, this.source, this.names, isStrict);
  }

  /** Returns the function that assigns to a user variable, or to the program variable of that name. Throws 1327. */
  setterOf(target: ast.UserVariable | ast.Identifier): (run: ProgramCallFrame, value: TypedValue) => void {
    if ('kind' in target) return (run, value) => run.host.setUserVariable(target.name, value);
    const variable = this.#targetVariable(target);
    const assign = variableAssigner(variable);
    return (run, { type, value }) => {
      run.values[variable.slot] = assign(type)(run.host.evaluation, value, 1);
    };
  }

  /** Throws 1327. */
  #targetVariable({ name }: ast.Identifier): Variable {
    const variable = this.#names.variable(name);
    if (variable === undefined) throw sqlErrors.spUndeclaredVar(name);
    return variable;
  }
}

/** Throws 1326. */
function openCursor(run: ProgramCallFrame, slot: number): Cursor {
  const cursor = run.cursors[slot];
  if (cursor === undefined) throw sqlErrors.spCursorNotOpen();
  return cursor;
}

function conditionKey(condition: HandledCondition): string | number {
  if (condition.kind === 'errno') return condition.errno;
  return condition.kind === 'sqlstate' ? `sqlstate ${condition.sqlState}` : condition.kind;
}

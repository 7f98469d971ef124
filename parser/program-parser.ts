/**
 * Parses stored programs: the headers of routines, triggers and events, and the statements that occur only in their
 * bodies.
 */

import { sqlErrors } from '../engine/index.ts';
import type { Expression, Identifier } from './ast.ts';
import type { CreateProgram } from './ast-ddl.ts';
import type {
  BodyStatement,
  ConditionalBranch,
  ConditionValue,
  Declaration,
  EventDefinition,
  EventSchedule,
  HandlerCondition,
  IfStatement,
  LoopStatement,
  ProgramDefinition,
  RoutineCharacteristics,
  RoutineParameter,
  TriggerDefinition,
} from './ast-program.ts';
import { BindingParser } from './binding-parser.ts';
import { tokenizeNextStatement } from './lexer.ts';
import type { Statement } from './statement.ts';
import type { Mutable } from './token-reader.ts';

const BLOCK_END_KEYWORDS = ['END', 'ELSE', 'ELSEIF', 'WHEN', 'UNTIL'] as const;

export abstract class ProgramParser extends BindingParser {
  /** Parses a statement that is also allowed outside stored programs. */
  protected abstract anyStatement(): Statement;

  /** Parses the part of a CREATE that follows the name. */
  protected programDefinition(type: CreateProgram['type']): ProgramDefinition {
    if (type === 'trigger') return this.#parseTrigger();
    if (type !== 'event') return this.#parseRoutine(type);
    this.expect('ON', 'SCHEDULE');
    return this.#parseEvent(this.#parseSchedule());
  }

  /* ------------------------------------------------------------------ headers */

  #parseRoutine(type: 'procedure' | 'function'): ProgramDefinition {
    if (type === 'function' && this.is('RETURNS')) {
      // This is a loadable function in a shared library.
      this.skipToEnd();
      return { kind: 'loadable' };
    }
    const textStart = this.tokens.ends[this.index]!;
    this.expect('(');
    const parameters = this.is(')') ? [] : this.commaList(() => this.#parseParameter(type));
    const parameterText = this.text(textStart, this.start);
    this.expect(')');
    if (type === 'function') this.expect('RETURNS');
    const returns = type === 'function' ? this.dataType() : undefined;
    const characteristics = this.routineCharacteristics();
    return { kind: 'routine', parameters, parameterText, returns, characteristics, ...this.#parseBody() };
  }

  #parseParameter(type: 'procedure' | 'function'): RoutineParameter {
    const word = type === 'procedure' ? this.acceptKeyword('IN', 'OUT', 'INOUT') : undefined;
    const name = this.identifier();
    return { mode: word ?? 'in', name, type: this.dataType() };
  }

  protected routineCharacteristics(): RoutineCharacteristics {
    const found: Mutable<RoutineCharacteristics> = {
      comment: undefined,
      deterministic: undefined,
      dataAccess: undefined,
      security: undefined,
    };
    for (;;) {
      if (this.accept('COMMENT')) found.comment = this.stringText();
      else if (this.acceptAll('LANGUAGE', 'SQL')) continue;
      else if (this.acceptAll('NOT', 'DETERMINISTIC')) found.deterministic = false;
      else if (this.accept('DETERMINISTIC')) found.deterministic = true;
      else if (this.acceptAll('CONTAINS', 'SQL')) found.dataAccess = 'contains sql';
      else if (this.acceptAll('NO', 'SQL')) found.dataAccess = 'no sql';
      else if (this.acceptAll('READS', 'SQL', 'DATA')) found.dataAccess = 'reads sql data';
      else if (this.acceptAll('MODIFIES', 'SQL', 'DATA')) found.dataAccess = 'modifies sql data';
      else if (this.acceptAll('SQL', 'SECURITY')) found.security = this.expectKeyword('DEFINER', 'INVOKER');
      else return found;
    }
  }

  #parseTrigger(): TriggerDefinition {
    const time = this.expectKeyword('BEFORE', 'AFTER');
    const event = this.expectKeyword('INSERT', 'UPDATE', 'DELETE');
    this.expect('ON');
    const table = this.tableName();
    this.expect('FOR', 'EACH', 'ROW');
    const kind = this.acceptKeyword('FOLLOWS', 'PRECEDES');
    const order = kind && { kind, trigger: this.identifier() };
    return { kind: 'trigger', time, event, table, order, ...this.#parseBody() };
  }

  #parseSchedule(): EventSchedule {
    const part = () => this.recordClause(this.index, this.expression());
    if (this.accept('AT')) return { kind: 'at', at: part() };
    this.expect('EVERY');
    const amount = part();
    const unit = this.intervalUnit();
    const starts = this.accept('STARTS') ? part() : undefined;
    const ends = this.accept('ENDS') ? part() : undefined;
    return { kind: 'every', amount, unit, starts, ends };
  }

  #parseEvent(schedule: EventSchedule | undefined): EventDefinition {
    const preserve = this.#parseOnCompletionPreserve();
    const renameTo = schedule === undefined && this.acceptAll('RENAME', 'TO') ? this.tableName() : undefined;
    const status = this.#parseEventStatus();
    const comment = this.accept('COMMENT') ? this.stringText() : undefined;
    const body = this.accept('DO') ? this.#parseBody() : { body: undefined, bodyText: undefined };
    return { kind: 'event', schedule, preserve, renameTo, status, comment, ...body };
  }

  #parseOnCompletionPreserve(): boolean | undefined {
    if (!this.acceptAll('ON', 'COMPLETION')) return undefined;
    const isKept = !this.accept('NOT');
    this.expect('PRESERVE');
    return isKept;
  }

  #parseEventStatus(): EventDefinition['status'] {
    if (this.accept('ENABLE')) return 'enabled';
    if (!this.accept('DISABLE')) return undefined;
    if (!this.accept('ON')) return 'disabled';
    this.expectOneOf('SLAVE', 'REPLICA');
    return 'disabled on replica';
  }

  /** Parses the part of ALTER EVENT that follows the name. */
  protected eventChanges(): EventDefinition {
    return this.#parseEvent(this.acceptAll('ON', 'SCHEDULE') ? this.#parseSchedule() : undefined);
  }

  /* ------------------------------------------------------------------ bodies */

  #parseBody(): { readonly body: BodyStatement; readonly bodyText: string } {
    const from = this.start;
    const body = this.#parseBodyStatement();
    // A comment after a single-statement body is part of the body.
    const end = body.kind === 'block' ? this.end : this.start;
    return { body, bodyText: this.text(from, end).trimEnd() };
  }

  /** Consumes the semicolon after a statement in a compound statement, and tokenizes the text that follows. */
  protected expectSemicolon(): void {
    if (!this.atEnd || this.tokens.statementEnd >= this.source.length) throw this.unexpected();
    tokenizeNextStatement(this.tokens, this.mode);
    this.index++;
  }

  #parseStatements(): BodyStatement[] {
    const statements: BodyStatement[] = [];
    while (!this.isAny(...BLOCK_END_KEYWORDS)) {
      statements.push(this.#parseBodyStatement());
      this.expectSemicolon();
    }
    return statements;
  }

  #parseNonEmptyStatements(): BodyStatement[] {
    const statements = this.#parseStatements();
    if (statements.length === 0) throw this.unexpected();
    return statements;
  }

  #parseBodyStatement(): BodyStatement {
    return this.nested(() => this.#dispatchBodyStatement());
  }

  #dispatchBodyStatement(): BodyStatement {
    const { start } = this;
    if (this.isIdentifier() && this.peekIs(1, ':')) return this.#parseLabelledStatement();
    if (this.is('BEGIN')) return this.#parseBlock(undefined);
    if (this.accept('IF')) return { kind: 'if', ...this.#parseBranches('ELSEIF', 'IF'), start, end: this.end };
    if (this.accept('CASE')) return this.#parseCase(start);
    if (this.isAny('LOOP', 'WHILE', 'REPEAT')) return this.#parseLoop(undefined);
    if (this.accept('RETURN')) return { kind: 'return', value: this.expression(), start, end: this.end };
    if (this.accept('FETCH')) return this.#parseFetch(start);
    const kind = this.acceptKeyword('LEAVE', 'ITERATE', 'OPEN', 'CLOSE');
    if (kind === 'leave' || kind === 'iterate') return { kind, label: this.identifier(), start, end: this.end };
    if (kind !== undefined) return { kind, cursor: this.identifier(), start, end: this.end };
    return { kind: 'sql', statement: this.anyStatement(), start, end: this.end };
  }

  #parseLabelledStatement(): BodyStatement {
    const label = this.identifier();
    this.expect(':');
    return this.is('BEGIN') ? this.#parseBlock(label) : this.#parseLoop(label);
  }

  /** Parses the optional label after END, which must match the opening label. */
  #parseEndLabel(label: Identifier | undefined): void {
    if (!this.isIdentifier()) return;
    const end = this.identifier();
    if (end.name.toLowerCase() !== label?.name.toLowerCase()) throw sqlErrors.spLabelMismatch(end.name);
  }

  #parseBlock(label: Identifier | undefined): BodyStatement {
    const { start } = this;
    this.expect('BEGIN');
    const declarations: Declaration[] = [];
    while (this.accept('DECLARE')) {
      declarations.push(this.#parseDeclaration());
      this.expectSemicolon();
    }
    const statements = this.#parseStatements();
    this.expect('END');
    this.#parseEndLabel(label);
    return { kind: 'block', label, declarations, statements, start, end: this.end };
  }

  /** Parses an IF or CASE statement from its first condition to its end. */
  #parseBranches(next: 'ELSEIF' | 'WHEN', last: 'IF' | 'CASE'): Pick<IfStatement, 'branches' | 'otherwise'> {
    const branches: ConditionalBranch[] = [];
    do {
      const when = this.expression();
      this.expect('THEN');
      branches.push({ when, statements: this.#parseNonEmptyStatements() });
    } while (this.accept(next));
    const otherwise = this.accept('ELSE') ? this.#parseNonEmptyStatements() : undefined;
    this.expect('END', last);
    return { branches, otherwise };
  }

  #parseCase(start: number): BodyStatement {
    const operand: Expression | undefined = this.is('WHEN') ? undefined : this.expression();
    this.expect('WHEN');
    return { kind: 'case-statement', operand, ...this.#parseBranches('WHEN', 'CASE'), start, end: this.end };
  }

  #parseLoop(label: Identifier | undefined): LoopStatement {
    const { start } = this;
    const word = this.expectOneOf('LOOP', 'WHILE', 'REPEAT');
    let condition: Expression | undefined;
    if (word === 'WHILE') {
      condition = this.expression();
      this.expect('DO');
    }
    const statements = this.#parseNonEmptyStatements();
    if (word === 'REPEAT') {
      this.expect('UNTIL');
      condition = this.expression();
    }
    this.expect('END', word);
    this.#parseEndLabel(label);
    const kinds = { LOOP: 'loop', WHILE: 'while', REPEAT: 'repeat' } as const;
    return { kind: kinds[word], label, condition, statements, start, end: this.end };
  }

  #parseFetch(start: number): BodyStatement {
    if (!this.acceptAll('NEXT', 'FROM')) this.accept('FROM');
    const cursor = this.identifier();
    this.expect('INTO');
    return { kind: 'fetch', cursor, targets: this.identifierList(), start, end: this.end };
  }

  /* ------------------------------------------------------------------ DECLARE */

  #parseDeclaration(): Declaration {
    const action = this.acceptKeyword('CONTINUE', 'EXIT');
    if (action !== undefined && this.accept('HANDLER')) {
      this.expect('FOR');
      const conditions = this.commaList(() => this.#parseHandlerCondition());
      return { kind: 'handler', action, conditions, body: this.#parseBodyStatement() };
    }
    if (action !== undefined) this.index--;
    const names = this.identifierList();
    const [name] = names;
    if (names.length === 1 && name !== undefined) {
      if (this.acceptAll('CURSOR', 'FOR')) return { kind: 'cursor', name, query: this.#parseCursorQuery() };
      if (this.acceptAll('CONDITION', 'FOR')) return { kind: 'condition', name, value: this.#parseConditionValue() };
    }
    const type = this.dataType();
    return { kind: 'variables', names, type, value: this.accept('DEFAULT') ? this.expression() : undefined };
  }

  #parseCursorQuery(): (Declaration & { readonly kind: 'cursor' })['query'] {
    if (!this.isAny('SELECT', '(', 'WITH', 'TABLE', 'VALUES')) throw this.unexpected();
    const query = this.query();
    if (query.into !== undefined) throw sqlErrors.spBadCursorSelect();
    return query;
  }

  /** Parses an optional SQLSTATE [VALUE] 'state'. */
  protected sqlState(): string | undefined {
    if (!this.accept('SQLSTATE')) return undefined;
    this.accept('VALUE');
    return this.stringText();
  }

  #parseConditionValue(): ConditionValue {
    const sqlState = this.sqlState();
    if (sqlState !== undefined) {
      if (!/^[0-9A-Z]{5}$/.test(sqlState) || sqlState.startsWith('00')) throw sqlErrors.spBadSqlstate(sqlState);
      return { kind: 'sqlstate', sqlState };
    }
    const errno = this.integer();
    if (errno === 0) throw sqlErrors.wrongValue('CONDITION', '0');
    return { kind: 'errno', errno };
  }

  #parseHandlerCondition(): HandlerCondition {
    if (this.accept('SQLWARNING')) return { kind: 'sqlwarning' };
    if (this.accept('SQLEXCEPTION')) return { kind: 'sqlexception' };
    if (this.acceptAll('NOT', 'FOUND')) return { kind: 'not-found' };
    if (this.isIdentifier() && !this.is('SQLSTATE')) return { kind: 'named', name: this.identifier() };
    return this.#parseConditionValue();
  }
}

/**
 * Parses stored programs: the headers of routines, triggers and events, and the statements that occur only in their
 * bodies.
 */

import { sqlErrors } from '../engine/index.ts';
import type { Expression, Identifier } from './ast.ts';
import type {
  BodyBranch,
  BodyStatement,
  ConditionValue,
  Declaration,
  EventDefinition,
  EventSchedule,
  HandlerCondition,
  IfStatement,
  LoopStatement,
  ProgramDefinition,
  RoutineCharacteristics,
  RoutineDefinition,
  RoutineParameter,
  TriggerDefinition,
} from './ast-program.ts';
import { BindingParser } from './binding-parser.ts';
import { tokenizeNextStatement } from './lexer.ts';
import type { Statement } from './statement.ts';
import type { Mutable } from './token-reader.ts';
import { TOKEN } from './tokens.ts';

type ProgramType = 'procedure' | 'function' | 'trigger' | 'event';

const CONTAINER_ENDS = ['END', 'ELSE', 'ELSEIF', 'WHEN', 'UNTIL'] as const;

export abstract class ProgramParser extends BindingParser {
  /** Parses a statement that is also allowed outside stored programs. */
  protected abstract anyStatement(): Statement;

  /** Parses the part of a CREATE that follows the name. */
  protected programDefinition(type: ProgramType): ProgramDefinition {
    switch (type) {
      case 'procedure':
      case 'function':
        return this.#routine(type);
      case 'trigger':
        return this.#trigger();
      case 'event':
        this.expect('ON', 'SCHEDULE');
        return this.#event(this.#schedule());
    }
  }

  /* ------------------------------------------------------------------ headers */

  #routine(type: 'procedure' | 'function'): ProgramDefinition {
    if (type === 'function' && this.is('RETURNS')) {
      // This is a loadable function in a shared library.
      this.skipToEnd();
      return { kind: 'loadable' };
    }
    const textStart = this.tokens.ends[this.index]!;
    this.expect('(');
    const parameters = this.is(')') ? [] : this.commaList(() => this.#parameter(type));
    const parameterText = this.text(textStart, this.start);
    this.expect(')');
    let returns: RoutineDefinition['returns'];
    if (type === 'function') {
      this.expect('RETURNS');
      returns = this.dataType();
    }
    const characteristics = this.routineCharacteristics();
    return { kind: 'routine', parameters, parameterText, returns, characteristics, ...this.#body() };
  }

  #parameter(type: 'procedure' | 'function'): RoutineParameter {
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
      else if (this.acceptAll('SQL', 'SECURITY')) {
        found.security = this.expectOneOf('DEFINER', 'INVOKER') === 'DEFINER' ? 'definer' : 'invoker';
      } else return found;
    }
  }

  #trigger(): TriggerDefinition {
    const time = this.expectOneOf('BEFORE', 'AFTER') === 'BEFORE' ? 'before' : 'after';
    const event = this.expectKeyword('INSERT', 'UPDATE', 'DELETE');
    this.expect('ON');
    const table = this.tableName();
    this.expect('FOR', 'EACH', 'ROW');
    const kind = this.acceptKeyword('FOLLOWS', 'PRECEDES');
    const order = kind && { kind, trigger: this.identifier() };
    return { kind: 'trigger', time, event, table, order, ...this.#body() };
  }

  #schedule(): EventSchedule {
    const part = () => this.clause(this.index, this.expression());
    if (this.accept('AT')) return { kind: 'at', at: part() };
    this.expect('EVERY');
    const amount = part();
    const unit = this.intervalUnit();
    const starts = this.accept('STARTS') ? part() : undefined;
    const ends = this.accept('ENDS') ? part() : undefined;
    return { kind: 'every', amount, unit, starts, ends };
  }

  #event(schedule: EventSchedule | undefined): EventDefinition {
    const preserve = this.#preserve();
    const renameTo = schedule === undefined && this.acceptAll('RENAME', 'TO') ? this.tableName() : undefined;
    const status = this.#eventStatus();
    const comment = this.accept('COMMENT') ? this.stringText() : undefined;
    const body = this.accept('DO') ? this.#body() : { body: undefined, bodyText: undefined };
    return { kind: 'event', schedule, preserve, renameTo, status, comment, ...body };
  }

  #preserve(): boolean | undefined {
    if (!this.acceptAll('ON', 'COMPLETION')) return undefined;
    const isKept = !this.accept('NOT');
    this.expect('PRESERVE');
    return isKept;
  }

  #eventStatus(): EventDefinition['status'] {
    if (this.accept('ENABLE')) return 'enabled';
    if (!this.accept('DISABLE')) return undefined;
    if (!this.accept('ON')) return 'disabled';
    this.expectOneOf('SLAVE', 'REPLICA');
    return 'disabled on replica';
  }

  /** Parses the part of ALTER EVENT that follows the name. */
  protected eventChanges(): EventDefinition {
    return this.#event(this.acceptAll('ON', 'SCHEDULE') ? this.#schedule() : undefined);
  }

  /* ------------------------------------------------------------------ bodies */

  #body(): { readonly body: BodyStatement; readonly bodyText: string } {
    const from = this.start;
    const body = this.#bodyStatement();
    // A comment after a single-statement body is part of the body.
    const end = body.kind === 'block' ? this.end : this.start;
    return { body, bodyText: this.text(from, end).trimEnd() };
  }

  /** Consumes the semicolon after a statement in a compound statement, and tokenizes the text that follows. */
  #semicolon(): void {
    if (!this.atEnd || this.tokens.statementEnd >= this.source.length) throw this.unexpected();
    tokenizeNextStatement(this.tokens, this.mode);
    this.index++;
  }

  #statements(): BodyStatement[] {
    const statements: BodyStatement[] = [];
    while (!this.isAny(...CONTAINER_ENDS)) {
      statements.push(this.#bodyStatement());
      this.#semicolon();
    }
    return statements;
  }

  #someStatements(): BodyStatement[] {
    const statements = this.#statements();
    if (statements.length === 0) throw this.unexpected();
    return statements;
  }

  #bodyStatement(): BodyStatement {
    this.enter();
    const statement = this.#anyBodyStatement();
    this.leave();
    return statement;
  }

  #anyBodyStatement(): BodyStatement {
    const { start } = this;
    if (this.isIdentifier() && this.peekIs(1, ':')) return this.#labelled();
    switch (this.symbol) {
      case 'BEGIN':
        return this.#block(undefined);
      case 'IF':
        return this.#if();
      case 'CASE':
        return this.#case();
      case 'LOOP':
      case 'WHILE':
      case 'REPEAT':
        return this.#loop(undefined);
      case 'LEAVE':
      case 'ITERATE':
        return { kind: this.expectKeyword('LEAVE', 'ITERATE'), label: this.identifier(), start, end: this.end };
      case 'RETURN':
        this.index++;
        return { kind: 'return', value: this.expression(), start, end: this.end };
      case 'OPEN':
      case 'CLOSE':
        return { kind: this.expectKeyword('OPEN', 'CLOSE'), cursor: this.identifier(), start, end: this.end };
      case 'FETCH':
        return this.#fetch();
      default:
        return { kind: 'sql', statement: this.anyStatement(), start, end: this.end };
    }
  }

  #labelled(): BodyStatement {
    const label = this.identifier();
    this.expect(':');
    return this.is('BEGIN') ? this.#block(label) : this.#loop(label);
  }

  /** Parses the optional label after END, which must match the opening label. */
  #endLabel(label: Identifier | undefined): void {
    if (!this.isIdentifier()) return;
    const end = this.identifier();
    if (end.name.toLowerCase() !== label?.name.toLowerCase()) throw sqlErrors.spLabelMismatch(end.name);
  }

  #block(label: Identifier | undefined): BodyStatement {
    const { start } = this;
    this.expect('BEGIN');
    const declarations: Declaration[] = [];
    while (this.accept('DECLARE')) {
      declarations.push(this.#declaration());
      this.#semicolon();
    }
    const statements = this.#statements();
    this.expect('END');
    this.#endLabel(label);
    return { kind: 'block', label, declarations, statements, start, end: this.end };
  }

  #if(): BodyStatement {
    const { start } = this;
    this.expect('IF');
    return { kind: 'if', ...this.#branches('ELSEIF', 'IF'), start, end: this.end };
  }

  /** Parses an IF or CASE statement from its first condition to its end. */
  #branches(next: 'ELSEIF' | 'WHEN', last: 'IF' | 'CASE'): Pick<IfStatement, 'branches' | 'otherwise'> {
    const branches: BodyBranch[] = [];
    do {
      const when = this.expression();
      this.expect('THEN');
      branches.push({ when, statements: this.#someStatements() });
    } while (this.accept(next));
    const otherwise = this.accept('ELSE') ? this.#someStatements() : undefined;
    this.expect('END', last);
    return { branches, otherwise };
  }

  #case(): BodyStatement {
    const { start } = this;
    this.expect('CASE');
    const operand: Expression | undefined = this.is('WHEN') ? undefined : this.expression();
    this.expect('WHEN');
    return { kind: 'case-statement', operand, ...this.#branches('WHEN', 'CASE'), start, end: this.end };
  }

  #loop(label: Identifier | undefined): LoopStatement {
    const { start } = this;
    const word = this.expectOneOf('LOOP', 'WHILE', 'REPEAT');
    let condition: Expression | undefined;
    if (word === 'WHILE') {
      condition = this.expression();
      this.expect('DO');
    }
    const statements = this.#someStatements();
    if (word === 'REPEAT') {
      this.expect('UNTIL');
      condition = this.expression();
    }
    this.expect('END', word);
    this.#endLabel(label);
    const kinds = { LOOP: 'loop', WHILE: 'while', REPEAT: 'repeat' } as const;
    return { kind: kinds[word], label, condition, statements, start, end: this.end };
  }

  #fetch(): BodyStatement {
    const { start } = this;
    this.expect('FETCH');
    if (!this.acceptAll('NEXT', 'FROM')) this.accept('FROM');
    const cursor = this.identifier();
    this.expect('INTO');
    return { kind: 'fetch', cursor, targets: this.identifierList(), start, end: this.end };
  }

  /* ------------------------------------------------------------------ DECLARE */

  #declaration(): Declaration {
    const action = this.acceptKeyword('CONTINUE', 'EXIT');
    if (action !== undefined && this.accept('HANDLER')) {
      this.expect('FOR');
      const conditions = this.commaList(() => this.#handlerCondition());
      return { kind: 'handler', action, conditions, body: this.#bodyStatement() };
    }
    if (action !== undefined) this.index--;
    const names = this.identifierList();
    const [name] = names;
    if (names.length === 1 && name !== undefined) {
      if (this.acceptAll('CURSOR', 'FOR')) return { kind: 'cursor', name, query: this.#cursorQuery() };
      if (this.acceptAll('CONDITION', 'FOR')) return { kind: 'condition', name, value: this.#conditionValue() };
    }
    const type = this.dataType();
    return { kind: 'variables', names, type, value: this.accept('DEFAULT') ? this.expression() : undefined };
  }

  #cursorQuery(): (Declaration & { readonly kind: 'cursor' })['query'] {
    if (!this.isAny('SELECT', '(', 'WITH', 'TABLE', 'VALUES')) throw this.unexpected();
    const query = this.query();
    if (query.into !== undefined) throw sqlErrors.spBadCursorSelect();
    return query;
  }

  #conditionValue(): ConditionValue {
    if (this.accept('SQLSTATE')) {
      this.accept('VALUE');
      const sqlState = this.stringText();
      if (!/^[0-9A-Z]{5}$/.test(sqlState) || sqlState.startsWith('00')) throw sqlErrors.spBadSqlstate(sqlState);
      return { kind: 'sqlstate', sqlState };
    }
    if (this.type !== TOKEN.integer) throw this.unexpected();
    const errno = this.integer();
    if (errno === 0) throw sqlErrors.wrongValue('CONDITION', '0');
    return { kind: 'errno', errno };
  }

  #handlerCondition(): HandlerCondition {
    if (this.accept('SQLWARNING')) return { kind: 'sqlwarning' };
    if (this.accept('SQLEXCEPTION')) return { kind: 'sqlexception' };
    if (this.acceptAll('NOT', 'FOUND')) return { kind: 'not-found' };
    if (this.isIdentifier() && !this.is('SQLSTATE')) return { kind: 'named', name: this.identifier() };
    return this.#conditionValue();
  }
}

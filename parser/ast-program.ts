/**
 * The AST of stored programs (routines, triggers and events): their headers and the statements of their bodies.
 * Variable names are not resolved here, so in SQL statements they appear as column references. The invariants in
 * `ast.ts` apply.
 */

import type { DataType, Expression, Identifier, IntervalUnit, QueryExpression, SourceSpan, TableName } from './ast.ts';
import type { Statement } from './statement.ts';

export interface RoutineParameter {
  readonly mode: 'in' | 'out' | 'inout';
  readonly name: Identifier;
  readonly type: DataType;
}

export interface RoutineCharacteristics {
  readonly comment: string | undefined;
  readonly deterministic: boolean | undefined;
  readonly dataAccess: 'contains sql' | 'no sql' | 'reads sql data' | 'modifies sql data' | undefined;
  readonly security: 'definer' | 'invoker' | undefined;
}

export interface RoutineDefinition {
  readonly kind: 'routine';
  readonly parameters: readonly RoutineParameter[];
  /** The parameter list as written between the parentheses. */
  readonly parameterText: string;
  /** The return type, which only a function has. */
  readonly returns: DataType | undefined;
  readonly characteristics: RoutineCharacteristics;
  readonly body: BodyStatement;
  readonly bodyText: string;
}

export interface TriggerDefinition {
  readonly kind: 'trigger';
  readonly time: 'before' | 'after';
  readonly event: 'insert' | 'update' | 'delete';
  readonly table: TableName;
  readonly order: { readonly kind: 'follows' | 'precedes'; readonly trigger: Identifier } | undefined;
  readonly body: BodyStatement;
  readonly bodyText: string;
}

export type EventSchedule =
  | { readonly kind: 'at'; readonly at: Expression }
  | {
      readonly kind: 'every';
      readonly amount: Expression;
      readonly unit: IntervalUnit;
      readonly starts: Expression | undefined;
      readonly ends: Expression | undefined;
    };

/** The definition of an event. In ALTER EVENT, only the changed parts are set. */
export interface EventDefinition {
  readonly kind: 'event';
  readonly schedule: EventSchedule | undefined;
  readonly preserve: boolean | undefined;
  readonly renameTo: TableName | undefined;
  readonly status: 'enabled' | 'disabled' | 'disabled on replica' | undefined;
  readonly comment: string | undefined;
  readonly body: BodyStatement | undefined;
  readonly bodyText: string | undefined;
}

/** CREATE FUNCTION … SONAME, which defines a loadable function in a shared library. */
export interface LoadableFunctionDefinition {
  readonly kind: 'loadable';
}

export type ProgramDefinition = RoutineDefinition | TriggerDefinition | EventDefinition | LoadableFunctionDefinition;

/* ------------------------------------------------------------------ bodies */

export type BodyStatement =
  | Block
  | IfStatement
  | CaseStatement
  | LoopStatement
  | JumpStatement
  | ReturnStatement
  | OpenCursor
  | FetchCursor
  | CloseCursor
  | EmbeddedSqlStatement;

/** Any other statement. */
export interface EmbeddedSqlStatement extends SourceSpan {
  readonly kind: 'sql';
  readonly statement: Statement;
}

export interface Block extends SourceSpan {
  readonly kind: 'block';
  readonly label: Identifier | undefined;
  readonly declarations: readonly Declaration[];
  readonly statements: readonly BodyStatement[];
}

export type Declaration =
  | {
      readonly kind: 'variables';
      readonly names: readonly Identifier[];
      readonly type: DataType;
      readonly value: Expression | undefined;
    }
  | { readonly kind: 'condition'; readonly name: Identifier; readonly value: ConditionValue }
  | { readonly kind: 'cursor'; readonly name: Identifier; readonly query: QueryExpression }
  | {
      readonly kind: 'handler';
      readonly action: 'continue' | 'exit';
      readonly conditions: readonly HandlerCondition[];
      readonly body: BodyStatement;
    };

export type ConditionValue =
  { readonly kind: 'errno'; readonly errno: number } | { readonly kind: 'sqlstate'; readonly sqlState: string };

export type HandlerCondition =
  | ConditionValue
  | { readonly kind: 'named'; readonly name: Identifier }
  | { readonly kind: 'sqlwarning' | 'not-found' | 'sqlexception' };

export interface IfStatement extends SourceSpan {
  readonly kind: 'if';
  readonly branches: readonly ConditionalBranch[];
  readonly otherwise: readonly BodyStatement[] | undefined;
}

/** A CASE statement. Without `operand`, each WHEN has its own condition. */
export interface CaseStatement extends SourceSpan {
  readonly kind: 'case-statement';
  readonly operand: Expression | undefined;
  readonly branches: readonly ConditionalBranch[];
  readonly otherwise: readonly BodyStatement[] | undefined;
}

export interface ConditionalBranch {
  readonly when: Expression;
  readonly statements: readonly BodyStatement[];
}

export interface LoopStatement extends SourceSpan {
  readonly kind: 'loop' | 'while' | 'repeat';
  readonly label: Identifier | undefined;
  /** The condition of WHILE or UNTIL. LOOP has none. */
  readonly condition: Expression | undefined;
  readonly statements: readonly BodyStatement[];
}

export interface JumpStatement extends SourceSpan {
  readonly kind: 'leave' | 'iterate';
  readonly label: Identifier;
}

export interface ReturnStatement extends SourceSpan {
  readonly kind: 'return';
  readonly value: Expression;
}

export interface OpenCursor extends SourceSpan {
  readonly kind: 'open';
  readonly cursor: Identifier;
}

export interface FetchCursor extends SourceSpan {
  readonly kind: 'fetch';
  readonly cursor: Identifier;
  readonly targets: readonly Identifier[];
}

export interface CloseCursor extends SourceSpan {
  readonly kind: 'close';
  readonly cursor: Identifier;
}

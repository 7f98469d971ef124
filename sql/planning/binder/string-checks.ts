/**
 * Checks the implicit character set conversions and collation mixes of a statement. As in MySQL, a string is not
 * compared in a character set that lacks one of its characters, because the collation would take that character for a
 * question mark. What MySQL refuses although it has a right result is accepted with a warning.
 */

import {
  COMPLETE_CHARSETS,
  type Collation,
  type CollationDerivation,
  coercibilityOf,
  type Datum,
  type Expression,
  findCharset,
  type OperandCheck,
  type SqlError,
  type StringChecks,
  sqlErrors,
  UNICODE_CHARSETS,
} from '../../../engine/index.ts';
import { type IgnoredFeature, reportTolerated } from '../../statement/compatibility.ts';
import type { PlanCheck } from '../../statement/statement-context.ts';
import { addOperandCheck } from './operand-checks.ts';

export interface CheckedStatement {
  readonly checks?: Map<string, PlanCheck>;
  readonly parameterTypes: readonly unknown[];
  readonly collationConnection: Collation;
  /** The expression is about to become part of a table. */
  readonly isNewDefinition?: boolean;
}

export function inexactOrder({ name }: Collation): IgnoredFeature {
  return { what: `COLLATE ${name}`, instead: 'its letters sort in another order than in MySQL' };
}

export class StatementStringChecks implements StringChecks {
  /** The uids of the columns that hold results of stored functions. */
  readonly functionResults = new Set<number>();
  /** The fixed operands whose characters are kept, each with the function that refuses them instead. */
  readonly #kept = new Map<Expression, () => void>();
  /** The expressions that compute the result columns of queries, by the key of the expression that reads them. */
  readonly #sources = new Map<string, readonly Expression[]>();
  readonly #statement: CheckedStatement;
  readonly #isStoredInTable: () => boolean;

  constructor(statement: CheckedStatement, isStoredInTable: () => boolean) {
    this.#statement = statement;
    this.#isStoredInTable = isStoredInTable;
  }

  /** The expressions of a table are checked when they are defined, so that no later check can stop its writes. */
  get isEnabled(): boolean {
    return !this.#isStoredInTable();
  }

  /** Subqueries have the slots after the statement's parameters. */
  isComputed(operand: Expression): boolean {
    if (operand.kind === 'parameter') return operand.index >= this.#statement.parameterTypes.length;
    return operand.kind !== 'constant';
  }

  requireEncodable(operand: Expression, collation: Collation, mixError: () => SqlError, isTolerated: boolean): void {
    const charset = findCharset(collation.charset);
    const isLossy = (value: Datum | undefined): boolean => typeof value === 'string' && !charset?.canEncode(value);
    const instead = 'the string keeps its characters';
    if (operand.kind === 'call') {
      const check: OperandCheck = (_context, value) => {
        if (isLossy(value)) throw mixError();
      };
      const refuse = (): void => addOperandCheck(this.#statement, operand, check);
      if (isTolerated) this.#kept.set(operand, refuse);
      else if (this.#statement.isNewDefinition === true) refuse();
    } else if (isTolerated && !this.isComputed(operand))
      this.#kept.set(operand, () => this.requireEncodable(operand, collation, mixError, false));
    if (operand.kind === 'constant' && isLossy(operand.value)) {
      if (!isTolerated) throw mixError();
      this.#tolerate(mixError(), instead);
    }
    if (operand.kind !== 'parameter' || this.isComputed(operand)) return;
    this.#statement.checks?.set(`${operand.index} ${collation.charset} ${isTolerated}`, (context) => {
      if (!isLossy(context.evaluation.parameters[operand.index])) return;
      const error =
        operand.origin === 'marker'
          ? sqlErrors.impossibleStringConversion(operand.type.collation.name, collation.name)
          : mixError();
      if (!isTolerated) throw error;
      reportTolerated(context, error, instead);
    });
  }

  requireExact(operand: Expression, collation: Collation): void {
    if (this.#kept.size > 0 && !UNICODE_CHARSETS.has(collation.charset)) this.#refuseKept(operand);
  }

  /** Lets `requireExact` follow a result of a query, which is read as a column or parameter, to its expressions. */
  addSources(result: Expression, sources: readonly Expression[]): void {
    if (this.#kept.size > 0) this.#sources.set(keyOf(result), sources);
  }

  /** `followed` keeps a result that is read many times from being followed as often. */
  #refuseKept(operand: Expression, followed = new Set<Expression>()): void {
    if (followed.has(operand)) return;
    followed.add(operand);
    this.#kept.get(operand)?.();
    const { class: typeClass, collation } = operand.type;
    if (typeClass !== 'bytes' && (typeClass !== 'string' || COMPLETE_CHARSETS.has(collation.charset))) return;
    const sources = operand.kind === 'call' ? operand.args : this.#sources.get(keyOf(operand));
    for (const source of sources ?? []) this.#refuseKept(source, followed);
  }

  /**
   * The result of a function takes precedence over a literal. A variable gives way to a column, unless it is
   * case-sensitive, because the comparison would then match more rows than its declaration allows.
   */
  fallbackDerivation(operand: Expression): CollationDerivation | undefined {
    const { collation } = operand.type;
    const coercibility = coercibilityOf(operand);
    const leaves = leavesOf(operand);
    if (coercibility === 4 && leaves.some((leaf) => leaf.kind === 'column' && this.functionResults.has(leaf.index)))
      return { collation, coercibility: 2 };
    const sources = leaves.filter((leaf) => coercibilityOf(leaf) === 2);
    const isOfVariables =
      sources.length > 0 && sources.every((leaf) => leaf.kind === 'parameter' && leaf.origin === 'variable');
    if (coercibility !== 2 || !isOfVariables || !collation.name.endsWith('_ci')) return undefined;
    return { collation: this.#statement.collationConnection, coercibility: 4 };
  }

  tolerateMix(error: SqlError, chosen: Collation): void {
    this.#tolerate(error, `${chosen.name} is used`);
  }

  #tolerate(error: SqlError, instead: string): void {
    this.#statement.checks?.set(error.message, (context) => reportTolerated(context, error, instead));
  }
}

function keyOf(expression: Expression): string {
  return 'index' in expression ? `${expression.kind} ${expression.index}` : '';
}

function leavesOf(expression: Expression): readonly Expression[] {
  return expression.kind === 'call' ? expression.args.flatMap(leavesOf) : [expression];
}

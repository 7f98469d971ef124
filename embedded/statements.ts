/** The methods that run statements, which a database and its sessions share. They validate the caller's arguments. */

import type { Parameter, Queryable, QueryOptions, Result } from './api.ts';
import { ArgumentError, type CallerStack, captureCallerStack, withCallerStack } from './errors.ts';
import { retain } from './lifetime.ts';
import { type ExpandedSql, expandPlaceholders } from './placeholders.ts';

/** One statement with valid arguments, whose values were copied at the call. @internal */
export interface Query extends ExpandedSql {
  readonly rowMode: 'object' | 'array';
}

/** @internal */
export function queryOf(sql: unknown, parameters: unknown = [], options: unknown = {}): Query {
  if (typeof sql !== 'string') {
    const isTemplate = Array.isArray(sql) && 'raw' in sql;
    throw new ArgumentError(isTemplate ? 'use sql`…` for a tagged template' : 'the statement must be a string');
  }
  if (!Array.isArray(parameters))
    throw new ArgumentError("the parameters must be an array with one value for each ?, as in query('SELECT ?', [1])");
  const { rowMode = 'object', ...others } = options as QueryOptions;
  if ((rowMode !== 'object' && rowMode !== 'array') || Object.keys(others).length > 0)
    throw new ArgumentError("the only option of a query is rowMode, which is 'object' or 'array'");
  const { text, values, doubtfulArray } = expandPlaceholders(sql, parameters);
  return { text, values, doubtfulArray, rowMode };
}

function textOfTemplate(parts: TemplateStringsArray): string {
  if (!Array.isArray(parts) || !('raw' in parts))
    throw new ArgumentError('sql is a template tag, as in sql`SELECT 1`; use query for a string');
  // A tagged template with an invalid escape sequence has undefined parts instead of a syntax error.
  if (parts.includes(undefined)) throw new ArgumentError('the template has an invalid escape sequence');
  return parts.join('?');
}

async function runWithCallerStack<T>(caller: CallerStack, work: () => Promise<T>): Promise<T> {
  // The closure refers to the database, which must stay open until the call ends.
  const release = retain(work);
  try {
    return await work();
  } catch (error) {
    throw withCallerStack(error, caller);
  } finally {
    release();
  }
}

export abstract class Statements implements Queryable {
  query<Row = Record<string, unknown>>(
    sql: string,
    parameters?: readonly Parameter[],
    options?: { readonly rowMode?: 'object' },
  ): Promise<Result<Row>>;
  query<Row = unknown[]>(
    sql: string,
    parameters: readonly Parameter[] | undefined,
    options: QueryOptions,
  ): Promise<Result<Row>>;
  query(sql: string, parameters?: readonly Parameter[], options?: QueryOptions): Promise<Result<unknown>> {
    return runWithCallerStack(captureCallerStack(Statements.prototype.query), () =>
      this.runQuery(queryOf(sql, parameters, options)),
    );
  }

  sql<Row = Record<string, unknown>>(
    parts: TemplateStringsArray,
    ...values: readonly Parameter[]
  ): Promise<Result<Row>> {
    return runWithCallerStack(captureCallerStack(Statements.prototype.sql), () =>
      this.runQuery(queryOf(textOfTemplate(parts), values)),
    );
  }

  run(script: string | Uint8Array): Promise<void> {
    return runWithCallerStack(captureCallerStack(Statements.prototype.run), () => this.runScript(script));
  }

  /** @internal */
  abstract runQuery<Row>(query: Query): Promise<Result<Row>>;

  /** @internal */
  abstract runScript(script: string | Uint8Array): Promise<void>;
}

/** Computes the metadata that PREPARE returns for a statement: its parameter types and result columns. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import type { FieldType } from '../../../engine/index.ts';
import type { Description, PreparedText } from '../plan-cache/prepared-texts.ts';
import type { Session } from '../state/session.ts';
import { hasAsOfClause } from '../state/stale-reads.ts';
import { statementToValidate } from './prepare-validation.ts';
import { findProcedure } from './programs/program-settings.ts';
import { hasInto } from './select-into.ts';
import { variableHintsOf, withHintedVariables } from './variable-hints.ts';

/** Resolves the names in the statement. A shared text caches the description for other sessions. */
export function describePrepared(
  session: Session,
  text: PreparedText,
): ValueOrPromise<Pick<Description, 'parameterTypes' | 'columns'>> {
  const hints = variableHintsOf(text.statement, text.source);
  return hints.length === 0
    ? describe(session, text)
    : withHintedVariables(session, hints, () => describe(session, text));
}

function describe(
  session: Session,
  text: PreparedText,
): ValueOrPromise<Pick<Description, 'parameterTypes' | 'columns'>> {
  const { statement, source, parameterCount } = text;
  const types = new Array<FieldType | undefined>(parameterCount).fill(undefined);
  const lookedUp = statementToValidate(statement);
  if (statement.kind === 'call') findProcedure(session, statement.procedure);
  // The tables that a write reads in the past are known only when the time has been evaluated.
  const readsPast = statement.kind !== 'query' && statement.kind !== 'explain' && hasAsOfClause(statement);
  if (lookedUp === undefined || readsPast) return { parameterTypes: types, columns: [] };
  if (text.description?.dependencies?.areCurrent(session.planner) === true) {
    session.access.check(text.description.needs);
    return text.description;
  }
  const unknown = new Array<undefined>(parameterCount).fill(undefined);
  const request = session.plans.request(unknown);
  const describePlaceholder = (index: number, type: FieldType): void => void (types[index] = type);
  const { planner } = session;
  const describing = { ...request, describePlaceholder };
  const plan = session.plans.withBinlogCatchUp(() =>
    session.plans.runSteps(planner.plan(lookedUp, source, describing)),
  );
  return chain(plan, (ready) => {
    const { needs, dependencies } = ready;
    session.access.check(needs);
    const returnsRows = statement.kind === 'query' ? !hasInto(statement) : 'returning' in statement;
    const columns = returnsRows ? ready.columns : [];
    const description = { dependencies, parameterTypes: types, columns, needs };
    const isForAll = ready.cacheable && request.fitsKey() && session.state.warningCount === 0;
    if (text.key !== undefined && isForAll) text.description = description;
    return description;
  });
}

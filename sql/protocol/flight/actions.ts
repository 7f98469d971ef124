/** Flight SQL's DoAction calls: prepared statements, transactions and session options. */

import { encodeMessage, flight, flightSql, type MessageType, RpcError } from '../../../base/rpc/index.ts';
import type { FieldType } from '../../../engine/index.ts';
import type { Arrow } from './arrow-columns.ts';
import { schemaMessage, schemaOf } from './arrow-messages.ts';
import { decodeCommand, encodeCommand } from './commands.ts';
import type { FlightLogin } from './flight-login.ts';

type Action = (login: FlightLogin, body: Uint8Array, arrow: Arrow) => Promise<Uint8Array | undefined>;

/** Decodes the message inside an action's protobuf `Any`. */
function unpackAny<T>(type: MessageType<T>, body: Uint8Array): T {
  return type.decode(decodeCommand(body).value);
}

function parameterSchema(arrow: Arrow, types: readonly (FieldType | undefined)[]): Uint8Array {
  const isKnown = types.some((type) => type !== undefined);
  const fields = types.map((type, i) => ({ name: String(i + 1), type }));
  // Clients convert their values to the announced types, so if any type is unknown, none is announced.
  return isKnown && fields.every(({ type }) => type !== undefined)
    ? schemaMessage(arrow, schemaOf(arrow, fields as { name: string; type: FieldType }[]))
    : new Uint8Array();
}

async function cancelQuery(login: FlightLogin, { endpoint }: flight.FlightInfo): Promise<void> {
  for (const { ticket } of endpoint) {
    const { name, value } = decodeCommand(ticket?.ticket ?? new Uint8Array());
    if (name !== 'TicketStatementQuery') continue;
    const { session, result } = login.take('result', flightSql.TicketStatementQuery.decode(value).statementHandle);
    if (!result.isSettled) session.interrupt();
    await result.close();
  }
}

async function setOptions(login: FlightLogin, body: Uint8Array): Promise<Uint8Array> {
  const { sessionOptions } = flight.SetSessionOptionsRequest.decode(body);
  const { INVALID_NAME, INVALID_VALUE } = flight.SessionOptionError_ErrorValue;
  const errors: Record<string, flight.SessionOptionError> = {};
  for (const [name, { optionValue }] of Object.entries(sessionOptions)) {
    const value = optionValue?.$case === 'stringValue' ? optionValue.value : undefined;
    if (name === 'schema' && value !== undefined) await login.useDatabase(value);
    else if (name === 'catalog' && value === 'def') continue;
    else errors[name] = { value: name === 'schema' || name === 'catalog' ? INVALID_VALUE : INVALID_NAME };
  }
  return encodeMessage(flight.SetSessionOptionsResult, { errors });
}

const stringOptionValue = (value: string): flight.SessionOptionValue => ({
  optionValue: { $case: 'stringValue', value },
});

export const actions: Readonly<Record<string, Action>> = {
  CreatePreparedStatement: async (login, body, arrow) => {
    const { query, transactionId } = unpackAny(flightSql.ActionCreatePreparedStatementRequest, body);
    const { handle, info } = await login.prepare(query, transactionId);
    return encodeCommand('ActionCreatePreparedStatementResult', flightSql.ActionCreatePreparedStatementResult, {
      preparedStatementHandle: handle,
      datasetSchema: info.columns.length === 0 ? new Uint8Array() : schemaMessage(arrow, schemaOf(arrow, info.columns)),
      parameterSchema: parameterSchema(arrow, info.parameterTypes),
    });
  },
  ClosePreparedStatement: async (login, body) => {
    const { preparedStatementHandle } = unpackAny(flightSql.ActionClosePreparedStatementRequest, body);
    const { session, statementId } = login.take('statement', preparedStatementHandle);
    await session.closeStatement(statementId);
    return undefined;
  },
  BeginTransaction: async (login) =>
    encodeCommand('ActionBeginTransactionResult', flightSql.ActionBeginTransactionResult, {
      transactionId: await login.beginTransaction(),
    }),
  EndTransaction: async (login, body) => {
    const { transactionId, action } = unpackAny(flightSql.ActionEndTransactionRequest, body);
    const { END_TRANSACTION_COMMIT: commit } = flightSql.ActionEndTransactionRequest_EndTransaction;
    await login.endTransaction(transactionId, action === commit ? 'COMMIT' : 'ROLLBACK');
    return undefined;
  },
  BeginSavepoint: async (login, body) => {
    const { transactionId, name } = unpackAny(flightSql.ActionBeginSavepointRequest, body);
    return encodeCommand('ActionBeginSavepointResult', flightSql.ActionBeginSavepointResult, {
      savepointId: await login.beginSavepoint(transactionId, name),
    });
  },
  EndSavepoint: async (login, body) => {
    const { savepointId, action } = unpackAny(flightSql.ActionEndSavepointRequest, body);
    const { END_SAVEPOINT_RELEASE: release } = flightSql.ActionEndSavepointRequest_EndSavepoint;
    await login.endSavepoint(savepointId, action === release ? 'RELEASE SAVEPOINT' : 'ROLLBACK TO SAVEPOINT');
    return undefined;
  },
  CancelFlightInfo: async (login, body) => {
    const { info } = flight.CancelFlightInfoRequest.decode(body);
    if (info !== undefined) await cancelQuery(login, info);
    return encodeMessage(flight.CancelFlightInfoResult, { status: flight.CancelStatus.CANCEL_STATUS_CANCELLED });
  },
  CancelQuery: async (login, body) => {
    await cancelQuery(login, flight.FlightInfo.decode(unpackAny(flightSql.ActionCancelQueryRequest, body).info));
    const { CANCEL_RESULT_CANCELLED: result } = flightSql.ActionCancelQueryResult_CancelResult;
    return encodeCommand('ActionCancelQueryResult', flightSql.ActionCancelQueryResult, { result });
  },
  SetSessionOptions: setOptions,
  GetSessionOptions: async (login) =>
    encodeMessage(flight.GetSessionOptionsResult, {
      sessionOptions: { catalog: stringOptionValue('def'), schema: stringOptionValue(login.database ?? '') },
    }),
  CloseSession: async (login) => {
    await login.close();
    return encodeMessage(flight.CloseSessionResult, { status: flight.CloseSessionResult_Status.CLOSED });
  },
};

/** Throws RpcError for an unknown action. */
export function actionOf(type: string): Action {
  const action = Object.hasOwn(actions, type) ? actions[type] : undefined;
  if (action === undefined) throw new RpcError('unimplemented', `unknown action ${type}`);
  return action;
}

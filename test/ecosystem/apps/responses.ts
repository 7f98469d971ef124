/** Reads and decodes a server's complete response to one command. The connection must use EOF packets. */

import { Command, Status, WireType } from '../../../sql/protocol/mysql/wire/constants.ts';
import { PayloadReader } from '../../../sql/protocol/mysql/wire/payload-reader.ts';
import type { ProtocolClient } from '../clients/protocol/protocol-client.ts';

const [OK, NULL, EOF, ERROR] = [0x00, 0xfb, 0xfe, 0xff];
const MAX_EOF_BYTES = 9;

/** Values are strings with one character for each byte. */
export type Row = readonly (string | null)[];

/** A result set. An OK packet is represented as one row with the affected rows and the insert id. */
export interface Result {
  readonly columns: readonly string[];
  readonly rows: readonly Row[];
}

export interface Response {
  readonly payloads: Buffer[];
  readonly results: Result[];
  error?: { readonly code: number; readonly message: string };
  /** The id of the statement that the command prepared. */
  statementId?: number;
}

interface Column {
  readonly name: string;
  readonly type: number;
}

function columnOf(payload: Buffer): Column {
  const reader = new PayloadReader(payload);
  const names = Array.from({ length: 6 }, () => reader.lenencBytes().toString());
  // The length of the fixed fields, the character set and the column length precede the type.
  reader.skip(1 + 2 + 4);
  return { name: names[4] ?? '', type: reader.u8() };
}

function textRow(payload: Buffer, columns: readonly Column[]): Row {
  const reader = new PayloadReader(payload);
  return columns.map(() => {
    if (reader.peek() !== NULL) return reader.lenencBytes().toString('latin1');
    reader.skip(1);
    return null;
  });
}

/** Integers are decoded, so that their values compare equal even if the servers choose different widths. */
function binaryValue(reader: PayloadReader, type: number): string {
  switch (type) {
    case WireType.TINY:
      return String(reader.bytes(1).readInt8());
    case WireType.SHORT:
    case WireType.YEAR:
      return String(reader.bytes(2).readInt16LE());
    case WireType.INT24:
    case WireType.LONG:
      return String(reader.bytes(4).readInt32LE());
    case WireType.LONGLONG:
      return String(reader.bytes(8).readBigInt64LE());
    case WireType.FLOAT:
      return String(reader.bytes(4).readFloatLE());
    case WireType.DOUBLE:
      return String(reader.bytes(8).readDoubleLE());
    default:
      return reader.lenencBytes().toString('latin1');
  }
}

function binaryRow(payload: Buffer, columns: readonly Column[]): Row {
  const reader = new PayloadReader(payload, 1);
  const nulls = reader.bytes((columns.length + 9) >> 3);
  const isNull = (i: number): boolean => (nulls.readUInt8((i + 2) >> 3) & (1 << ((i + 2) & 7))) !== 0;
  return columns.map(({ type }, i) => (isNull(i) ? null : binaryValue(reader, type)));
}

export async function readResponse(server: ProtocolClient, command: number): Promise<Response> {
  const response: Response = { payloads: [], results: [] };
  const next = async (): Promise<Buffer> => {
    const { payload } = await server.receive();
    response.payloads.push(payload);
    if (payload[0] === ERROR) response.error = { code: payload.readUInt16LE(1), message: payload.toString('utf8', 9) };
    return payload;
  };
  const untilEof = async (): Promise<Buffer[]> => {
    const payloads: Buffer[] = [];
    for (;;) {
      const payload = await next();
      if (payload[0] === ERROR || (payload[0] === EOF && payload.length < MAX_EOF_BYTES)) return payloads;
      payloads.push(payload);
    }
  };
  for (let status: number = Status.MORE_RESULTS_EXISTS; (status & Status.MORE_RESULTS_EXISTS) !== 0;) {
    const first = await next();
    if (first[0] === ERROR) break;
    if (command === Command.STMT_PREPARE) {
      response.statementId = first.readUInt32LE(1);
      for (const definitions of [first.readUInt16LE(7), first.readUInt16LE(5)]) if (definitions > 0) await untilEof();
      break;
    }
    if (command !== Command.QUERY && command !== Command.STMT_EXECUTE) break;
    if (first[0] === OK) {
      const reader = new PayloadReader(first, 1);
      const row = [String(reader.lenencInt()), String(reader.lenencInt())];
      response.results.push({ columns: ['affected rows', 'insert id'], rows: [row] });
      status = reader.u16();
      continue;
    }
    const columns = (await untilEof()).map(columnOf);
    const rows = (await untilEof()).map((row) => (command === Command.QUERY ? textRow : binaryRow)(row, columns));
    if (response.error !== undefined) break;
    response.results.push({ columns: columns.map(({ name }) => name), rows });
    status = response.payloads.at(-1)?.readUInt16LE(3) ?? 0;
  }
  return response;
}

/** Encodes the rows of a result as Parquet, with the writer and the types of SELECT … INTO OUTFILE. TIMESTAMP values must be in UTC. */

import * as writing from 'hyparquet-writer';
import type { FieldPacket } from 'mysql2';
import { defined, version } from '../../base/index.ts';
import { DateTime, type Datum, Decimal, type FieldType, fieldTypes, UTC } from '../../engine/index.ts';
import { ParquetOutput } from '../../sql/execution/files/parquet/index.ts';
import type { Encoder } from './export-formats.ts';

/** The column types of the MySQL protocol. */
const MYSQL_TYPE = {
  tiny: 1,
  short: 2,
  long: 3,
  float: 4,
  double: 5,
  timestamp: 7,
  longlong: 8,
  int24: 9,
  date: 10,
  time: 11,
  datetime: 12,
  year: 13,
  json: 245,
  decimal: 246,
} as const;
const UNSIGNED_FLAG = 32;
const BINARY_CHARSET = 63;
const MAX_PRECISION = 65;

function dateTimeOf(value: Buffer): DateTime {
  const [whole = '', fraction = ''] = value.toString().split('.');
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = whole.split(/\D/).map(Number);
  return DateTime.of(year, month, day, hour, minute, second, Number(fraction.padEnd(6, '0')));
}

/** Returns the type of a column, and the function that parses its values. */
function readerOf(field: FieldPacket): readonly [FieldType, (value: Buffer) => Datum] {
  const { columnType, columnLength = 0, decimals, characterSet } = field;
  const unsigned = (Number(field.flags) & UNSIGNED_FLAG) !== 0;
  const number = (value: Buffer): number => Number(value.toString());
  switch (columnType) {
    case MYSQL_TYPE.tiny:
    case MYSQL_TYPE.short:
    case MYSQL_TYPE.int24:
    case MYSQL_TYPE.year:
      return [fieldTypes.int(), number];
    case MYSQL_TYPE.long:
      return [fieldTypes.int({ unsigned }), number];
    case MYSQL_TYPE.longlong:
      return [fieldTypes.bigint({ unsigned }), (value) => BigInt(value.toString())];
    case MYSQL_TYPE.float:
      return [fieldTypes.float(), number];
    case MYSQL_TYPE.double:
      return [fieldTypes.double(), number];
    case MYSQL_TYPE.decimal: {
      // The length counts the sign and the decimal point.
      const precision = Math.min(MAX_PRECISION, columnLength - (unsigned ? 0 : 1) - (decimals > 0 ? 1 : 0));
      const type = fieldTypes.decimal(Math.max(precision, decimals, 1), decimals);
      return [type, (value) => defined(Decimal.parse(value.toString()), 'the server sends valid decimals')];
    }
    case MYSQL_TYPE.date:
      return [fieldTypes.date(), dateTimeOf];
    case MYSQL_TYPE.datetime:
      return [fieldTypes.datetime(6), dateTimeOf];
    case MYSQL_TYPE.timestamp:
      return [fieldTypes.timestamp(6), dateTimeOf];
    default: {
      const isBytes =
        characterSet === BINARY_CHARSET && columnType !== MYSQL_TYPE.json && columnType !== MYSQL_TYPE.time;
      return isBytes ? [fieldTypes.varbinary(columnLength), (value) => value] : [fieldTypes.text(), String];
    }
  }
}

export function parquetEncoder(fields: readonly FieldPacket[]): Encoder {
  const readers = fields.map(readerOf);
  const columns = fields.map(({ name }, at) => ({ name, type: readers[at]![0] }));
  const output = new ParquetOutput(writing, columns, UTC, `Shoal ${version}`);
  return {
    rows: (rows) =>
      output.encodeBatch({
        length: rows.length,
        columns: readers.map(([type, parse], at) => ({
          kind: 'plain',
          type,
          values: rows.map((row) => (row[at] ? parse(row[at]) : null)),
        })),
      }),
    end: () => output.end(),
  };
}

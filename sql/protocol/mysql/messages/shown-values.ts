/** Formats result values inside the server as the shell shows them, by encoding them for the protocol and decoding that. */

import { type Datum, resultDecoderOf } from '../../../../engine/index.ts';
import type { ResultColumn } from '../../../statement/result.ts';
import { PacketBuffer } from '../wire/packet-buffer.ts';
import { PayloadReader } from '../wire/payload-reader.ts';
import { describeColumn } from './column-definition.ts';
import type { ResultCharset } from './result-charset.ts';
import { textEncoderOf, textWriter } from './text-row.ts';

export function shellFormatterOf(
  column: ResultColumn,
  results: ResultCharset | undefined,
): (value: NonNullable<Datum>) => string {
  const { collationId, wireType } = describeColumn(column, results);
  const write = textWriter(column.type, textEncoderOf(column.type, results));
  const decode = resultDecoderOf({ characterSet: collationId, columnType: wireType });
  const out = new PacketBuffer();
  return (value) => {
    write(out, value);
    return decode(new PayloadReader(out.takeCopy()).lenencBytes());
  };
}

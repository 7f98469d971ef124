/** Describes parameters in the response to COM_STMT_PREPARE. A parameter of unknown type is described as a string. */

import { type FieldType, fieldTypes } from '../../../engine/index.ts';
import type { ResultColumn } from '../../statement/result.ts';

const MAX_TEXT_CHARACTERS = 16_383;
const TEXT = columnOf(fieldTypes.varchar(MAX_TEXT_CHARACTERS));

function columnOf(type: FieldType): ResultColumn {
  return { database: '', table: '', originalTable: '', name: '?', originalName: '', type, flags: 0 };
}

export function parameterColumns(types: readonly (FieldType | undefined)[]): readonly ResultColumn[] {
  return types.map((type) => (type === undefined ? TEXT : columnOf(type)));
}

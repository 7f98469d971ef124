/** Describes parameters in the response to COM_STMT_PREPARE. A parameter of unknown type is described as a string. */

import { memoized } from '../../../../base/index.ts';
import { type FieldType, fieldTypes } from '../../../../engine/index.ts';
import type { ResultColumn } from '../../../statement/result.ts';

const MAX_TEXT_CHARACTERS = 16_383;
const TEXT_PARAMETER_COLUMN = columnOf(fieldTypes.varchar(MAX_TEXT_CHARACTERS));

function columnOf(type: FieldType): ResultColumn {
  return { database: '', table: '', originalTable: '', name: '?', originalName: '', type, flags: 0 };
}

/** A cached statement gets the same array each time it is prepared, so that its definitions are encoded only once. */
const cache = new WeakMap<readonly (FieldType | undefined)[], readonly ResultColumn[]>();

export function parameterColumns(types: readonly (FieldType | undefined)[]): readonly ResultColumn[] {
  return memoized(cache, types, () =>
    types.map((type) => (type === undefined ? TEXT_PARAMETER_COLUMN : columnOf(type))),
  );
}

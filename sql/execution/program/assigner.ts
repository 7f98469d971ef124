/** Converts values for assignment to program variables, by the same rules as for columns. */

import { type ColumnAssigner, columnAssigner, type FieldType } from '../../../engine/index.ts';

/** Returns a function that gives the converter from a source type to the target. The last converter is cached. */
export function variableAssigner(target: {
  readonly name: string;
  readonly type: FieldType;
}): (from: FieldType) => ColumnAssigner {
  let known: FieldType | undefined;
  let assign: ColumnAssigner | undefined;
  return (from) => {
    if (assign === undefined || from !== known) {
      known = from;
      assign = columnAssigner(from, { name: target.name, type: target.type, table: '' }, { dropsZerofill: true });
    }
    return assign;
  };
}

/** Parses the options of a partition definition. */

import { type PartitionPart, sqlErrors } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';

const MAX_COMMENT_LENGTH = 1024;
const STORED_OPTIONS: ReadonlySet<string> = new Set(['max_rows', 'min_rows', 'nodegroup']);

export function partitionOptions(
  name: string,
  options: readonly ddl.TableOption[],
): Pick<PartitionPart, 'comment' | 'options'> {
  let comment = '';
  const others: Record<string, string> = {};
  for (const option of options) {
    if (option.kind === 'comment') comment = option.text;
    else if (option.kind === 'engine' && option.name.toLowerCase() !== 'innodb') throw sqlErrors.noNativePartitioning();
    else if (option.kind === 'other' && STORED_OPTIONS.has(option.name) && option.value !== undefined) {
      others[option.name] = String(option.value);
    }
  }
  if (comment.length > MAX_COMMENT_LENGTH) throw sqlErrors.tooLongTablePartitionComment(name, MAX_COMMENT_LENGTH);
  return { comment, options: others };
}

/** Parses the options of a partition definition. */

import { sqlErrors } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';

export interface PartitionOptions {
  readonly comment: string;
  readonly options: Readonly<Record<string, string>>;
}

const MAX_COMMENT = 1024;
const KEPT: ReadonlySet<string> = new Set(['max_rows', 'min_rows', 'nodegroup']);

export function partitionOptions(name: string, options: readonly ddl.TableOption[]): PartitionOptions {
  let comment = '';
  const others: Record<string, string> = {};
  for (const option of options) {
    if (option.kind === 'comment') comment = option.text;
    else if (option.kind === 'engine' && option.name.toLowerCase() !== 'innodb') throw sqlErrors.noNativePartitioning();
    else if (option.kind === 'other' && KEPT.has(option.name) && option.value !== undefined) {
      others[option.name] = String(option.value);
    }
  }
  if (comment.length > MAX_COMMENT) throw sqlErrors.tooLongTablePartitionComment(name, MAX_COMMENT);
  return { comment, options: others };
}

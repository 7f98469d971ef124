/** The rules by which GROUP_CONCAT orders, formats and joins the values of a group. Both query engines use them. */

import { binaryStringOf, bytesOfBinaryString } from '../../encoding/text-bytes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum, NonNullDatum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { valueFormatterOf } from '../cast/text-of.ts';
import { reportDataError } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import type { AggregateDescriptor, OrderByItem } from './descriptor.ts';

const DEFAULT_MAX_LENGTH = 1024;

/** Without ORDER BY, DISTINCT values are sorted. Among equal keys the last row comes first, as in MySQL. */
export function concatOrderOf({ args, distinct, orderBy }: AggregateDescriptor): readonly OrderByItem[] {
  return distinct && orderBy.length === 0 ? args.map((expression) => ({ expression, descending: false })) : orderBy;
}

export function maxConcatLength(context: EvaluationContext): number {
  const { value } = context.session.systemVariable(undefined, 'group_concat_max_len');
  return value === null ? DEFAULT_MAX_LENGTH : Number(value);
}

/** Builds the results of one GROUP_CONCAT in one execution. */
export class Concatenation {
  readonly #type: FieldType;
  readonly #separator: string;
  readonly #argumentFormatters: readonly ((value: NonNullDatum) => string)[];
  #maxLength: number | undefined;
  /** Warning 1260 reports a row number that counts the values of all groups so far. */
  #concatenatedRowCount = 0;

  constructor(
    args: readonly { readonly type: FieldType }[],
    { type, separator }: Pick<AggregateDescriptor, 'type' | 'separator'>,
  ) {
    this.#type = type;
    this.#separator = separator;
    this.#argumentFormatters = args.map((arg) => valueFormatterOf(arg.type));
  }

  /** Formats a value of the argument at this position. */
  textOf(argument: number, value: NonNullDatum): string {
    return value instanceof Uint8Array && this.#type.class === 'bytes'
      ? binaryStringOf(value)
      : this.#argumentFormatters[argument]!(value);
  }

  /** Joins `count` items. A result above group_concat_max_len is truncated at a character boundary, with warning 1260. */
  join(count: number, itemAt: (index: number) => string, context: EvaluationContext): Datum {
    if (count === 0) return null;
    const maxLength = (this.#maxLength ??= maxConcatLength(context));
    let text = '';
    /** Bytes are counted only once the string could exceed the limit. */
    let bytes: number | undefined;
    for (let i = 0; i < count; i++) {
      const added = i === 0 ? itemAt(i) : this.#separator + itemAt(i);
      text += added;
      this.#concatenatedRowCount++;
      if (text.length * 4 <= maxLength) continue;
      bytes = bytes === undefined ? this.#byteLength(text) : bytes + this.#byteLength(added);
      if (bytes <= maxLength) continue;
      reportDataError(context, sqlErrors.cutValueGroupConcat(this.#concatenatedRowCount));
      while (this.#byteLength(text) > maxLength)
        text = text.slice(0, -Math.max(1, Math.floor((this.#byteLength(text) - maxLength) / 4)));
      // The cut may have split a surrogate pair.
      if (/[\ud800-\udbff]/.test(text.slice(-1))) text = text.slice(0, -1);
      break;
    }
    return this.#type.class === 'bytes' ? bytesOfBinaryString(text) : text;
  }

  #byteLength(text: string): number {
    return this.#type.class === 'bytes' ? text.length : this.#type.charset.encode(text).length;
  }
}

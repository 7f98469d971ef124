/**
 * The FIELDS and LINES options for reading and writing files. All strings are binary strings, with one character per
 * byte.
 */

import { type SqlMode, sqlErrors, textToBinary } from '../../../engine/index.ts';
import type { DelimitedFileFormat } from '../../../parser/index.ts';

export interface FileFormat {
  readonly fieldTerminator: string;
  readonly enclosure: string;
  /** OPTIONALLY ENCLOSED: only string values are enclosed. */
  readonly isOptional: boolean;
  readonly escape: string;
  readonly lineStart: string;
  readonly lineTerminator: string;
}

const NON_ASCII = /[\x80-\xff]/;

/** Throws 1083. */
export function fileFormat(
  fields: DelimitedFileFormat,
  { noBackslashEscapes }: Pick<SqlMode, 'noBackslashEscapes'>,
): FileFormat {
  const { fieldsEnclosedBy: enclosure = '', fieldsEscapedBy: escapedBy = noBackslashEscapes ? '' : '\\' } = fields;
  if (enclosure.length > 1 || escapedBy.length > 1) throw sqlErrors.wrongFieldTerminators();
  return {
    fieldTerminator: textToBinary(fields.fieldsTerminatedBy ?? '\t'),
    enclosure: textToBinary(enclosure),
    isOptional: fields.fieldsOptionallyEnclosed,
    escape: textToBinary(escapedBy),
    lineStart: textToBinary(fields.linesStartingBy ?? ''),
    lineTerminator: textToBinary(fields.linesTerminatedBy ?? '\n'),
  };
}

/** MySQL warns about non-ASCII separators, because they are not converted to the file's character set. */
export function hasNonAsciiSeparator(format: Omit<FileFormat, 'isOptional'>): boolean {
  const { fieldTerminator, enclosure, escape: escapeCharacter, lineStart, lineTerminator } = format;
  return NON_ASCII.test(fieldTerminator + enclosure + escapeCharacter + lineStart + lineTerminator);
}

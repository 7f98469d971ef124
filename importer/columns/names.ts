/** Derives valid table and column names from a file. */

import { findColumnByName, ImportError, quoteForMessage, type ReadContext } from '../reading.ts';

const MAX_NAME_CHARACTERS = 64;

/** An identifier cannot have characters outside the Basic Multilingual Plane, or end with a space. */
function validName(text: string, length = MAX_NAME_CHARACTERS): string {
  const plain = text.normalize().replace(/[\u{10000}-\u{10ffff}]/gu, '');
  return plain
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim()
    .slice(0, length)
    .trimEnd();
}

/** `stem` is the file's name without its extension. */
export function tableNameOf(stem: string, { settings }: Pick<ReadContext, 'settings'>): string {
  const name = validName(stem.replace(/[^\p{L}\p{M}\p{N}_]+/gu, ' ')).replaceAll(' ', '_');
  if (name === '') throw new ImportError(`the table needs a name; give it with ${settings.option('table')}`);
  return name;
}

/** Returns distinct column names. A column without a name is called after its position. The name of an `existing` column stays as it is. */
export function columnNames(
  written: readonly string[],
  notes: string[],
  existing: ReadContext['existing'] = [],
): readonly string[] {
  const taken = new Set<string>();
  return written.map((text, at) => {
    const base = findColumnByName(existing, text) === undefined ? validName(text) || `column_${at + 1}` : text;
    let name = base;
    for (let count = 2; taken.has(name.toLowerCase()); count++)
      name = `${validName(base, MAX_NAME_CHARACTERS - 5)}_${count}`;
    taken.add(name.toLowerCase());
    if (text.trim() !== '' && name !== text && name !== text.trim().normalize())
      notes.push(`The column ${quoteForMessage(text)} is called ${quoteForMessage(name)}.`);
    return name;
  });
}

/**
 * Maps MariaDB's own collations to those of MySQL. A replacement should not make distinct keys equal, so it keeps the
 * sensitivity to accents and case. Where MySQL has the choice, it also keeps the padding of spaces.
 */

import { findCollation } from '../../engine/index.ts';

/** The languages of the uca1400 collations in the order of their ids, each with its code in MySQL's 0900 collations. */
const LANGUAGES: readonly (readonly [name: string, code?: string])[] = [
  ['icelandic', 'is'],
  ['latvian', 'lv'],
  ['romanian', 'ro'],
  ['slovenian', 'sl'],
  ['polish', 'pl'],
  ['estonian', 'et'],
  ['spanish', 'es'],
  ['swedish', 'sv'],
  ['turkish', 'tr'],
  ['czech', 'cs'],
  ['danish', 'da'],
  ['lithuanian', 'lt'],
  ['slovak', 'sk'],
  ['spanish2', 'es_trad'],
  ['roman', 'la'],
  ['persian'],
  ['esperanto', 'eo'],
  ['hungarian', 'hu'],
  ['sinhala'],
  ['german2', 'de_pb'],
  ['unused'],
  ['unused'],
  ['vietnamese', 'vi'],
  ['croatian', 'hr'],
];

const UCA1400_NAME = /^(\w+?)_uca1400(?:_(?!nopad)([a-z\d]+))?(_nopad)?_(a[is]_c[is])$/;
const UCA1400_CHARSETS = ['utf8mb3', 'utf8mb4', 'ucs2', 'utf16', 'utf32'];
const FIRST_IDS = { noPad: 1024, uca1400: 2048 };

const NO_PAD_COLLATIONS: ReadonlyMap<string, string> = new Map([
  ['utf8mb4_nopad_bin', 'utf8mb4_0900_bin'],
  ['utf8mb4_unicode_nopad_ci', 'utf8mb4_0900_ai_ci'],
  ['utf8mb4_unicode_520_nopad_ci', 'utf8mb4_0900_ai_ci'],
]);

/** MariaDB's default collations, where they are not MySQL's and `character_set_collations` names no other. */
export const DEFAULT_COLLATIONS: Readonly<Record<string, string>> = { utf8mb4: 'utf8mb4_general_ci' };

export interface CollationMatch {
  readonly name: string;
  /** What the user will notice, if the collation compares differently. */
  readonly note?: string;
}

function nearestCollation(name: string): string | undefined {
  const [, charset, language, noPad, sensitivity] = UCA1400_NAME.exec(name) ?? [];
  if (charset === undefined) return NO_PAD_COLLATIONS.get(name);
  const isLoose = sensitivity === 'ai_ci' && noPad === undefined;
  if (language === undefined) return isLoose ? `${charset}_unicode_520_ci` : `${charset}_0900_${sensitivity}`;
  // MySQL's padding collations of a language take all emoji for equal, so they serve only where there are none.
  if (charset === 'utf8mb3' || charset === 'ucs2') return isLoose ? `${charset}_${language}_ci` : undefined;
  return `${charset}_${LANGUAGES.find(([known]) => known === language)?.[1]}_0900_${sensitivity}`;
}

/** Returns the collation that stands for one of MariaDB. A name that has no replacement is returned unchanged. */
export function fromMariaDbCollation(given: string): CollationMatch {
  const name = given.replace(/^utf8_/, 'utf8mb3_');
  const nearest = findCollation(nearestCollation(name) ?? '')?.name;
  if (nearest === undefined) return { name: given };
  if (nearest.endsWith('_bin')) return { name: nearest };
  const losesPadding = nearest.includes('_0900_') && !name.includes('_nopad');
  const padding = losesPadding ? 'does not ignore trailing spaces, and ' : '';
  return {
    name: nearest,
    note: `the collation ${name} becomes ${nearest}, which ${padding}follows another version of Unicode`,
  };
}

function uca1400Name(number: number): string {
  const language = LANGUAGES[((number & 0xff) >> 3) - 1]?.[0];
  const levels = [number & 4 ? 'nopad' : undefined, number & 2 ? 'as' : 'ai', number & 1 ? 'cs' : 'ci'];
  return [UCA1400_CHARSETS[number >> 8], 'uca1400', language, ...levels].filter((part) => part !== undefined).join('_');
}

/** Returns the name of a collation that MariaDB's binlog gives by its id, or undefined if the id is unknown. */
export function mariaDbCollationName(id: number): string | undefined {
  if (id >= FIRST_IDS.uca1400) return uca1400Name(id - FIRST_IDS.uca1400);
  const name = findCollation(id % FIRST_IDS.noPad)?.name;
  return id < FIRST_IDS.noPad ? name : name?.replace(/_(ci|bin)$/, '_nopad_$1');
}

/**
 * Character sets in which the second byte of a character can equal a backslash, a quote or another separator. A scan
 * for separators must skip whole characters in them.
 */

/** True when the two bytes are one character. */
export type IsWide = (lead: number, tail: number) => boolean;

const LEADS: Readonly<Record<string, readonly (readonly [number, number])[]>> = {
  big5: [[0xa1, 0xf9]],
  gbk: [[0x81, 0xfe]],
  gb18030: [[0x81, 0xfe]],
  sjis: [
    [0x81, 0x9f],
    [0xe0, 0xfc],
  ],
  cp932: [
    [0x81, 0x9f],
    [0xe0, 0xfc],
  ],
};

/** Returns undefined for character sets without this problem, such as UTF-8. */
export function wideCharacters(charset: string): IsWide | undefined {
  const leads = LEADS[charset];
  if (leads === undefined) return undefined;
  return (lead, tail) =>
    lead >= 0x80 && tail >= 0x40 && tail !== 0x7f && leads.some(([first, last]) => lead >= first && lead <= last);
}

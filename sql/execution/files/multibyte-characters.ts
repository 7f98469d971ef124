/**
 * Character sets in which the second byte of a character can equal a backslash, a quote or another separator. A scan
 * for separators must skip whole characters in them.
 */

/** True when the two bytes are one character. */
export type MultibyteTest = (lead: number, tail: number) => boolean;

const LEAD_BYTE_RANGES: Readonly<Record<string, readonly (readonly [number, number])[]>> = {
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
export function multibyteTestFor(charset: string): MultibyteTest | undefined {
  const leads = LEAD_BYTE_RANGES[charset];
  if (leads === undefined) return undefined;
  return (lead, tail) =>
    lead >= 0x80 && tail >= 0x40 && tail !== 0x7f && leads.some(([first, last]) => lead >= first && lead <= last);
}

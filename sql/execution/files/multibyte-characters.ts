/**
 * Character sets in which the second byte of a character can equal a backslash, a quote or another separator. A scan
 * for separators must skip whole characters in them.
 */

/** True when the two bytes are one character. */
export type MultibyteTest = (lead: number, tail: number) => boolean;

const isGbkLead = (byte: number): boolean => byte >= 0x81 && byte <= 0xfe;
const isShiftJisLead = (byte: number): boolean => (byte >= 0x81 && byte <= 0x9f) || (byte >= 0xe0 && byte <= 0xfc);

const LEAD_BYTE_TESTS: Readonly<Record<string, (byte: number) => boolean>> = {
  big5: (byte) => byte >= 0xa1 && byte <= 0xf9,
  gbk: isGbkLead,
  gb18030: isGbkLead,
  sjis: isShiftJisLead,
  cp932: isShiftJisLead,
};

/** Returns undefined for character sets without this problem, such as UTF-8. */
export function multibyteTestFor(charset: string): MultibyteTest | undefined {
  const isLead = LEAD_BYTE_TESTS[charset];
  return isLead && ((lead, tail) => lead >= 0x80 && tail >= 0x40 && tail !== 0x7f && isLead(lead));
}

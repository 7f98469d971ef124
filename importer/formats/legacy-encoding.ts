/** Guesses the encoding of text that is not Unicode. A guess is always reported, and a doubtful one is refused. */

import iconv from 'iconv-lite';
import { countLines, ImportError, quoteForMessage, type ReadContext } from '../reading.ts';

/** The detector's statistics need this many bytes outside ASCII. */
const MIN_DETECTION_BYTES = 100;
const MAX_SAMPLE_WORDS = 2000;
const MULTIBYTE = /^(shift_jis|euc-jp|euc-kr|gb18030|big5)$/;
/** The detector's confidence, from 0 to 100. Its scores for single-byte encodings are much lower. */
const MIN_CONFIDENCE = { multibyte: 90, singleByte: 30 };
const COMMON_ENCODINGS = [
  'windows-1252',
  'windows-1250',
  'windows-1251',
  'macintosh',
  'shift_jis',
  'gb18030',
  'euc-kr',
];
/** Sequences that Western text does not have, but that other encodings produce when they are read as Windows-1252. */
const NON_WESTERN_TEXT_PATTERN =
  /\ufffd|[^\0-\x7f«»“”„\xa0]{3}|[a-z][^\0-\x7fß-ÿœ’´–—…·\xa0\xad][a-z]|[a-z][À-ÞŠŽŒŸ]|[A-Z][^\0-\x7fß-ÿœ’´\xa0][a-z]|[ÂÃ][\x80-\xbf]|[ƒ†‡ˆ‰¤¦¨¯¸]/;

export async function guessLegacyEncoding(
  { settings, notes }: ReadContext,
  bytes: Buffer,
  firstLine: number,
): Promise<string> {
  const binary = bytes.toString('latin1');
  const words = binary
    .split(/[\0- ,;"]+/)
    .filter((word) => /[\x80-\xff]/.test(word))
    .slice(0, MAX_SAMPLE_WORDS);
  const sample = Buffer.from(words.join(' '), 'latin1');
  const decoded = (word: string, encoding: string): string => iconv.decode(Buffer.from(word, 'latin1'), encoding);
  const odd = words.find((word) => NON_WESTERN_TEXT_PATTERN.test(decoded(word, 'windows-1252')));
  const example = odd ?? words[0] ?? '';
  const line = firstLine + countLines(binary, 0, binary.indexOf(example));
  const encoding = (await detectedEncoding(sample)) ?? (odd === undefined ? 'windows-1252' : undefined);
  if (encoding !== undefined) {
    const reading = `line ${line} has ${quoteForMessage(decoded(example, encoding))}`;
    notes.add(
      `The file is not UTF-8 and was read as ${encoding}, so ${reading}. If that is wrong, use ${settings.option('encoding')}.`,
    );
    return encoding;
  }
  const choices = COMMON_ENCODINGS.filter((each) => !decoded(example, each).includes('\ufffd')).map(
    (each) => `${quoteForMessage(decoded(example, each))} in ${each}`,
  );
  const problem = `the file is not UTF-8, and its encoding is unclear; name it with ${settings.option('encoding')}`;
  throw new ImportError(`${problem}. The text is ${choices.join(', ')}`, line);
}

/** Returns a confident result other than Western European. */
async function detectedEncoding(sample: Buffer): Promise<string | undefined> {
  if (sample.filter((byte) => byte >= 0x80).length < MIN_DETECTION_BYTES) return undefined;
  const { analyse } = await import('chardet');
  const [best, second] = analyse(sample);
  if (best === undefined || best.confidence === second?.confidence) return undefined;
  const name = best.name.toLowerCase();
  if (/^(iso-8859-1|windows-1252|utf.*)$/.test(name) || !iconv.encodingExists(name)) return undefined;
  return best.confidence >= MIN_CONFIDENCE[MULTIBYTE.test(name) ? 'multibyte' : 'singleByte'] ? name : undefined;
}

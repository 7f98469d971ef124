/**
 * A bundler plugin that delta-encodes iconv-lite's tables of East Asian character sets. Neighbouring codes have close code
 * points, so the differences compress to about half the size. A table is still decoded only on its first use.
 */
import { readFileSync } from 'node:fs';

/** Returns the JSON with `~` for each character that is not ASCII, and the differences between these characters. */
function encodeTable(json) {
  let [previous, digits] = [0, ''];
  const outline = json.replace(/[~\u0080-\uffff]/g, (character) => {
    const step = character.charCodeAt(0) - previous;
    previous += step;
    // A zigzag varint in base 40, whose last digit has a code from 40 on, and the others from 80 on.
    let rest = step < 0 ? -2 * step - 1 : 2 * step;
    for (; rest >= 40; rest = Math.floor(rest / 40)) digits += String.fromCharCode(80 + (rest % 40));
    digits += String.fromCharCode(40 + rest);
    return '~';
  });
  return [outline, digits];
}

/** Its source goes into the bundle, so it must not refer to anything else in this file. */
function decodeTable(outline, digits) {
  let [previous, at] = [0, 0];
  return outline.replace(/~/g, () => {
    let zigzag = 0;
    for (let scale = 1, code = 80; code >= 80; scale *= 40) {
      code = digits.charCodeAt(at++);
      zigzag += (code % 40) * scale;
    }
    previous += (zigzag >> 1) ^ -(zigzag & 1);
    return String.fromCharCode(previous);
  });
}

export const compactCharsetTables = {
  name: 'compact-charset-tables',
  load: {
    filter: { id: /iconv-lite[\\/]encodings[\\/]tables[\\/](cp9\d\d|eucjp|shiftjis)\.json$/ },
    handler: (id) => {
      const json = JSON.stringify(JSON.parse(readFileSync(id, 'utf8')));
      const encoded = encodeTable(json);
      if (decodeTable(...encoded) !== json) throw new Error(`the encoding of ${id} is not reversible`);
      return {
        code: `module.exports = JSON.parse((${decodeTable})(...${JSON.stringify(encoded)}));`,
        moduleType: 'js',
      };
    },
  },
};

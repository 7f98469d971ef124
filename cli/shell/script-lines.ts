/** Splits a script into lines without decoding it, because dumps hold binary data and text in any character set. */

/** Yields binary strings without their line end. As in the mysql client, that is LF or CR LF; a lone CR is data. */
export async function* scriptLines(input: AsyncIterable<Buffer>): AsyncGenerator<string> {
  let begun = '';
  for await (const chunk of input) {
    const parts = chunk.toString('latin1').split('\n');
    const rest = parts.pop() ?? '';
    for (const part of parts) {
      const line = begun + part;
      begun = '';
      yield line.endsWith('\r') ? line.slice(0, -1) : line;
    }
    begun += rest;
  }
  if (begun !== '') yield begun;
}

/**
 * Converts between byte arrays and binary strings (one character per byte), so that one function body serves both
 * character and binary strings.
 */

export function binaryStringOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');
}

export function bytesOfBinaryString(text: string): Uint8Array {
  return Buffer.from(text, 'latin1');
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PackedPairs } from '../../../tikv-lite/kv/packed-pairs.ts';
import { Segment } from '../../../tikv-lite/leveldb/direct-scan/segment.ts';
import { Segments, type Shelf } from '../../../tikv-lite/leveldb/direct-scan/segment-cache.ts';

const SEGMENT_BYTES = 1 << 20;
const QUOTA_SEGMENTS = 10;

/** Reads all segments of an SSTable in order and returns the number of cache hits. */
function scan(segments: Segments, shelf: Shelf, count: number, isPassing = false): number {
  let found = 0;
  for (let number = 0; number < count; number++) {
    const known = shelf[number];
    if (known === undefined) {
      segments.keep(new Segment(Buffer.alloc(SEGMENT_BYTES), new Int32Array(0)), shelf, number, isPassing);
    } else {
      segments.touch(known);
      found++;
    }
  }
  return found;
}

test('a table that fits is read once', () => {
  const segments = new Segments(QUOTA_SEGMENTS * SEGMENT_BYTES);
  const shelf: Shelf = [];
  assert.equal(scan(segments, shelf, QUOTA_SEGMENTS), 0);
  assert.equal(scan(segments, shelf, QUOTA_SEGMENTS), QUOTA_SEGMENTS);
});

test('scans of more than fits find what the first one left, and memory is bounded', () => {
  const segments = new Segments(QUOTA_SEGMENTS * SEGMENT_BYTES);
  const shelf: Shelf = [];
  scan(segments, shelf, 100);
  for (let round = 0; round < 5; round++) assert.ok(scan(segments, shelf, 100) >= QUOTA_SEGMENTS);
  const kept = shelf.filter((segment) => segment !== undefined).length;
  assert.ok(kept <= QUOTA_SEGMENTS + 8, `${kept} are kept`);
});

test('a scan that passes leaves an eighth of the quota behind, beside its newest segments', () => {
  const segments = new Segments(64 * SEGMENT_BYTES);
  const shelf: Shelf = [];
  scan(segments, shelf, 50, true);
  assert.equal(shelf.filter((segment) => segment !== undefined).length, 8 + 8);
});

test('what nobody reads any more makes room', () => {
  const segments = new Segments(QUOTA_SEGMENTS * SEGMENT_BYTES);
  const old: Shelf = [];
  const fresh: Shelf = [];
  scan(segments, old, QUOTA_SEGMENTS);
  for (let age = 0; age < 3; age++) segments.growOlder();
  scan(segments, fresh, 2 * QUOTA_SEGMENTS);
  assert.ok(scan(segments, fresh, 2 * QUOTA_SEGMENTS) >= QUOTA_SEGMENTS);
  assert.ok(old.every((segment) => segment === undefined));
});

test('the memory of a segment goes to the next one, but not while a page is made of it', () => {
  const segments = new Segments(0);
  const made = (byte: number): Segment => new Segment(Buffer.alloc(100_000, byte), new Int32Array(0));
  const [read, unread] = [made(1), made(2)];
  const page = new PackedPairs();
  segments.keep(read, [], 0);
  segments.keep(unread, [], 0);
  page.hold(read);
  segments.clear();
  assert.equal(made(3).bytes.buffer, unread.bytes.buffer);
  assert.notEqual(made(4).bytes.buffer, read.bytes.buffer);
  assert.deepEqual(read.bytes, Buffer.alloc(100_000, 1));
  page.release();
  page.release();
  assert.equal(made(5).bytes.buffer, read.bytes.buffer);
  assert.notEqual(made(6).bytes.buffer, read.bytes.buffer);
});

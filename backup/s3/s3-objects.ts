/**
 * Wrappers for the S3 operations that read, write, list and delete objects and multipart uploads. Keys are full object keys,
 * including the prefix.
 */

import { BackupError } from '../target.ts';
import { WorkerPool } from '../worker-pool.ts';
import type { S3Client } from './s3-client.ts';
import { parseXml } from './s3-xml.ts';

const DELETE_CONCURRENCY = 16;

export interface ListedObject {
  readonly key: string;
  readonly bytes: number;
}

export interface ObjectListing {
  readonly objects: readonly ListedObject[];
  /** The common prefixes, including the delimiter. */
  readonly prefixes: readonly string[];
}

/**
 * Lists objects in key order. With `delimiter`, keys that contain it after the prefix are grouped into common prefixes.
 */
export async function listObjects(client: S3Client, prefix: string, delimiter?: '/'): Promise<ObjectListing> {
  const [objects, prefixes]: [ListedObject[], string[]] = [[], []];
  const query: Record<string, string> = { 'list-type': '2', 'encoding-type': 'url', prefix };
  if (delimiter !== undefined) query['delimiter'] = delimiter;
  for (;;) {
    const { body } = await client.request({ method: 'GET', query, result: 'IsTruncated' });
    const xml = parseXml(body.toString());
    const plain = xml.text('EncodingType') === 'url' ? decodedKey : (text: string) => text;
    for (const entry of xml.elements('Contents'))
      objects.push({ key: plain(entry.text('Key')), bytes: Number(entry.text('Size')) });
    for (const entry of xml.elements('CommonPrefixes')) prefixes.push(plain(entry.text('Prefix')));
    const next = xml.text('NextContinuationToken');
    if (xml.text('IsTruncated') !== 'true') return { objects, prefixes };
    if (next === '' || next === query['continuation-token'])
      throw new BackupError(
        `${client.location.shown}: the store truncated an object listing without a new continuation token`,
      );
    query['continuation-token'] = next;
  }
}

function decodedKey(text: string): string {
  return decodeURIComponent(text.replaceAll('+', ' '));
}

export async function readObject(client: S3Client, key: string): Promise<Buffer | undefined> {
  const { status, body } = await client.request({ method: 'GET', key, expected: [404] });
  // No backup file is empty, and some stores return an empty object for a folder.
  return status !== 404 && body.length > 0 ? body : undefined;
}

export async function writeObject(client: S3Client, key: string, body: Uint8Array): Promise<void> {
  await client.request({ method: 'PUT', key, body, headers: client.location.objectHeaders });
}

export async function deleteObject(client: S3Client, key: string): Promise<void> {
  await client.request({ method: 'DELETE', key, expected: [404] });
}

export function deleteObjects(client: S3Client, keys: readonly string[]): Promise<void> {
  return new WorkerPool().run(keys, DELETE_CONCURRENCY, (key) => deleteObject(client, key));
}

export interface Upload {
  readonly key: string;
  readonly id: string;
}

/** Returns the unfinished multipart uploads under a prefix, oldest first. */
export async function listUploads(client: S3Client, prefix: string): Promise<readonly Upload[]> {
  const found: { readonly key: string; readonly id: string; readonly begun: string }[] = [];
  const query: Record<string, string> = { uploads: '', prefix };
  for (;;) {
    // Not every store implements this, and it needs a permission of its own. Without it, uploads are not resumed.
    const { status, body } = await client.request({ method: 'GET', query, expected: [403, 404, 501] });
    if (status >= 300) return [];
    const xml = parseXml(body.toString());
    for (const entry of xml.elements('Upload'))
      found.push({ key: entry.text('Key'), id: entry.text('UploadId'), begun: entry.text('Initiated') });
    const next = xml.text('NextKeyMarker');
    if (xml.text('IsTruncated') !== 'true' || next === '') break;
    if (next === query['key-marker'] && xml.text('NextUploadIdMarker') === query['upload-id-marker']) break;
    query['key-marker'] = next;
    query['upload-id-marker'] = xml.text('NextUploadIdMarker');
  }
  return found.sort((left, right) => (left.begun < right.begun ? -1 : 1));
}

/** Aborts a multipart upload. A missing permission is ignored. */
export async function abortUpload(client: S3Client, { key, id }: Upload): Promise<void> {
  await client.request({ method: 'DELETE', key, query: { uploadId: id }, expected: [403, 404, 501] });
}

export interface UploadedPart {
  readonly bytes: number;
  readonly etag: string;
}

/** Returns the uploaded parts by part number. */
export async function listParts(client: S3Client, { key, id }: Upload): Promise<ReadonlyMap<number, UploadedPart>> {
  const parts = new Map<number, UploadedPart>();
  const query: Record<string, string> = { uploadId: id };
  for (;;) {
    const { status, body } = await client.request({ method: 'GET', key, query, expected: [403, 404, 501] });
    if (status >= 300) return new Map();
    const xml = parseXml(body.toString());
    for (const entry of xml.elements('Part')) {
      const etag = entry.text('ETag').replaceAll('"', '');
      parts.set(Number(entry.text('PartNumber')), { bytes: Number(entry.text('Size')), etag });
    }
    const next = xml.text('NextPartNumberMarker');
    if (xml.text('IsTruncated') !== 'true' || next === query['part-number-marker']) return parts;
    query['part-number-marker'] = next;
  }
}

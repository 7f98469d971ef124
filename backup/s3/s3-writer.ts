/**
 * Uploads a file to S3, as a multipart upload if it is large. An interrupted upload is resumed: parts that are already
 * stored with the same contents are not sent again.
 *
 * A part's ETag is usually its MD5. Where it is not, as with encryption by KMS, a small object beside the file records in its
 * name which contents the ETag stands for, until the upload is complete.
 */

import { createHash } from 'node:crypto';
import { reportIfBug } from '../../base/index.ts';
import { BackupError, type TargetWriter } from '../target.ts';
import type { BodyDigests, S3Client } from './s3-client.ts';
import {
  abortUpload,
  deleteObjects,
  listObjects,
  listParts,
  listUploads,
  type Upload,
  type UploadedPart,
  writeObject,
} from './s3-objects.ts';
import { parseXml } from './s3-xml.ts';

/** All parts but the last have one size, which Cloudflare R2 requires. */
export const PART_BYTES = 8 << 20;
/** S3's limit for one object. */
export const MAX_PARTS = 10_000;
const RECEIPTS_SUFFIX = '.parts/';
/** AWS documents that completing an upload may take several minutes. */
const COMPLETE_TIMEOUT_MS = 15 * 60_000;

/** A part that is being filled. It is hashed as it grows, because hashing a large part at once would block the event loop. */
class Part {
  readonly memory: Buffer;
  readonly #sha256 = createHash('sha256');
  readonly #md5 = createHash('md5');
  used = 0;

  constructor(memory: Buffer) {
    this.memory = memory;
  }

  /** Returns how many of the bytes fit. */
  add(bytes: Uint8Array): number {
    const taken = bytes.subarray(0, this.memory.length - this.used);
    this.memory.set(taken, this.used);
    this.#sha256.update(taken);
    this.#md5.update(taken);
    this.used += taken.length;
    return taken.length;
  }

  finish(): { readonly body: Buffer; readonly digests: BodyDigests } {
    const digests = { sha256: this.#sha256.digest(), md5: this.#md5.digest() };
    return { body: this.memory.subarray(0, this.used), digests };
  }
}

export class S3Writer implements TargetWriter {
  readonly #client: S3Client;
  readonly #key: string;
  readonly #partBytes: number;
  #part: Part | undefined;
  #partCount = 0;
  /** The memory of the previous part: one is filled while the other one is sent. */
  #spareBuffer: Buffer | undefined;
  #bytes = 0;
  #upload: Upload | undefined;
  #existingParts: ReadonlyMap<number, UploadedPart> = new Map();
  /** The keys of the objects that record the contents of parts. */
  readonly #receipts = new Set<string>();
  readonly #etags: string[] = [];
  #pendingPartUpload: Promise<void> = Promise.resolve();

  constructor(client: S3Client, key: string, partBytes = PART_BYTES) {
    this.#partBytes = partBytes;
    this.#client = client;
    this.#key = key;
  }

  async append(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      this.#part ??= this.#nextPart();
      at += this.#part.add(bytes.subarray(at));
      if (this.#part.used === this.#part.memory.length) await this.#sendPart(this.#part);
    }
    this.#bytes += bytes.length;
  }

  #nextPart(): Part {
    if (this.#partCount === MAX_PARTS) throw new BackupError(`${this.#key} is too large for an object store`);
    this.#partCount++;
    const spare = this.#spareBuffer;
    this.#spareBuffer = undefined;
    return new Part(spare ?? Buffer.allocUnsafeSlow(this.#partBytes));
  }

  /** Waits for the previous part, then starts to send this one in the background. */
  async #sendPart(part: Part): Promise<void> {
    await this.#pendingPartUpload;
    this.#part = undefined;
    this.#pendingPartUpload = this.#send(part);
    // The next await of `#pendingPartUpload` reports a failure.
    this.#pendingPartUpload.catch(reportIfBug);
  }

  async #send(part: Part): Promise<void> {
    this.#upload ??= await this.#begin();
    const number = this.#etags.length + 1;
    const { body, digests } = part.finish();
    const found = this.#existingParts.get(number);
    const md5 = digests.md5.toString('hex');
    const receiptOf = (etag: string): string =>
      `${this.#key}${RECEIPTS_SUFFIX}${number}-${createHash('sha256').update(`${md5} ${etag}`).digest('hex')}`;
    if (found?.bytes === body.length && (found.etag === md5 || this.#receipts.has(receiptOf(found.etag))))
      this.#etags.push(found.etag);
    else {
      const query = { partNumber: String(number), uploadId: this.#upload.id };
      const { headers } = await this.#client.request({ method: 'PUT', key: this.#key, query, body, digests });
      const etag = (headers.get('etag') ?? '').replaceAll('"', '');
      this.#etags.push(etag);
      if (etag !== md5) {
        await writeObject(this.#client, receiptOf(etag), Buffer.from('\n'));
        this.#receipts.add(receiptOf(etag));
      }
    }
    this.#spareBuffer = part.memory;
  }

  async #begin(): Promise<Upload> {
    const [key, client] = [this.#key, this.#client];
    const begun = (await listUploads(client, key)).filter((upload) => upload.key === key);
    const last = begun.pop();
    for (const upload of begun) await abortUpload(client, upload);
    if (last !== undefined) {
      for (const receipt of (await listObjects(client, `${key}${RECEIPTS_SUFFIX}`)).objects)
        this.#receipts.add(receipt.key);
      this.#existingParts = await listParts(client, last);
      if (this.#existingParts.size > 0) return last;
      await abortUpload(client, last);
    }
    const headers = client.location.objectHeaders;
    const { body } = await client.request({ method: 'POST', key, query: { uploads: '' }, headers, result: 'UploadId' });
    return { key, id: parseXml(body.toString()).text('UploadId') };
  }

  async commit(): Promise<void> {
    await this.#pendingPartUpload;
    const [key, client] = [this.#key, this.#client];
    if (this.#upload === undefined) {
      const contents = this.#part?.finish() ?? { body: Buffer.alloc(0) };
      await client.request({ method: 'PUT', key, ...contents, headers: client.location.objectHeaders });
      return;
    }
    if (this.#part !== undefined) {
      await this.#sendPart(this.#part);
      await this.#pendingPartUpload;
    }
    await this.#complete(this.#upload);
    await deleteObjects(client, [...this.#receipts]);
  }

  async #complete({ key, id }: Upload): Promise<void> {
    const parts = this.#etags.map(
      (etag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>"${etag}"</ETag></Part>`,
    );
    const xml = `<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${parts.join('')}</CompleteMultipartUpload>`;
    await this.#client.request({
      method: 'POST',
      key,
      query: { uploadId: id },
      body: Buffer.from(xml),
      result: 'CompleteMultipartUploadResult',
      timeoutMs: COMPLETE_TIMEOUT_MS,
      // The upload is unknown if an attempt whose response was lost has completed it. The object itself is the proof in any case.
      expected: [404],
    });
    const { status: found, headers } = await this.#client.request({ method: 'HEAD', key, expected: [404] });
    if (found !== 200 || Number(headers.get('content-length')) !== this.#bytes)
      throw new BackupError(
        `${this.#client.location.shown} has lost parts of the multipart upload of ${key}: run the backup again`,
      );
  }

  /** Keeps the uploaded parts for a later attempt. They are removed together with their folder. */
  async abandon(): Promise<void> {
    await this.#pendingPartUpload.catch(reportIfBug);
  }
}

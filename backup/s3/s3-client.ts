/**
 * A client for S3-compatible stores that signs requests with AWS Signature Version 4. Transient failures are retried a
 * limited number of times with exponential backoff. Other failures are thrown as BackupError.
 */

import { createHash } from 'node:crypto';
import { AwsV4Signer } from 'aws4fetch';
import { type Env, type HttpsRoute, LruCache, pause } from '../../base/index.ts';
import { BackupError, UnreadableFileError } from '../target.ts';
import { httpsRouteTo } from './https-route.ts';
import { SourceUnavailableError } from './own-credentials.ts';
import { RenewedCredentials } from './renewed-credentials.ts';
import { amazonUrl, type S3Credentials, type S3Location } from './s3-location.ts';
import { parseXml, type XmlNode } from './s3-xml.ts';

export interface S3Request {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  /** The object key. Without it the request addresses the bucket. */
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** The digests of `body`, if the caller has already computed them. */
  readonly digests?: BodyDigests;
  /** An XML element that a successful response must have. S3 may send status 200 and then break off; the request is repeated then. */
  readonly result?: string;
  /** The size of the response, where it is large. It extends the timeout. */
  readonly responseBytes?: number;
  /** Replaces the default of 30 seconds. */
  readonly timeoutMs?: number;
  /** Error statuses that are returned to the caller instead of being thrown. */
  readonly expected?: readonly number[];
}

export interface BodyDigests {
  readonly sha256: Buffer;
  readonly md5: Buffer;
}

export interface S3Response {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Buffer;
}

interface Failure {
  readonly error: BackupError;
  readonly retry: 'now' | 'later' | 'never';
}

export type S3Env = Pick<Env, 'clock' | 'timers' | 'random' | 'disk' | 'network'>;

const MAX_ATTEMPTS = 10;
const FIRST_PAUSE_MS = 100;
const MAX_PAUSE_MS = 10_000;
/** The timeout of a request is this base plus an allowance for each megabyte transferred. */
const TIMEOUT_MS = 30_000;
const TIMEOUT_MS_PER_MEGABYTE = 5_000;
const MAX_SKEW_MS = 60_000;
const TRANSIENT_CODES = [
  'SlowDown',
  'InternalError',
  'RequestTimeout',
  'ServiceUnavailable',
  'OperationAborted',
  'BadDigest',
];
/** Other credentials may help. A response to HEAD has no code at all. */
const CREDENTIAL_ERROR_CODES = [
  'ExpiredToken',
  'InvalidToken',
  'TokenRefreshRequired',
  'InvalidAccessKeyId',
  'SignatureDoesNotMatch',
  '',
];
const WRONG_REGION_CODES = [
  'PermanentRedirect',
  'TemporaryRedirect',
  'AuthorizationHeaderMalformed',
  'IllegalLocationConstraintException',
  '',
];
const HINTS_BY_ERROR_CODE: Readonly<Record<string, string>> = {
  NoSuchBucket: 'create the bucket first',
  AccessDenied: 'the access key needs permission to list, read, write and delete objects there',
  InvalidAccessKeyId: 'the store does not know the access key',
  SignatureDoesNotMatch: 'the secret access key does not match the access key',
  ExpiredToken: 'the credentials have expired',
  InvalidObjectState: 'the object is archived, so restore it from its storage class first',
  QuotaExceeded: 'free some space and try again',
  XMinioStorageFull: 'free some space and try again',
};

function encodedPath(key: string): string {
  const path = key.split('/').map(encodeURIComponent).join('/');
  return path.replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
}

function digestsOf(body: Uint8Array = new Uint8Array(0)): BodyDigests {
  return { sha256: createHash('sha256').update(body).digest(), md5: createHash('md5').update(body).digest() };
}

const MAX_SIGNING_KEYS = 16;

export class S3Client {
  readonly location: S3Location;
  readonly #env: S3Env;
  readonly #credentials: RenewedCredentials;
  #region: string;
  /** How far the store's clock is ahead of ours. Signatures include the time. */
  #skewMs = 0;
  /** A cache of signing keys, which are derived from the secret for each day. */
  readonly #signingKeys = new LruCache<string, ArrayBuffer>(MAX_SIGNING_KEYS);

  constructor(env: S3Env, location: S3Location) {
    this.#env = env;
    this.location = location;
    this.#region = location.region;
    this.#credentials = new RenewedCredentials(env, location);
  }

  /** Sends a request. Rejects with BackupError unless the status is a success or listed in `expected`. */
  async request(request: S3Request): Promise<S3Response> {
    const digests = request.digests ?? digestsOf(request.body);
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.#attempt(request, digests).catch((error: unknown) => {
        if (!(error instanceof SourceUnavailableError)) throw error;
        return { error, retry: 'later' } as const;
      });
      if (!('error' in outcome)) return outcome;
      if (outcome.retry === 'never' || attempt === MAX_ATTEMPTS) throw outcome.error;
      const { timers, random } = this.#env;
      if (outcome.retry === 'later')
        await pause(timers, random.float() * Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** attempt));
    }
  }

  async #attempt(request: S3Request, digests: BodyDigests): Promise<S3Response | Failure> {
    const credentials = await this.#credentials.current();
    const route = await httpsRouteTo(this.#bucketUrl(), this.#env.disk, this.location.variables);
    const answer = await this.#send(request, digests, credentials, route).catch((error: unknown) =>
      this.#networkError(error),
    );
    if (answer instanceof BackupError) return { error: answer, retry: 'later' };
    const { status } = answer;
    if (request.expected?.includes(status) === true) return answer;
    const isObject = status < 300 && request.method === 'GET' && request.result === undefined;
    const xml = parseXml(isObject ? '' : answer.body.toString());
    if (status < 300 && !xml.has('Error')) {
      if (request.result === undefined || xml.isCompleteWith(request.result)) return answer;
      const message = `failed to access ${this.location.shown}: the response ends without ${request.result}`;
      return { error: new BackupError(message), retry: 'later' };
    }
    const code = xml.text('Code');
    const error = this.#responseError(status, code, xml);
    if (this.#correctRegionOrClock(answer, code, xml)) return { error, retry: 'now' };
    const isRejected = (status === 400 || status === 403) && CREDENTIAL_ERROR_CODES.includes(code);
    if (isRejected && (await this.#credentials.replace(credentials))) return { error, retry: 'now' };
    const isTransient = (status >= 500 && status !== 501) || status === 429 || TRANSIENT_CODES.includes(code);
    return { error, retry: isTransient ? 'later' : 'never' };
  }

  async #send(
    request: S3Request,
    { sha256, md5 }: BodyDigests,
    credentials: S3Credentials,
    route: HttpsRoute | undefined,
  ): Promise<S3Response> {
    const { method, key = '', query, headers, body, responseBytes = 0 } = request;
    const url = new URL(`${this.#bucketUrl()}/${encodedPath(key)}`);
    for (const [name, value] of Object.entries(query ?? {})) url.searchParams.set(name, value);
    const time = new Date(this.#env.clock.nowMs() + this.#skewMs).toISOString();
    const signed = await new AwsV4Signer({
      ...credentials,
      method,
      url: url.href,
      headers: {
        ...headers,
        'X-Amz-Content-Sha256': sha256.toString('hex'),
        // Buckets with Object Lock require it.
        ...(body !== undefined && { 'Content-MD5': md5.toString('base64') }),
      },
      service: 's3',
      region: this.#region,
      // The signer calls only `get` and `set`.
      cache: this.#signingKeys as unknown as Map<string, ArrayBuffer>,
      datetime: time.replace(/[:-]|\.\d{3}/g, ''),
    }).sign();
    const megabytes = ((body?.length ?? 0) + responseBytes) / (1 << 20);
    const timeoutMs = (request.timeoutMs ?? TIMEOUT_MS) + megabytes * TIMEOUT_MS_PER_MEGABYTE;
    const init = {
      method,
      headers: signed.headers,
      ...(body !== undefined && { body: body as Uint8Array<ArrayBuffer> }),
    };
    const response = await this.#env.network.fetch(signed.url, init, timeoutMs, route);
    return { status: response.status, headers: response.headers, body: Buffer.from(await response.arrayBuffer()) };
  }

  #bucketUrl(): string {
    const { bucket, endpoint, isPathStyle } = this.location;
    const base = endpoint ?? amazonUrl('s3', this.#region);
    return isPathStyle ? `${base}/${bucket}` : base.replace('://', `://${bucket}.`);
  }

  /** Adopts the region or the time that an error response reports, and returns whether a retry may now succeed. */
  #correctRegionOrClock({ headers }: S3Response, code: string, xml: XmlNode): boolean {
    // The refusal for a bucket in an opt-in region may name that region only in its message.
    const mentioned = /^The (\S+) location constraint/.exec(xml.text('Message'))?.[1] ?? '';
    const region = headers.get('x-amz-bucket-region') ?? (xml.text('Region') || mentioned);
    const isRegion = /^[a-z0-9-]+$/.test(region) && region !== 'unspecified';
    if (WRONG_REGION_CODES.includes(code) && isRegion && region !== this.#region) {
      this.#region = region;
      return true;
    }
    if (code !== 'RequestTimeTooSkewed') return false;
    const skewMs = Date.parse(headers.get('date') ?? '') - this.#env.clock.nowMs();
    if (Number.isNaN(skewMs) || Math.abs(skewMs - this.#skewMs) < MAX_SKEW_MS) return false;
    this.#skewMs = skewMs;
    return true;
  }

  #networkError(error: unknown): BackupError {
    if (!(error instanceof Error)) throw error;
    const { cause } = error as { readonly cause?: { readonly code?: string; readonly message?: string } };
    const reason = error.name === 'TimeoutError' ? 'the request timed out' : (cause?.code ?? cause?.message);
    // Only network errors are converted. Any other error is a bug.
    if (reason === undefined && !(error instanceof TypeError)) throw error;
    const { origin } = new URL(this.#bucketUrl());
    return new BackupError(`${this.location.shown} cannot be reached at ${origin}: ${reason ?? error.message}`);
  }

  #responseError(status: number, code: string, xml: XmlNode): BackupError {
    const { shown } = this.location;
    const said = [code, xml.text('Message')].filter((part) => part !== '').join(', ') || `status ${status}`;
    const remedy = HINTS_BY_ERROR_CODE[code] ?? (status === 403 ? HINTS_BY_ERROR_CODE['AccessDenied'] : undefined);
    return new (code === 'InvalidObjectState' ? UnreadableFileError : BackupError)(
      `failed to access ${shown}: ${said.slice(0, 300)}${remedy === undefined ? '' : ` (${remedy})`}`,
    );
  }
}

/** Caches the credentials for a bucket, and renews them before they expire or when the store rejects them. They are kept only in memory. */

import type { Env } from '../../base/index.ts';
import { BackupError } from '../target.ts';
import { type FoundCredentials, findCredentials } from './own-credentials.ts';
import type { S3Credentials, S3Location } from './s3-location.ts';

const RENEW_BEFORE_EXPIRY_MS = 5 * 60_000;
/** A source that gives no expiry, such as a file, is read again after this time. So is one whose renewal has failed. */
const REREAD_MS = 60_000;

export class RenewedCredentials {
  readonly #env: Pick<Env, 'clock' | 'disk' | 'network'>;
  readonly #location: S3Location;
  #cachedCredentials: FoundCredentials | undefined;
  #renewAtMs = Number.POSITIVE_INFINITY;
  #renewal: Promise<S3Credentials> | undefined;

  constructor(env: Pick<Env, 'clock' | 'disk' | 'network'>, location: S3Location) {
    const { credentials } = location;
    this.#env = env;
    this.#location = location;
    this.#cachedCredentials = credentials && { credentials };
  }

  /** Returns valid credentials. Rejects with BackupError if there are none. */
  async current(): Promise<S3Credentials> {
    const { clock } = this.#env;
    const known = this.#cachedCredentials;
    if (known !== undefined && clock.nowMs() < this.#renewAtMs) return known.credentials;
    try {
      return await this.#renew();
    } catch (error) {
      const { expiresMs = Number.POSITIVE_INFINITY } = known ?? {};
      if (known === undefined || !(error instanceof BackupError) || expiresMs <= clock.nowMs()) throw error;
      this.#renewAtMs = Math.min(expiresMs, clock.nowMs() + REREAD_MS);
      return known.credentials;
    }
  }

  /**
   * Returns whether other credentials are available than those that the store has rejected. A permanent key in the URL is never
   * replaced; a temporary one is followed by the credentials of this process.
   */
  async replace(rejected: S3Credentials): Promise<boolean> {
    const given = this.#location.credentials;
    if (given !== undefined && given.sessionToken === undefined) return false;
    if (rejected === given && (await this.#find()) === undefined) return false;
    const cached = this.#cachedCredentials?.credentials;
    const next = cached !== undefined && cached !== rejected ? cached : await this.#renew();
    return JSON.stringify(next) !== JSON.stringify(rejected);
  }

  #find(): Promise<FoundCredentials | undefined> {
    return findCredentials(this.#env, this.#location);
  }

  /** Concurrent requests share one renewal. */
  #renew(): Promise<S3Credentials> {
    this.#renewal ??= this.#find()
      .then((found) => this.#cacheCredentials(found))
      .finally(() => {
        this.#renewal = undefined;
      });
    return this.#renewal;
  }

  #cacheCredentials(found: FoundCredentials | undefined): S3Credentials {
    if (found === undefined) {
      const ways = 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile, a web identity or a container role';
      throw new BackupError(
        `no credentials for ${this.#location.shown}: give the server ${ways}, or add access-key and secret-access-key to the URL`,
      );
    }
    const nowMs = this.#env.clock.nowMs();
    const { expiresMs } = found;
    this.#cachedCredentials = found;
    this.#renewAtMs =
      expiresMs === undefined
        ? nowMs + REREAD_MS
        : Math.max(expiresMs - RENEW_BEFORE_EXPIRY_MS, (nowMs + expiresMs) / 2);
    return found.credentials;
  }
}

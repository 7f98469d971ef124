/**
 * A lock on a backup target (a directory or an S3 prefix) that works across machines. It needs neither conditional
 * writes nor synchronized clocks.
 *
 * A process first writes its own lease file, `LOCK.<owner>`, and then lists the lease files of other processes. If two
 * processes do so at the same time, at least one sees the other. A live process rewrites its file every few seconds, so
 * a file that stops changing belongs to a dead process.
 */

import { type Env, pause, randomHex, reportIfBug, type TimerHandle } from '../base/index.ts';
import { BackupError, type BackupTarget, ignoreBackupError, type TargetLock } from './target.ts';

export type LeaseEnv = Pick<Env, 'clock' | 'timers' | 'random'>;
type LeaseFiles = Pick<BackupTarget, 'url' | 'list' | 'get' | 'put' | 'remove'>;

const RENEW_MS = 4000;
const POLL_MS = 500;
/** A lease that has not changed for so long has expired. */
const EXPIRY_MS = 15_000;
/** Earlier versions wrote a single file, `LOCK`. */
const LEASE_NAME = /^LOCK(\.[0-9a-f]+)?$/;
const WAITING = 'waiting';

export function lockedError(url: string, holder: string): BackupError {
  return new BackupError(`another process is writing a backup to ${url} (${holder}): wait until it ends`);
}

export class LeaseLock implements TargetLock {
  readonly #env: LeaseEnv;
  readonly #files: LeaseFiles;
  readonly #name: string;
  #state: typeof WAITING | 'held' = WAITING;
  #timer: TimerHandle | undefined;
  #pendingRenewal: Promise<void> = Promise.resolve();
  #isLost = false;

  private constructor(env: LeaseEnv, files: LeaseFiles, owner: string) {
    this.#env = env;
    this.#files = files;
    this.#name = `LOCK.${owner}`;
  }

  /** `owner` is hexadecimal, and no other live process may use it. Throws BackupError if another process holds the lock. */
  static async take(env: LeaseEnv, files: LeaseFiles, owner = randomHex(env.random, 8)): Promise<LeaseLock> {
    const lock = new LeaseLock(env, files, owner);
    await lock.#writeLeaseFile();
    try {
      await lock.#waitForOtherLeases();
      if (!(await lock.#leaseFileExists())) throw lockedError(files.url, 'it has taken over the lock');
      lock.#state = 'held';
      await lock.#writeLeaseFile();
    } catch (error) {
      // A lease that cannot be removed expires.
      await files.remove(lock.#name).catch(reportIfBug);
      throw error;
    }
    lock.#renewLater();
    return lock;
  }

  async confirm(): Promise<void> {
    const renewal = this.#pendingRenewal.then(() => this.#renewUnlessLost());
    this.#pendingRenewal = renewal.catch(ignoreBackupError);
    await renewal;
    if (this.#isLost) throw lockedError(this.#files.url, 'it has taken over the lock');
  }

  async release(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    await this.#pendingRenewal;
    if (this.#isLost || !(await this.#leaseFileExists()))
      throw lockedError(this.#files.url, 'it has taken over the lock');
    await this.#files.remove(this.#name);
  }

  #writeLeaseFile(): Promise<void> {
    return this.#files.put(this.#name, Buffer.from(`${this.#state} ${randomHex(this.#env.random, 8)}\n`));
  }

  async #leaseFileExists(): Promise<boolean> {
    return (await this.#files.get(this.#name)) !== undefined;
  }

  /** Returns when every other lease is gone or has expired. Of two waiting processes, the one with the greater name gives up. */
  async #waitForOtherLeases(): Promise<void> {
    const { clock, timers } = this.#env;
    const names = (await this.#files.list('')).filter((name) => LEASE_NAME.test(name) && name !== this.#name);
    const others = new Map<string, { readonly text: string; readonly sinceMs: number } | undefined>();
    for (const name of names) others.set(name, undefined);
    while (others.size > 0) {
      for (const [name, seen] of others) {
        const text = (await this.#files.get(name))?.toString();
        if (text === undefined) others.delete(name);
        else if (text !== seen?.text) {
          const hasPriority = !text.startsWith(WAITING) || name < this.#name;
          if (seen !== undefined && hasPriority) throw lockedError(this.#files.url, `it renews ${name}`);
          others.set(name, { text, sinceMs: clock.monotonicMs() });
        } else if (clock.monotonicMs() - seen.sinceMs >= EXPIRY_MS) {
          await this.#files.remove(name);
          others.delete(name);
        }
      }
      if (others.size === 0) return;
      await pause(timers, POLL_MS);
      if (!(await this.#leaseFileExists())) return;
      await this.#writeLeaseFile();
    }
  }

  #renewLater(): void {
    this.#timer = this.#env.timers.after(RENEW_MS, () => {
      this.#pendingRenewal = this.#pendingRenewal.then(() => this.#renew());
    });
  }

  async #renewUnlessLost(): Promise<void> {
    this.#isLost ||= !(await this.#leaseFileExists());
    if (!this.#isLost) await this.#writeLeaseFile();
  }

  async #renew(): Promise<void> {
    // If the target is unreachable, the backup's own writes will report that.
    await this.#renewUnlessLost().catch(ignoreBackupError);
    if (this.#timer !== undefined && !this.#isLost) this.#renewLater();
  }
}

/** The certificate of the MySQL, status, HTTP and Flight ports, which can be replaced while the server runs. */

import { createSecureContext } from 'node:tls';
import { type Clock, ConfigError, type Disk, messageOf, reportIfBug, validityProblem } from '../../base/index.ts';
import type { TlsCredentials } from '../../sql/index.ts';
import { loadServerCertificate, readCertificateFiles, requireMatchingPair } from '../tls-files.ts';

export class ServerCertificate {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #directory: string;
  readonly #listeners: ((credentials: TlsCredentials) => void)[] = [];
  #current: () => Promise<TlsCredentials>;
  /** Reloads run one at a time, so that older files never replace newer ones. */
  #lastReload: Promise<unknown> = Promise.resolve();

  private constructor(disk: Disk, clock: Clock, directory: string, initial: () => Promise<TlsCredentials>) {
    this.#disk = disk;
    this.#clock = clock;
    this.#directory = directory;
    this.#current = initial;
  }

  /** Rejects with ConfigError if the files are invalid. */
  static async open(disk: Disk, clock: Clock, directory: string): Promise<ServerCertificate> {
    return new ServerCertificate(disk, clock, directory, await loadServerCertificate(disk, clock, directory));
  }

  /** Returns the same object until a reload finds a change. */
  current(): Promise<TlsCredentials> {
    return this.#current();
  }

  onChange(listener: (credentials: TlsCredentials) => void): void {
    this.#listeners.push(listener);
  }

  /** Returns the certificate if a file has changed. If the files cannot be used, it rejects and changes nothing. */
  reload(): Promise<string | undefined> {
    const reloaded = this.#lastReload.then(() => this.#reload());
    this.#lastReload = reloaded.catch(reportIfBug);
    return reloaded;
  }

  async #reload(): Promise<string | undefined> {
    const before = await this.#current();
    const files = await readCertificateFiles(this.#disk, this.#directory);
    if ((['key', 'certificate', 'authority'] as const).every((part) => files[part] === before[part])) return undefined;
    const next = requireMatchingPair(files, this.#directory);
    this.#requireUsable(next);
    this.#current = async () => next;
    for (const listener of this.#listeners) listener(next);
    return next.certificate;
  }

  #requireUsable({ key, certificate, authority }: TlsCredentials): void {
    const name = `the certificate in ${this.#directory}`;
    const problem = validityProblem(certificate, this.#clock.nowMs());
    if (problem !== undefined) throw new ConfigError(`${name} ${problem}`);
    try {
      createSecureContext({ key, cert: certificate, ca: authority });
    } catch (error) {
      throw new ConfigError(`${name} cannot be used for TLS: ${messageOf(error)}`);
    }
  }
}

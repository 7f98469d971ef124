/**
 * A running statement under resource control. It determines the statement's resource group, waits for admission, and
 * charges the group for its usage.
 */

import { createHash } from 'node:crypto';
import { isKilled, type ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { digestText, formerDigestText } from '../../../parser/index.ts';
import { loggedText } from '../monitoring/logs/statement-end.ts';
import type { ResourceGroupRuntime } from '../resource-groups/group-runtime.ts';
import { MAX_THROTTLED_MS, MAX_WAITING_STATEMENTS } from '../resource-groups/limits.ts';
import { unitsOfCommit, unitsOfRead } from '../resource-groups/request-units.ts';
import type { QueryLimitedProcess, ResourceControl } from '../resource-groups/resource-control.ts';
import { mayChooseGroup } from '../resource-groups/resource-group.ts';
import { trimmedText } from './binlog-metadata.ts';
import type { Session } from './session.ts';

/** The RESOURCE_GROUP hint is searched for only in this many leading bytes. */
const HINT_SEARCH_BYTES = 1024;
const HINT = /\/\*\+[^*]*\bRESOURCE_GROUP\s*\(\s*`?([^\s`)]+)`?\s*\)/i;

export class StatementInResourceGroup implements QueryLimitedProcess {
  readonly #session: Session;
  readonly #resources: ResourceControl;
  readonly #text: Buffer;
  #digests: readonly string[] | undefined;
  readonly groupName: string;
  share: ResourceGroupRuntime;
  /** The statement was killed as a runaway query. */
  isRunaway = false;
  isWaiting = false;
  #startedMs = 0;
  readonly #writtenBytesAtStart: number;
  #leaveAdmissionQueue: (() => void) | undefined;

  constructor(session: Session, resources: ResourceControl, text: Buffer) {
    this.#session = session;
    this.#resources = resources;
    this.#text = text;
    this.#writtenBytesAtStart = session.transaction.committer.writtenBytes;
    const hint = HINT.exec(text.toString('latin1', 0, HINT_SEARCH_BYTES))?.[1];
    const isHinted = hint !== undefined && resources.groups.find(hint) !== undefined && mayChooseGroup(session.access);
    this.groupName = isHinted ? hint : session.process.groupName;
    this.share = resources.runtimeOf(this.groupName);
  }

  run(work: () => ValueOrPromise<void>): ValueOrPromise<void> {
    this.#resources.begin(this.groupName, this);
    this.isWaiting = true;
    const begin = (): ValueOrPromise<void> => {
      this.isWaiting = false;
      this.#startedMs = this.#session.env.clock.monotonicMs();
      this.#session.checkKilled();
      return work();
    };
    const { gate } = this.#resources;
    const start = (): ValueOrPromise<void> => this.#start(begin);
    if (gate.limit === 0) return start();
    const { transaction, access } = this.#session;
    const passes = transaction.inTransaction || access.hasGlobalPrivilege('CONNECTION_ADMIN', 'SUPER');
    return gate.enter(passes, start, (leave) => {
      this.#leaveAdmissionQueue = leave;
    });
  }

  /** Ends the wait for admission after KILL. */
  interrupt(): void {
    if (this.isWaiting) this.#leaveAdmissionQueue?.();
  }

  /** Throws 8252 if the group is far beyond its quota, and 1226 if too many of its statements wait. */
  #start(begin: () => ValueOrPromise<void>): ValueOrPromise<void> {
    const { share } = this;
    if (!share.isBurstable && share.throttledForMs() > MAX_THROTTLED_MS) throw sqlErrors.resourceGroupThrottled();
    if (share.waiting.length >= MAX_WAITING_STATEMENTS) {
      throw sqlErrors.userLimitReached(share.name, 'waiting_statements', share.waiting.length);
    }
    return this.#session.env.timers.scheduler.startInGroup(share, () => isKilled(this.#session), begin);
  }

  end({ bytesExamined }: { readonly bytesExamined: number }): void {
    this.#session.env.timers.scheduler.charge(this.share);
    const writtenBytes = this.#session.transaction.committer.writtenBytes - this.#writtenBytesAtStart;
    this.share.take(unitsOfRead(bytesExamined) + unitsOfCommit(writtenBytes));
    this.#resources.end(this);
  }

  // ---- QueryLimitedProcess -------------------------------------------------------------------------------------------------

  /** The running time, excluding the wait for admission. */
  get runningMs(): number {
    return this.isWaiting ? 0 : this.#session.env.clock.monotonicMs() - this.#startedMs;
  }

  statementText(): string {
    return loggedText(trimmedText(this.#text), this.#session.state);
  }

  statementDigest(): string {
    return this.#hashOf(digestText);
  }

  hasDigest(digest: string): boolean {
    this.#digests ??= [digestText, formerDigestText].map((textOf) => this.#hashOf(textOf));
    return this.#digests.includes(digest);
  }

  #hashOf(textOf: typeof formerDigestText): string {
    return createHash('sha256').update(textOf(this.#text, this.#session.state.sqlMode)).digest('hex');
  }

  moveTo(share: ResourceGroupRuntime): void {
    this.share = share;
  }

  stopRunaway(): void {
    this.isRunaway = true;
    this.#session.process.kill('query');
  }
}

/**
 * The event scheduler. Each occurrence of an event runs once in the cluster, on the server that first records its due
 * time. That server holds the event's lease while it runs, so that occurrences do not overlap. An
 * event with no further occurrences is dropped, or disabled if it has ON COMPLETION PRESERVE.
 *
 * The store is read only for events that are due. If too many are, those that have waited longest start first.
 */

import { type Logger, PeriodicTask, physicalMsOf, reportIfBug } from '../../base/index.ts';
import { findTimeZone, SqlError } from '../../engine/index.ts';
import { quoteQualified } from '../../parser/index.ts';
import { MAX_SKEW_MS } from '../../pd/index.ts';
import { TransactionError } from '../../tikv-lite/index.ts';
import { isSameLease, type JobLease } from '../coordination/membership/job-lease.ts';
import { dueAt, hasScheduleEnded, nextDueOrEnd } from '../execution/program/event-times.ts';
import { encodeCounter, encodeRecord, parseCounter, readRecord } from '../metadata/json-records.ts';
import { eventLastDueKey, eventLeaseKey, storedProgramKey } from '../metadata/meta-keys.ts';
import { inTransaction } from '../metadata/metadata-transaction.ts';
import { putBinlogMetadata } from '../schema/catalog/binlog-records.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import { changedObjects, type Databases, programsOf } from '../schema/catalog/versions/databases.ts';
import { runEvent } from '../session/commands/programs/run-event.ts';
import type { ClientSession } from '../session/dispatch/client-session.ts';
import { openInternalSession } from '../session/dispatch/internal-session.ts';
import type { SqlSessionFactory } from '../session/dispatch/session-factory.ts';
import type { ServerContext } from '../session/state/server-context.ts';
import { requireVariable } from '../session/variables/variable-definition.ts';
import type { EventInfo, ProgramInfo } from '../statement/program-info.ts';

const EVENT_SCHEDULER_VARIABLE = requireVariable('event_scheduler');
const POLL_MS = 1000;
/** The maximum number of events that run at once. Others wait until one of them ends. */
export const MAX_RUNNING_EVENTS = 64;
/** Each kind of warning is logged at most once in this time. */
const WARNING_INTERVAL_MS = 60_000;

/** An event has no client to send its error to. `event` is its name with the database. */
export type EventFailureListener = (event: string, error: unknown) => void;

interface EventSchedulerOptions {
  readonly onEventFailure?: EventFailureListener | undefined;
  readonly logger?: Logger | undefined;
}

interface EnabledEvent {
  readonly info: ProgramInfo;
  readonly event: EventInfo;
  /** When its next occurrence is due or its schedule ends, in Unix seconds. It is 0 before the first check. */
  nextCheck: number;
}

interface Claim {
  readonly lease: JobLease;
  /** The due time of the previous occurrence that any server has claimed. */
  readonly lastDue: number;
}

function isSameSchedule(left: ProgramInfo['event'], right: ProgramInfo['event']): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}

export class EventScheduler {
  readonly #catalog: Catalog;
  readonly #server: ServerContext;
  readonly #sessions: SqlSessionFactory;
  readonly #options: EventSchedulerOptions;
  readonly #pollTask: PeriodicTask;
  /** The time at which this scheduler started. Recurring events that were due earlier are not caught up. */
  readonly #started: { readonly wallMs: number; readonly monotonicMs: number };
  readonly #runningEvents = new Map<number, { readonly session: ClientSession; readonly done: Promise<void> }>();
  /** The enabled events of `#databases`, by id. */
  readonly #enabledEvents = new Map<number, EnabledEvent>();
  #databases: Databases | undefined;
  #lastPollSeconds = 0;
  #hasWaitingEvents = false;
  readonly #nextWarningMs = new Map<string, number>();

  constructor(server: ServerContext, catalog: Catalog, sessions: SqlSessionFactory, options: EventSchedulerOptions) {
    this.#options = options;
    this.#catalog = catalog;
    this.#server = server;
    this.#sessions = sessions;
    this.#started = { wallMs: server.env.clock.nowMs(), monotonicMs: server.env.clock.monotonicMs() };
    this.#pollTask = new PeriodicTask({
      timers: server.env.timers,
      intervalMs: POLL_MS,
      round: () => this.#runDueEvents(),
    });
  }

  start(): void {
    this.#pollTask.start();
  }

  async close(): Promise<void> {
    this.#pollTask.close();
    await this.#pollTask.untilIdle();
    const running = [...this.#runningEvents.values()];
    for (const { session } of running) session.kill('query');
    await Promise.all(running.map(({ done }) => done));
  }

  #followSchema(): void {
    const { databases } = this.#catalog.snapshot();
    const { removed, added } = changedObjects(programsOf, this.#databases, databases);
    this.#databases = databases;
    for (const { info } of removed) this.#enabledEvents.delete(info.id);
    for (const { info } of added)
      if (info.event?.status === 'ENABLED') this.#enabledEvents.set(info.id, { info, event: info.event, nextCheck: 0 });
  }

  /** Returns the events that are due and not running, the most overdue first. */
  #dueEvents(now: number): readonly EnabledEvent[] {
    this.#followSchema();
    const events = [...this.#enabledEvents.values()];
    // After the clock was set back, the planned times are too late.
    if (now < this.#lastPollSeconds) for (const enabled of events) enabled.nextCheck = 0;
    this.#lastPollSeconds = now;
    return events
      .filter(({ info, nextCheck }) => nextCheck <= now && !this.#runningEvents.has(info.id))
      .sort((left, right) => left.nextCheck - right.nextCheck);
  }

  async #runDueEvents(): Promise<void> {
    const { env, globals, settings } = this.#server;
    const nowMs = env.clock.nowMs();
    const now = Math.floor(nowMs / 1000);
    // The wall clock may have been ahead at the start.
    const uptimeMs = env.clock.monotonicMs() - this.#started.monotonicMs;
    const startedAt = Math.floor(Math.min(this.#started.wallMs, nowMs - uptimeMs) / 1000);
    this.#hasWaitingEvents = false;
    for (const enabled of this.#dueEvents(now)) {
      if (this.#pollTask.isClosed || globals.get(EVENT_SCHEDULER_VARIABLE) !== 'ON' || !settings.areCurrent()) return;
      if (this.#runningEvents.size >= MAX_RUNNING_EVENTS) {
        this.#hasWaitingEvents = true;
        this.#warn(enabled.info, `${MAX_RUNNING_EVENTS} scheduled events are running; others wait until one ends`);
        return;
      }
      await this.#checkEvent(enabled, now, startedAt);
    }
  }

  async #checkEvent(enabled: EnabledEvent, now: number, startedAt: number): Promise<void> {
    const { info, event, nextCheck } = enabled;
    const zone = findTimeZone(event.timeZone) ?? this.#server.systemTimeZone;
    const due = dueAt(event, now, zone);
    if (due !== undefined) {
      // After downtime, missed one-time events still run, but missed occurrences of recurring events are skipped.
      const isMissed = event.every !== undefined && due < startedAt - POLL_MS / 1000;
      const claim = await this.#acquireLease(info, due, { isMissed });
      if (claim === 'later') return;
      if (claim !== 'passed') {
        this.#startEvent(info, claim.lease);
        if (nextCheck > 0 && nextCheck < due && nextDueOrEnd(event, claim.lastDue, zone) < due)
          this.#warn(info, 'a scheduled event started too late for some occurrences; they are skipped');
      }
    }
    enabled.nextCheck = nextDueOrEnd(event, now, zone);
    if (hasScheduleEnded(event, now)) await this.#dropOrDisableEvent(info);
  }

  #warn({ database, name }: ProgramInfo, message: string): void {
    const nowMs = this.#server.env.clock.monotonicMs();
    if (nowMs < (this.#nextWarningMs.get(message) ?? 0)) return;
    this.#nextWarningMs.set(message, nowMs + WARNING_INTERVAL_MS);
    this.#options.logger?.warn({ event: `${database}.${name}` }, message);
  }

  /**
   * Returns a claim if this server is to run the occurrence, 'passed' if it has been claimed or is skipped, and 'later' if
   * another server is still running the event or the cluster is unreachable.
   */
  async #acquireLease(
    { id, event }: ProgramInfo,
    due: number,
    { isMissed }: { readonly isMissed: boolean },
  ): Promise<Claim | 'passed' | 'later'> {
    const { storage, leases } = this.#catalog;
    try {
      return await inTransaction(storage, async (transaction) => {
        const lastDue = Number(parseCounter(await transaction.get(eventLastDueKey(id))));
        // An earlier version stored a time in the future if its clock was ahead.
        const isFuture = lastDue > due && lastDue * 1000 > physicalMsOf(transaction.startTs) + MAX_SKEW_MS;
        if (lastDue >= due && !isFuture) return 'passed';
        // Another server may have altered the event, or have run it and dropped it together with its due time.
        const stored = await readRecord<ProgramInfo>(transaction, storedProgramKey(id));
        if (!isSameSchedule(stored?.event, event)) return 'later';
        const lease = await leases.acquire(transaction, await readRecord<JobLease>(transaction, eventLeaseKey(id)));
        if (lease === undefined) return 'later';
        transaction.put(eventLastDueKey(id), encodeCounter(BigInt(due)));
        if (isMissed) return 'passed';
        transaction.put(eventLeaseKey(id), encodeRecord(lease));
        return { lease, lastDue };
      });
    } catch (error) {
      if (error instanceof TransactionError) return 'later';
      throw error;
    }
  }

  /** If this fails, the event stays with this server, which tries again after the next occurrence. */
  async #releaseLease(id: number, lease: JobLease): Promise<void> {
    await inTransaction(this.#catalog.storage, async (transaction) => {
      if (isSameLease(await readRecord<JobLease>(transaction, eventLeaseKey(id)), lease))
        transaction.delete(eventLeaseKey(id));
    }).catch(reportIfBug);
  }

  #startEvent(info: ProgramInfo, lease: JobLease): void {
    const session = openInternalSession(this.#sessions);
    const end = async (): Promise<void> => {
      await this.#releaseLease(info.id, lease);
      this.#runningEvents.delete(info.id);
      if (this.#hasWaitingEvents) this.#pollTask.wake();
      await session.close();
    };
    const done = runEvent(session.session, info)
      .catch((error: unknown) => this.#options.onEventFailure?.(`${info.database}.${info.name}`, error))
      .then(end);
    this.#runningEvents.set(info.id, { session, done });
  }

  async #dropOrDisableEvent({ id, database, name, event: ended }: ProgramInfo): Promise<void> {
    try {
      await this.#catalog.changeSchema((schema) => {
        const owner = schema.snapshot.database(database);
        const event = schema.snapshot.program('event', database, name);
        if (owner === undefined || event?.id !== id || event.event === undefined) return;
        if (!isSameSchedule(event.event, ended)) return;
        if (event.event.isPreserved) {
          schema.putProgram(owner.info, { ...event, event: { ...event.event, status: 'DISABLED' } });
        } else {
          schema.dropProgram(owner.info, event);
          // A replica does not run the event, so it would never drop it.
          const text = `DROP EVENT IF EXISTS ${quoteQualified(database, name)}`;
          if (this.#server.globals.number('log_bin') === 1)
            putBinlogMetadata(schema.transaction, 1, { kind: 'query', text, database });
        }
      });
    } catch (error) {
      // Another server retires the event, or this one retries at the next poll.
      if (!(error instanceof TransactionError) && !(error instanceof SqlError)) throw error;
    }
  }
}

/** The other SQL threads of this server, which together appear to clients as one server. */

export interface PeerThreads {
  /** The number of this thread. The first has 0. */
  readonly own: number;
  /** This thread runs the store, and reports on the process. */
  readonly isFirst: boolean;
  /** The number of sessions that are logged in on the other threads. */
  readonly sessionsElsewhere: number;
  /** Publishes this thread's number of sessions. */
  noteSessions(count: number): void;
  /** The memory of the statements on the other threads, rounded down. */
  readonly statementBytesElsewhere: number;
  noteStatementBytes(bytes: number): void;
  /** Sets the handler for a topic. Questions and answers are plain data. */
  answer<Question>(topic: string, handler: (question: Question) => unknown): void;
  /** Returns the answers of the threads that respond in time. */
  askAll<Answer>(topic: string, question?: unknown): Promise<readonly Answer[]>;
  /** Returns the first answer that is not undefined. */
  askAny(topic: string, question: unknown): Promise<unknown>;
}

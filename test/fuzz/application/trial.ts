/**
 * Runs the statements of one application round on both servers, under autocommit, and counts the outcomes. A change
 * cannot be rolled back here, so a round either reloads its table or ends at the first difference.
 */

import { type Answer, type Answers, type PreparingServer, type Server, withUtf8mb3Metadata } from '../answers.ts';
import type { Choices } from '../choices.ts';
import { countStatement, type Finding, type Progress } from '../progress.ts';
import { type Explain, judge } from '../verdict.ts';

export interface ApplicationServers {
  readonly ours: PreparingServer;
  readonly theirs: PreparingServer;
  /** A second session on Shoal, whose transactions make the first one wait and retry. */
  readonly contender: Server;
}

export interface TrialOptions {
  readonly servers: ApplicationServers;
  readonly choices: Choices;
  /** Whether the sessions are in strict SQL mode. */
  readonly isStrict: boolean;
  readonly round: number;
  readonly progress: Progress;
  readonly report: (finding: Finding) => void;
  readonly isOver: () => boolean;
}

export class Trial {
  readonly servers: ApplicationServers;
  readonly choices: Choices;
  readonly isStrict: boolean;
  readonly isOver: () => boolean;
  /** The statements that have led to the present state, which a finding prints. */
  history: string[] = [];
  readonly #options: TrialOptions;

  constructor(options: TrialOptions) {
    this.servers = options.servers;
    this.choices = options.choices;
    this.isStrict = options.isStrict;
    this.isOver = options.isOver;
    this.#options = options;
  }

  /** Runs a statement that both servers must accept. `forMySql` replaces it on MySQL. */
  async setUp(sql: string, forMySql = sql): Promise<void> {
    this.history.push(sql);
    const answers = await Promise.all([this.servers.ours.run(sql), this.servers.theirs.run(forMySql)]);
    const refusal = answers.find(({ error }) => error !== undefined);
    if (refusal !== undefined) throw new Error(`${this.history.join('; ')}: ${refusal.error}`);
  }

  /** Compares the result of an ordered query. `forMySql` replaces it on MySQL. */
  async query(sql: string, forMySql = sql): Promise<void> {
    const [ours, theirs] = await Promise.all([this.servers.ours.ask(sql), this.servers.theirs.ask(forMySql)]);
    await this.count(sql, { ours, theirs });
  }

  /**
   * Compares a change, together with the rows that `read` returns after it. Returns false if the servers' states may
   * differ now. `send` runs the change on Shoal.
   */
  async change(sql: string, read: string, send = this.servers.ours.ask): Promise<boolean> {
    const withRows = async (server: Server, answer: Promise<Answer>): Promise<Answer> => {
      const changed = await answer;
      const { rows, types } = await server.run(read);
      return withUtf8mb3Metadata({ ...changed, rows, types });
    };
    const { ours: shoal, theirs: mysql } = this.servers;
    const [ours, theirs] = await Promise.all([withRows(shoal, send(sql)), withRows(mysql, mysql.ask(sql))]);
    const hasPassed = await this.count(sql, { ours, theirs });
    if (ours.error === undefined) this.history.push(sql);
    return hasPassed;
  }

  /** Counts a statement, and returns false if it has failed. */
  async count(sql: string, answers: Answers, explain?: Explain): Promise<boolean> {
    const { progress, report, round } = this.#options;
    const verdict = await judge({ ...answers, sql, isOrdered: true, explain });
    countStatement(progress, answers.theirs, verdict);
    if (verdict === undefined) return true;
    report({ sql, ...verdict, conditions: this.history.join(';\n  '), definitions: [], round });
    return verdict.excuse !== undefined;
  }
}

/**
 * The query executor inside a helper, a child process that runs a server's expensive queries. It runs several queries
 * concurrently, each with a snapshot of its session's state. It needs no copy of the schema, because plans are
 * self-contained, and it reads table rows through the server.
 */

import {
  type Connection,
  defined,
  type Env,
  isPromise,
  TemporaryFiles,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { Batch, Operator } from '../../engine/index.ts';
import { compileWith, type PlanCompiler } from '../execution/executor/compile-plan.ts';
import { CompiledQuery } from '../execution/executor/compiled-query.ts';
import { analyzeQuery, planTextToBatch } from '../execution/explain/analyzed-query.ts';
import type { PreparedPlan } from '../planning/binder/prepare-query.ts';
import type { StatementRun } from '../session/state/statement-run.ts';
import { MemoryAccount } from '../statement/memory-account.ts';
import { deserializeError, serializeError } from './failure.ts';
import { encodeUint32, type Frame, IpcChannel } from './link.ts';
import { pack, unpack } from './packing.ts';
import type { QueryFragmentCall } from './parts.ts';
import { QueryCache } from './query-cache.ts';
import { ResultRowSender } from './rows-out.ts';
import { FlowControlWindow, type RowsSink } from './rows-window.ts';
import { copyWarningsToSession } from './session-image.ts';
import type { ProxiedReadRequest, QueryFragmentSpec, SerializableQuery, TaskResult, WorkerQueryTask } from './task.ts';
import { type TaskRunOptions, WorkerTaskExecution } from './task-run.ts';

/** The columnar replicas in this process. */
export interface WorkerColumnarReplicas {
  /** Applies a command to one replica, and returns the response for the server. */
  receive(copy: number, body: Buffer): ValueOrPromise<Buffer>;
  /**
   * Returns a compiler for reads at `ts`. It and its operators may throw ColumnsUnavailable. `nodes` is given if the
   * replicas are sharded.
   */
  compilerAt(ts: Ts, statement: WorkerStatementContext, nodes?: NodeCalls): PlanCompiler;
  /** Returns the response to a `search` frame. Rejects with ColumnsUnavailable. */
  search(plan: PreparedPlan, request: Buffer, statement: Omit<WorkerStatementContext, 'task'>): Promise<Buffer>;
  /** Keeps the files that a query may read until the returned function is called. */
  hold(): () => void;
  /** Returns the distributed form of a plan. */
  distribute(plan: PreparedPlan, nodes: number): PreparedPlan;
  /** Returns the sink for a plan fragment's rows. */
  partRows(
    plan: PreparedPlan,
    part: QueryFragmentSpec,
    nodes: number,
    window: FlowControlWindow,
    run: StatementRun,
  ): RowsSink<Batch>;
}

/** What it takes to run parts of a statement on other threads. */
export interface WorkerStatementContext extends Pick<TaskRunOptions, 'env' | 'memory' | 'isInterrupted'> {
  readonly task: WorkerQueryTask;
}

/** A query's access to the columnar nodes. */
export interface NodeCalls {
  readonly nodes: number;
  /** The task of the calling query. */
  readonly task: WorkerQueryTask;
  call(call: QueryFragmentCall): Promise<Buffer>;
  /** Adds a fragment's warnings to the query's. */
  keep(result: TaskResult): void;
}

export interface HelperOptions {
  readonly env: Env;
  readonly connection: Connection;
  isInterrupted(statement: number): boolean;
  /** The memory limit for the operators of all queries together. */
  readonly memoryBytes: number;
  /** This helper's own spill directory. The server removes it when the helper exits. */
  readonly temporaryDirectory: string;
  readonly replicas?: WorkerColumnarReplicas | undefined;
}

interface PendingCall {
  readonly resolve: (bytes: Buffer) => void;
  readonly reject: (error: Error) => void;
}

class WorkerStatement {
  readonly #queryId: number;
  readonly #ipcChannel: IpcChannel;
  readonly #pendingCalls = new Map<number, PendingCall>();
  #lastCallId = 0;
  readonly #flowControlWindow = new FlowControlWindow((kind, count, bytes) =>
    this.#ipcChannel.send(kind, this.#queryId, encodeUint32(count), bytes),
  );

  constructor(number: number, link: IpcChannel) {
    this.#queryId = number;
    this.#ipcChannel = link;
  }

  /** Runs the statement and sends its result or error to the server. */
  async run(body: Buffer, options: HelperOptions, memory: MemoryAccount, queries: QueryCache): Promise<void> {
    try {
      const { query, rest } = splitBody(body, queries);
      const result = await this.#run(query, unpack<WorkerQueryTask>(rest), options, memory);
      this.#ipcChannel.send('done', this.#queryId, pack(result));
    } catch (error) {
      this.#ipcChannel.send('failed', this.#queryId, serializeError(error));
    }
  }

  async #run(
    query: SerializableQuery,
    task: WorkerQueryTask,
    options: HelperOptions,
    memory: MemoryAccount,
  ): Promise<TaskResult> {
    const isInterrupted = (): boolean => options.isInterrupted(this.#queryId);
    const statement: WorkerStatementContext = { env: options.env, memory, task, isInterrupted };
    const taskRun = new WorkerTaskExecution(task, {
      ...statement,
      memoryBytes: options.memoryBytes,
      call: (call) => this.#sendReadRequest(call),
    });
    const { run, state } = taskRun;
    const results = state.resultCharset;
    const window = this.#flowControlWindow;
    const { replicas } = options;
    const { nodes = 0, part } = task.spread ?? {};
    const plan = nodes > 0 && part === undefined && replicas ? replicas.distribute(query.plan, nodes) : query.plan;
    const calls: NodeCalls = {
      nodes,
      task,
      call: (call) => this.#sendReadRequest(call),
      keep: (result) => copyWarningsToSession(state, result),
    };
    const compile = (prepared: PreparedPlan): CompiledQuery => {
      const create = (): CompiledQuery => new CompiledQuery(prepared, 'read', query.readsTables);
      if (task.columnsAt === undefined || replicas === undefined) return create();
      return compileWith(replicas.compilerAt(task.columnsAt, statement, nodes > 0 ? calls : undefined), create);
    };
    try {
      const rows =
        part !== undefined && replicas !== undefined
          ? replicas.partRows(plan, part, nodes, window, run)
          : new ResultRowSender(window, task.rowFormat, query.columns, results);
      if (query.isAnalyzed) {
        await rows.take(planTextToBatch(await analyzeQuery(plan, run, compile)));
        rows.flush();
      } else await drain(await compile(plan).open(run), rows, run);
      return taskRun.result();
    } finally {
      run.releaseMemory();
    }
  }

  #sendReadRequest(call: ProxiedReadRequest): Promise<Buffer> {
    const number = ++this.#lastCallId;
    return new Promise((resolve, reject) => {
      this.#pendingCalls.set(number, { resolve, reject });
      this.#ipcChannel.send('call', this.#queryId, encodeUint32(number), pack(call));
    });
  }

  receive({ kind, body }: Frame): void {
    if (kind === 'more') {
      this.#flowControlWindow.passed(body.readUInt32LE(0));
      return;
    }
    const number = body.readUInt32LE(0);
    const waiting = defined(this.#pendingCalls.get(number), 'a response matches a pending call');
    this.#pendingCalls.delete(number);
    if (kind === 'answer') waiting.resolve(body.subarray(4));
    else waiting.reject(deserializeError(body.subarray(4)));
  }
}

/** Returns the plan with which a frame starts, and the bytes after it. */
function splitBody(body: Buffer, queries: QueryCache): { readonly query: SerializableQuery; readonly rest: Buffer } {
  const end = 4 + body.readUInt32LE(0);
  return { query: queries.get(body.subarray(4, end)), rest: body.subarray(end) };
}

export class QueryWorker {
  readonly #options: HelperOptions;
  readonly #ipcChannel: IpcChannel;
  readonly #memory: MemoryAccount;
  readonly #statements = new Map<number, WorkerStatement>();
  readonly #queries = new QueryCache();

  constructor(options: HelperOptions) {
    this.#options = options;
    const { env, memoryBytes, temporaryDirectory: directory } = options;
    const files = new TemporaryFiles(env.disk, { directory, quotaBytes: Number.MAX_SAFE_INTEGER });
    this.#memory = new MemoryAccount(memoryBytes, { host: env.host, files });
    this.#ipcChannel = new IpcChannel(options.connection, env.timers, (frame) => this.#receive(frame));
    this.#ipcChannel.send('ready', 0);
  }

  #receive(frame: Frame): void {
    const number = frame.statement;
    if (frame.kind === 'copy') {
      const answer = defined(this.#options.replicas, 'the helper holds columnar replicas').receive(number, frame.body);
      if (isPromise(answer)) void answer.then((late) => this.#ipcChannel.send('copied', number, late));
      else this.#ipcChannel.send('copied', number, answer);
      return;
    }
    if (frame.kind === 'search') {
      void this.#search(frame);
      return;
    }
    if (frame.kind !== 'run') {
      // Responses may still arrive for a statement that has already failed.
      this.#statements.get(number)?.receive(frame);
      return;
    }
    const statement = new WorkerStatement(number, this.#ipcChannel);
    this.#statements.set(number, statement);
    const release = this.#options.replicas?.hold();
    void statement.run(frame.body, this.#options, this.#memory, this.#queries).finally(() => {
      this.#statements.delete(number);
      release?.();
    });
  }

  async #search({ statement: number, body }: Frame): Promise<void> {
    const replicas = defined(this.#options.replicas, 'the helper holds columnar replicas');
    const isInterrupted = (): boolean => this.#options.isInterrupted(number);
    const release = replicas.hold();
    try {
      const { query, rest } = splitBody(body, this.#queries);
      const statement = { env: this.#options.env, memory: this.#memory, isInterrupted };
      this.#ipcChannel.send('done', number, await replicas.search(query.plan, rest, statement));
    } catch (error) {
      this.#ipcChannel.send('failed', number, serializeError(error));
    } finally {
      release();
    }
  }
}

async function drain(source: Operator, rows: RowsSink<Batch>, run: StatementRun): Promise<void> {
  try {
    await source.open();
    for (let batch = await source.next(); batch !== null; batch = await source.next()) {
      await rows.take(batch);
      run.checkInterrupted();
    }
    rows.flush();
  } finally {
    await source.close();
  }
}

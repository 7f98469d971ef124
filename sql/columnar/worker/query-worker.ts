/**
 * The query executor inside a helper, a child process that runs a server's expensive queries. It runs several queries
 * concurrently, each with a snapshot of its session's state. It needs no copy of the schema, because plans are
 * self-contained, and it reads table rows through the server.
 */

import { type Connection, defined, type Env, isPromise, TemporaryFiles } from '../../../base/index.ts';
import type { Batch, Operator } from '../../../engine/index.ts';
import { compileWith } from '../../execution/executor/compile-plan.ts';
import { CompiledQuery } from '../../execution/executor/compiled-query.ts';
import { batchesOf } from '../../execution/executor/generator-operator.ts';
import { analyzeQuery, planTextToBatch } from '../../execution/explain/analyzed-query.ts';
import { deserializeError, serializeError } from '../../offload/failure.ts';
import { encodeUint32, type Frame, IpcChannel } from '../../offload/link.ts';
import { pack, unpack } from '../../offload/packing.ts';
import { QueryCache } from '../../offload/query-cache.ts';
import { ResultRowSender } from '../../offload/rows-out.ts';
import { FlowControlWindow, type RowsSink } from '../../offload/rows-window.ts';
import { copyWarningsToSession } from '../../offload/session-image.ts';
import type { ProxiedReadRequest, SerializableQuery, TaskResult, WorkerQueryTask } from '../../offload/task.ts';
import { type WorkerStatementContext, WorkerTaskExecution } from '../../offload/task-run.ts';
import type { PreparedPlan } from '../../planning/binder/prepare-query.ts';
import { typesOf } from '../../planning/plan/plan-walk.ts';
import type { StatementRun } from '../../session/state/statement-run.ts';
import { MemoryAccount } from '../../statement/memory-account.ts';
import { distribute } from '../nodes/distribute.ts';
import type { NodeCalls } from '../nodes/exchange.ts';
import { FragmentRowSender } from '../nodes/part-rows.ts';
import type { ReplicaStore } from './replica-store.ts';

export interface HelperOptions {
  readonly env: Env;
  readonly connection: Connection;
  isInterrupted(statement: number): boolean;
  /** The memory limit for the operators of all queries together. */
  readonly memoryBytes: number;
  /** This helper's own spill directory. The server removes it when the helper exits. */
  readonly temporaryDirectory: string;
  readonly store: ReplicaStore;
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

  async run(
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
    const { nodes = 0, part } = task.spread ?? {};
    const plan = nodes > 0 && part === undefined ? distribute(query.plan, nodes) : query.plan;
    const calls: NodeCalls = {
      nodes,
      task,
      call: (call) => this.#sendReadRequest(call),
      keep: (result) => copyWarningsToSession(state, result),
    };
    const compile = (prepared: PreparedPlan): CompiledQuery => {
      const create = (): CompiledQuery => new CompiledQuery(prepared, 'read', query.readsTables);
      if (task.columnsAt === undefined) return create();
      return compileWith(options.store.compilerAt(task.columnsAt, statement, nodes > 0 ? calls : undefined), create);
    };
    try {
      const rows =
        part !== undefined
          ? new FragmentRowSender(typesOf(plan.plan), window, part, { evaluation: run.evaluation, nodes })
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
      this.#flowControlWindow.acknowledge(body.readUInt32LE(0));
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
  readonly #queries: QueryCache;

  constructor(options: HelperOptions) {
    this.#options = options;
    const { env, memoryBytes, temporaryDirectory: directory } = options;
    const files = new TemporaryFiles(env.disk, { directory, quotaBytes: Number.MAX_SAFE_INTEGER });
    this.#queries = new QueryCache(env.host);
    this.#memory = new MemoryAccount(memoryBytes, { host: env.host, files });
    this.#ipcChannel = new IpcChannel(options.connection, env.timers, (frame) => this.#receive(frame));
    this.#ipcChannel.send('ready', 0);
  }

  #receive(frame: Frame): void {
    const number = frame.statement;
    if (frame.kind === 'copy') {
      const answer = this.#options.store.replicas.receive(number, frame.body);
      if (isPromise(answer)) void answer.then((late) => this.#ipcChannel.send('copied', number, late));
      else this.#ipcChannel.send('copied', number, answer);
      return;
    }
    if (frame.kind === 'run' || frame.kind === 'search') void this.#respond(frame);
    // Responses may still arrive for a statement that has already failed.
    else this.#statements.get(number)?.receive(frame);
  }

  /** Runs a statement or a search, and sends its result or error to the server. */
  async #respond({ kind, statement: number, body }: Frame): Promise<void> {
    const { env, store, isInterrupted } = this.#options;
    const release = store.replicas.holds.beginQuery();
    try {
      const { query, rest } = splitBody(body, this.#queries);
      if (kind === 'search') {
        const context = { env, memory: this.#memory, isInterrupted: () => isInterrupted(number) };
        this.#ipcChannel.send('done', number, await store.search(query.plan, rest, context));
      } else {
        const statement = new WorkerStatement(number, this.#ipcChannel);
        this.#statements.set(number, statement);
        const result = await statement.run(query, unpack<WorkerQueryTask>(rest), this.#options, this.#memory);
        this.#ipcChannel.send('done', number, pack(result));
      }
    } catch (error) {
      this.#ipcChannel.send('failed', number, serializeError(error));
    } finally {
      this.#statements.delete(number);
      release();
    }
  }
}

async function drain(source: Operator, rows: RowsSink<Batch>, run: StatementRun): Promise<void> {
  for await (const batch of batchesOf(source)) {
    await rows.take(batch);
    run.checkInterrupted();
  }
  rows.flush();
}

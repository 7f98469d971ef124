/**
 * The pdpb.PD service of one member of a PD group. The leader serves requests. A follower responds with `not leader` to
 * clients that discover the leader by themselves, and forwards the calls and streams of all other clients to the
 * leader.
 */

import {
  GrpcChannel,
  type GrpcServer,
  type Handlers,
  type MessageStream,
  pdpb,
  type RpcContext,
  RpcError,
  type ServiceClient,
} from '../../base/rpc/index.ts';
import type { ReplicatedPd } from '../replica/replicated-pd.ts';
import type { PlacementDriver } from '../server/placement-driver.ts';
import { leaderHandlers } from './pd-service.ts';

type PdHandlers = Handlers<typeof pdpb.PDDefinition>;
interface Request {
  readonly header?: pdpb.RequestHeader | undefined;
}
type UnaryHandler = (request: Request, call: unknown) => Promise<object>;
type AnyStream = MessageStream<Request, object>;
type StreamHandler = (stream: AnyStream) => void;

const TIMEOUT_MS = 3000;
/** The timeout of SplitRegions, which waits for the splits. */
const LONG_TIMEOUT_MS = 30_000;

export class LeaderForwardingService {
  readonly #server: GrpcServer;
  readonly #member: ReplicatedPd;
  readonly #context: RpcContext;
  readonly #streams = new Set<AnyStream>();
  #handlers: PdHandlers = {};
  #pdOfCachedHandlers: PlacementDriver | undefined;
  #leader: { readonly address: string; readonly channel: GrpcChannel } | undefined;

  constructor(server: GrpcServer, member: ReplicatedPd, context: RpcContext) {
    this.#server = server;
    this.#member = member;
    this.#context = context;
    // After a change of leadership, existing streams point to the wrong member.
    member.onLeadershipChange(() => {
      for (const stream of [...this.#streams]) stream.cancel(notLeader());
    });
  }

  get handlers(): PdHandlers {
    const handlers: Record<string, unknown> = {};
    for (const [name, { requestStream, responseStream }] of Object.entries(pdpb.PDDefinition.methods)) {
      if (requestStream && responseStream) handlers[name] = (stream: AnyStream) => this.#handleStream(name, stream);
      else if (!responseStream)
        handlers[name] = (request: Request, call: unknown) => this.#handleUnaryCall(name, request, call);
    }
    return handlers as PdHandlers;
  }

  close(): void {
    this.#leader?.channel.close();
  }

  /** Returns the handler of a call, or undefined if this member is not the leader. */
  #findHandler(name: string): unknown {
    const { placementDriver: driver } = this.#member;
    if (driver === undefined) return undefined;
    if (driver !== this.#pdOfCachedHandlers) {
      this.#pdOfCachedHandlers = driver;
      this.#handlers = leaderHandlers(driver, this.#member.replica.time.clock, this.#server);
    }
    const handler = this.#handlers[name as keyof PdHandlers];
    if (handler === undefined) throw new RpcError('unimplemented', `${name} is not implemented`);
    return handler;
  }

  async #handleUnaryCall(name: string, request: Request, call: unknown): Promise<object> {
    const handler = this.#findHandler(name) as UnaryHandler | undefined;
    if (handler !== undefined) return await handler(request, call);
    const forward = this.#leaderClient(request)[name as 'getStore'] as UnaryHandler;
    return await forward(request, { timeoutMs: name === 'splitRegions' ? LONG_TIMEOUT_MS : TIMEOUT_MS });
  }

  #handleStream(name: string, stream: AnyStream): void {
    this.#streams.add(stream);
    stream.onClose(() => this.#streams.delete(stream));
    const handler = this.#findHandler(name) as StreamHandler | undefined;
    if (handler !== undefined) handler(stream);
    else this.#forwardStream(name, stream);
  }

  /** Forwards a stream to the leader and relays the responses. */
  #forwardStream(name: string, stream: AnyStream): void {
    let onward: MessageStream<object, Request> | undefined;
    stream.onMessage((request) => {
      try {
        onward ??= this.#connect(name, request, stream);
        onward.send(request);
      } catch (error) {
        stream.cancel(error instanceof RpcError ? error : new RpcError('internal', String(error)));
      }
    });
    stream.onEnd(() => (onward === undefined ? stream.end() : onward.end()));
    stream.onClose(() => onward?.cancel());
  }

  #connect(name: string, request: Request, stream: AnyStream): MessageStream<object, Request> {
    const open = this.#leaderClient(request)[name as 'tso'] as unknown as () => MessageStream<object, Request>;
    const onward = open();
    onward.onMessage((response) => stream.send(response));
    onward.onClose((error) => (error === undefined ? stream.end() : stream.cancel(error)));
    return onward;
  }

  /**
   * Returns a client of the leader for forwarding a request. Throws RpcError 'unavailable' if the caller discovers the
   * leader by itself.
   */
  #leaderClient({ header }: Request): ServiceClient<typeof pdpb.PDDefinition> {
    const follows = (header?.callerComponent ?? '') !== '' || (header?.callerId ?? '') !== '';
    if (follows) throw notLeader();
    return this.leader.client(pdpb.PDDefinition);
  }

  /** The connection to the leader. Throws RpcError 'unavailable' if there is no leader or if it is this member. */
  get leader(): GrpcChannel {
    const { clock, security } = this.#context;
    const { leader, self } = this.#member;
    if (leader === undefined || leader.memberId === self.memberId) throw notLeader();
    const { address } = leader;
    if (this.#leader?.address !== address) {
      this.#leader?.channel.close();
      this.#leader = { address, channel: new GrpcChannel({ address, clock, security }) };
    }
    return this.#leader.channel;
  }
}

function notLeader(): RpcError {
  return new RpcError('unavailable', 'not leader');
}

/** A process while its roles open: what they share, and what earlier roles provide for later ones. */

import { assert, defined, type ResourceStack } from '../../base/index.ts';
import type { GrpcServer } from '../../base/rpc/index.ts';
import type { ProcessDescription } from './description.ts';
import type { OpenedRole, ProcessContext } from './process.ts';
import { ProcessStatus } from './process-status.ts';
import type { Services } from './services.ts';

export interface Role {
  /** Makes the role's gRPC services unavailable until it opens. It is called if other roles share the port. */
  reserveServices?(grpc: GrpcServer): void;
  /** Resolves when the role serves. It waits for as long as the cluster is unreachable, and rejects if a step fails. */
  open(assembly: Assembly): Promise<OpenedRole>;
}

export class Assembly {
  readonly process: ProcessContext;
  readonly description: ProcessDescription;
  readonly status: ProcessStatus;
  readonly #services: Partial<Services> = {};
  #opened: ResourceStack;

  constructor(process: ProcessContext, description: ProcessDescription, opened: ResourceStack) {
    this.process = process;
    this.description = description;
    this.status = new ProcessStatus(description.listeners.status);
    this.#opened = opened;
  }

  /** Takes what a role must close, at shutdown or after a failed start. */
  get opened(): ResourceStack {
    return this.#opened;
  }

  get hasSeveralRoles(): boolean {
    return this.description.roles.length > 1;
  }

  /** How the roles reach PD. */
  get pdAccess(): Services['pdAccess'] {
    const { peers } = this.description;
    return peers.kind === 'pd' ? (this.find('pdAccess') ?? { endpoints: peers.endpoints }) : this.need('pdAccess');
  }

  /** Makes `stack` take everything that opens from now on. */
  continueIn(stack: ResourceStack): void {
    this.#opened = this.#opened.add(stack);
  }

  provide<Name extends keyof Services>(name: Name, service: Services[Name]): Services[Name] {
    assert(this.#services[name] === undefined, `two roles of the process provide the service '${name}'`);
    this.#services[name] = service;
    return service;
  }

  find<Name extends keyof Services>(name: Name): Services[Name] | undefined {
    return this.#services[name];
  }

  need<Name extends keyof Services>(name: Name): Services[Name] {
    const { roles } = this.description;
    return defined(this.find(name), `one of the roles ${roles.join(', ')} needs '${name}' before it is provided`);
  }
}

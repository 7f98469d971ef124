/**
 * The standard gRPC health service. It always reports SERVING, for the server as a whole and for each listed service.
 */

import { type HealthCheckResponse, HealthCheckResponse_ServingStatus, HealthDefinition } from './generated/health.ts';
import type { GrpcServer } from './grpc-server.ts';
import { RpcError } from './rpc-error.ts';

const SERVING: HealthCheckResponse = { status: HealthCheckResponse_ServingStatus.SERVING };

/** `services` are full service names. The empty name means the server as a whole. */
export function addHealthService(server: GrpcServer, services: readonly string[]): void {
  if (server.serves(HealthDefinition.fullName)) return;
  const isKnown = (name: string): boolean => name === '' || services.includes(name) || server.serves(name);
  server.add(HealthDefinition, {
    check({ service }) {
      if (!isKnown(service)) throw new RpcError('not-found', `health check for unknown gRPC service ${service}`);
      return SERVING;
    },
    watch(stream, { service }) {
      const status = HealthCheckResponse_ServingStatus.SERVICE_UNKNOWN;
      stream.send(isKnown(service) ? SERVING : { status });
    },
  });
}

/** Size limits and timeouts of gRPC connections. */

/**
 * Incoming messages have no size limit, as in TiKV. Its clients batch all waiting commands into one message, and a
 * rejected message would end the stream with all other requests on it. Shoal's own senders stay near 4 MiB.
 */
export const MAX_MESSAGE_BYTES = -1;
/**
 * The keepalive ping interval and timeout of a client. They are short because after a network partition TCP retransmits
 * with a growing backoff, so a new connection recovers sooner than the old one.
 */
export const CLIENT_KEEPALIVE_TIME_MS = 1_000;
export const CLIENT_KEEPALIVE_TIMEOUT_MS = 2_000;
/** The ping interval of a connection whose user detects a dead peer by itself, and needs pings only to reconnect. */
export const RECONNECT_ONLY_KEEPALIVE_MS = 5_000;
/** The keepalive ping interval and timeout of a server, which only needs to drop dead clients. */
export const SERVER_KEEPALIVE_TIME_MS = 10_000;
export const SERVER_KEEPALIVE_TIMEOUT_MS = 3_000;
/** The bounds of the backoff between connection attempts. */
export const MIN_RECONNECT_MS = 100;
export const MAX_RECONNECT_MS = 3_000;
/**
 * The minimum time before a DNS name is resolved again after a connection failure. A pod that has moved has a new
 * address.
 */
export const MIN_DNS_REFRESH_MS = 1_000;
/** The HTTP/2 flow control window: the number of bytes that a sender may have in flight on one connection. */
export const FLOW_CONTROL_WINDOW_BYTES = 2 * 1024 * 1024;

/** The time for each step of opening a direct stream. A client then uses gRPC, and a server closes the connection. */
export const HANDSHAKE_TIMEOUT_MS = 5_000;
/** The idle time after which TCP probes the connection of a direct stream, so that a dead peer's socket is released. */
export const TCP_KEEPALIVE_MS = 10_000;

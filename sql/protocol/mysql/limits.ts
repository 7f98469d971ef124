/** The limits of the MySQL protocol server, and what happens when each is reached. */

/** The maximum payload of one frame. A payload of this length continues in the next frame. */
export const MAX_FRAME_PAYLOAD = 0xff_ffff;

/** The maximum packet size before authentication. A longer packet closes the connection with 1153. */
export const MAX_HANDSHAKE_PACKET_BYTES = 64 * 1024;

/** The maximum size of a PROXY protocol header of version 2. A longer one closes the connection with 1130. */
export const MAX_PROXY_HEADER_BYTES = 4096;

/** The largest value of max_allowed_packet. A longer packet closes the connection without a response. */
export const MAX_PACKET_BYTES = 1024 * 1024 * 1024;

/** Unread input kept while a command runs; beyond it the socket is paused. */
export const MAX_BUFFERED_INPUT_BYTES = 128 * 1024;

/** A response is handed to the socket once it holds this many bytes, or when it is complete. */
export const FLUSH_THRESHOLD_BYTES = 64 * 1024;

/** The flush threshold for a binlog client. */
export const STREAM_FLUSH_BYTES = 256 * 1024;

/** When more than this is queued in the socket, `rows` applies backpressure, and the next command waits. */
export const MAX_QUEUED_OUTPUT_BYTES = 96 * 1024;

/** The long data of all statements of a connection, as a multiple of max_allowed_packet. More raises 1037. */
export const MAX_LONG_DATA_PACKETS = 2;

/** Output buffers kept for reuse, and their size. */
export const POOLED_BUFFERS = 256;
export const POOLED_BUFFER_BYTES = 16 * 1024;

/** The buffer pool for binlog clients. A buffer holds one write plus the event that overflows it. */
export const POOLED_STREAM_BUFFERS = 32;
export const STREAM_BUFFER_BYTES = STREAM_FLUSH_BYTES + 32 * 1024;

/** The maximum size of a handshake's connection attributes. Longer ones make the packet malformed. */
export const MAX_CONNECTION_ATTRIBUTES_BYTES = 64 * 1024;

/** MySQL's limits on the fields of a replica registration. Longer ones raise 1105. */
export const MAX_REPLICA_HOST_BYTES = 256;
export const MAX_REPLICA_PASSWORD_BYTES = 33;

/** The maximum length of a binlog file name. The rest of a longer name is ignored. */
export const MAX_FILE_NAME_BYTES = 512;

/** The size of the digest cache for caching_sha2_password's fast path. */
export const MAX_CACHED_DIGESTS = 10_000;

/**
 * The maximum number of prepared statements per connection, which is the default of max_prepared_stmt_count. More raise
 * 1461.
 */
export const MAX_STATEMENTS_PER_CONNECTION = 16_382;

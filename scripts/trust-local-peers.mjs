/**
 * Lets the servers in a test process admit `root` without a password on systems that cannot tell the user of a socket's
 * peer. The `shoal` command generates a password there, which the servers that tests assemble themselves do not have.
 */
import { subscribe } from 'node:diagnostics_channel';
import { markPeerAsSameUser } from '../dist/base/env/real/peer-user.js';

subscribe('net.server.socket', ({ socket }) => markPeerAsSameUser(socket));

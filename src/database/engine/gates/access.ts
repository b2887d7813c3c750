/**
 * Gates (checks that run before a command) that reject protected commands and unauthenticated
 * clients.
 */
import { commandFlags } from '../command.ts';
import { replyErrors } from '../reply-error.ts';
import type { Gate } from './gate.ts';

/** DEBUG and MODULE must be enabled in the configuration. */
export const protectedGate: Gate = {
  concerns: ({ flags }) => (flags & commandFlags.protected) !== 0,
  stop(engine, session, command) {
    const container = command.parent ?? command;
    const isDebug = container.name === 'debug';
    const option = isDebug ? 'enable-debug-command' : 'enable-module-command';
    if (engine.config.allows(option, session.carrier.isLocal)) return undefined;
    return (
      `ERR ${isDebug ? 'DEBUG' : 'MODULE'} command not allowed. If the ${option} option is set ` +
      'to "local", you can run it from a local connection, otherwise you need to set this option ' +
      'in the configuration file, and then restart the server.'
    );
  },
};

/** Rejects commands from clients that have not authenticated. */
export const authenticationGate: Gate = {
  concerns: ({ flags }) => (flags & commandFlags.noAuth) === 0,
  stop: (engine, session) => (engine.needsAuthentication(session) ? replyErrors.noAuth : undefined),
};

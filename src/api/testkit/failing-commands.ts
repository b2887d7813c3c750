/**
 * Lets a test inject faults into the next calls of a command. There are two kinds of fault. Either
 * the call returns an error without running, or it runs and the connection closes before the reply
 * is sent.
 *
 * (1) The faults of one command apply in the order in which they were added.
 * (2) The command's handler is replaced only while a fault is pending. The servers of a process
 *     share their commands, so the replacement looks up the faults of the server that calls it.
 */
import { latin1Bytes } from '../../common/base/bytes.ts';
import type { Command, Handler } from '../../database/engine/command.ts';
import type { Engine } from '../../database/engine/engine.ts';
import { ReplyError } from '../../database/engine/reply-error.ts';
import type { Session } from '../../database/engine/session.ts';
import type { Server } from '../../server/server.ts';

interface PendingFault {
  /** The error to reply with. If it is undefined, the command runs and its reply is lost. */
  readonly error: string | undefined;
  left: number;
}

interface Replaced {
  readonly original: Pick<Command, 'run' | 'runSimilar'>;
  /** The handlers of the servers that have a pending fault. */
  readonly handlers: Map<Engine, Handler>;
}

const replaced = new Map<Command, Replaced>();

export class CommandFaults {
  readonly #server: Server;
  readonly #isClient: (session: Session) => boolean;
  readonly #faults = new Map<Command, PendingFault[]>();

  constructor(server: Server, isClient: (session: Session) => boolean) {
    this.#server = server;
    this.#isClient = isClient;
  }

  /** `name` is the command name as a client sends it, such as `GET` or `config set`. */
  failNext(name: string, error: string, times: number): void {
    const text = /^[A-Z]+ /.test(error) ? error : `ERR ${error}`;
    this.#add('failNext', name, { error: text, left: times });
  }

  loseNextReply(name: string, times: number): void {
    this.#add('loseNextReply', name, { error: undefined, left: times });
  }

  clear(): void {
    for (const command of [...this.#faults.keys()]) this.#restore(command);
  }

  #add(caller: string, name: string, fault: PendingFault): void {
    const command = commandNamed(this.#server, name);
    if (command === undefined) throw new TypeError(`${caller}: unknown command '${name}'`);
    if (!(Number.isInteger(fault.left) && fault.left > 0)) {
      throw new TypeError(`${caller}: times must be a positive integer, got ${fault.left}`);
    }
    (this.#faults.get(command) ?? this.#replace(command)).push(fault);
  }

  #replace(command: Command): PendingFault[] {
    const { handlers, original } = replaced.get(command) ?? intercept(command);
    const faults: PendingFault[] = [];
    const consume = (): void => {
      if (--faults[0].left === 0) faults.shift();
      if (faults.length === 0) this.#restore(command);
    };
    handlers.set(this.#server.engine, (context) => {
      const { session } = context;
      const [{ error }] = faults;
      // A Raft follower must not fail to apply what the leader has committed.
      if (error !== undefined && session !== this.#server.raft?.applier.session) {
        consume();
        throw new ReplyError(error);
      }
      try {
        original.run?.(context);
      } finally {
        // A command that blocks has no reply to lose yet. Its handler runs again when the client is
        // served.
        if (session.blocked === undefined && this.#isClient(session)) {
          consume();
          session.carrier.close('now');
        }
      }
    });
    this.#faults.set(command, faults);
    return faults;
  }

  #restore(command: Command): void {
    const { handlers, original } = replaced.get(command) as Replaced;
    this.#faults.delete(command);
    handlers.delete(this.#server.engine);
    if (handlers.size > 0) return;
    Object.assign(command, original);
    replaced.delete(command);
  }
}

/** Replaces the command's handler; see (2). */
function intercept(command: Command): Replaced {
  const original = { run: command.run, runSimilar: command.runSimilar };
  const handlers = new Map<Engine, Handler>();
  const run: Handler = (context) => (handlers.get(context.engine) ?? original.run)?.(context);
  Object.assign(command, { run, runSimilar: undefined });
  replaced.set(command, { original, handlers });
  return { original, handlers };
}

function commandNamed({ engine }: Server, name: string): Command | undefined {
  const [first, second] = String(name).trim().split(/\s+/).map(latin1Bytes);
  const { registry } = engine;
  let command = registry.find(first, 0, first.length);
  if (command?.subcommandNames !== undefined && second !== undefined) {
    command = registry.findSubcommand(command, second, 0, second.length);
  }
  return command?.run === undefined ? undefined : command;
}

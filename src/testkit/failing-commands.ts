/**
 * Lets a test inject faults into the next calls of a command. There are two kinds of fault. Either
 * the call returns an error without running, or it runs and the connection closes before the reply
 * is sent.
 *
 * (1) The faults of one command apply in the order in which they were added.
 * (2) The command's handler is replaced only while a fault is pending. Each server has its own
 *     command registry and looks the handler up for every request, so other servers and commands
 *     are not affected.
 */
import { latin1Bytes } from '../base/bytes.ts';
import type { Command, Handler } from '../engine/command.ts';
import { ReplyError } from '../engine/reply-error.ts';
import type { Session } from '../engine/session.ts';
import type { Server } from '../server/server.ts';

interface PendingFault {
  /** The error to reply with. If it is undefined, the command runs and its reply is lost. */
  readonly error: string | undefined;
  left: number;
}

interface Replaced {
  readonly original: Pick<Command, 'run' | 'runSimilar'>;
  readonly faults: PendingFault[];
}

export class CommandFaults {
  readonly #server: Server;
  readonly #isClient: (session: Session) => boolean;
  readonly #replaced = new Map<Command, Replaced>();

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
    for (const [command, { original }] of this.#replaced) Object.assign(command, original);
    this.#replaced.clear();
  }

  #add(caller: string, name: string, fault: PendingFault): void {
    const command = commandNamed(this.#server, name);
    if (command === undefined) throw new TypeError(`${caller}: unknown command '${name}'`);
    if (!(Number.isInteger(fault.left) && fault.left > 0)) {
      throw new TypeError(`${caller}: times must be a positive integer, got ${fault.left}`);
    }
    (this.#replaced.get(command) ?? this.#replace(command)).faults.push(fault);
  }

  #replace(command: Command): Replaced {
    const original = { run: command.run, runSimilar: command.runSimilar };
    const replaced: Replaced = { original, faults: [] };
    const { faults } = replaced;
    const consume = (): void => {
      if (--faults[0].left === 0) faults.shift();
      if (faults.length > 0) return;
      Object.assign(command, original);
      this.#replaced.delete(command);
    };
    const run: Handler = (context) => {
      const { session } = context;
      const [{ error }] = faults;
      if (error !== undefined) {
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
    };
    Object.assign(command, { run, runSimilar: undefined });
    this.#replaced.set(command, replaced);
    return replaced;
  }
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

/** The context of a cluster tool command: its options, credentials and user prompts. */
import type { ClusterOptions } from '../cli/cluster-options.ts';
import type { NodeAddress } from '../client/address.ts';
import { readAddress } from '../client/cluster-node.ts';
import type { Login } from '../client/login.ts';
import { Answers, stop } from './screen.ts';
import type { MoverSettings } from './slot-mover.ts';

export class ToolContext {
  readonly options: ClusterOptions;
  readonly login: Login;
  readonly isVerbose: boolean;
  readonly answers = new Answers();

  constructor(options: ClusterOptions, login: Login, isVerbose: boolean) {
    this.options = options;
    this.login = login;
    this.isVerbose = isVerbose;
  }

  get moverSettings(): MoverSettings {
    const { timeoutMs, pipeline, replaces } = this.options;
    return { login: this.login, timeoutMs, batchKeys: pipeline, replaces };
  }

  /**
   * Asks for confirmation. `--cluster-yes` skips the prompt, unless `isDestructive` indicates that
   * the operation can lose data.
   */
  confirm(question: string, isDestructive = false): Promise<boolean> {
    if (this.options.yes && !isDestructive) return Promise.resolve(true);
    return this.answers.confirm(`${question} (type 'yes' to accept): `);
  }
}

/** Parses `host:port` or a separate host and port. Ends the program if the input is invalid. */
export function addressOf(words: readonly string[]): NodeAddress {
  const [host, port] = words;
  const endpoint =
    words.length === 1 ? readAddress(host) : { host, port: Number.parseInt(port, 10) };
  if (endpoint?.host !== '' && endpoint !== undefined && endpoint.port > 0) return endpoint;
  throw stop(
    '[ERR] Invalid arguments: you need to pass either a valid address (ie. 120.0.0.1:7000) or ' +
      'space separated IP and port (ie. 120.0.0.1 7000)',
  );
}

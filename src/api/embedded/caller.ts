/** The methods with which a database sends commands, wherever its server runs. */
import { EventEmitter } from 'node:events';
import type { Connections } from './connections.ts';
import type { Command, Connection, Database } from './index.ts';

export abstract class Caller extends EventEmitter {
  /** The calls of `open` that `await using` has not ended. */
  users = 1;
  isClosing = false;
  protected abstract readonly connections: Connections;

  declare listeners: Database['listeners'];
  declare rawListeners: Database['rawListeners'];

  abstract close(): Promise<void>;

  call(...words: unknown[]): Promise<never> {
    return this.connections.calls.call(words, false) as Promise<never>;
  }

  callBuffer(...words: unknown[]): Promise<never> {
    return this.connections.calls.call(words, true) as Promise<never>;
  }

  transaction<Result>(commands: readonly Command[]): Promise<Result> {
    return this.connections.calls.transaction(commands, false) as Promise<Result>;
  }

  transactionBuffer<Result>(commands: readonly Command[]): Promise<Result> {
    return this.connections.calls.transaction(commands, true) as Promise<Result>;
  }

  connection(): Connection {
    return this.connections.open();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (--this.users <= 0) await this.close();
  }
}

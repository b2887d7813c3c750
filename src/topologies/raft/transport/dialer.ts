/**
 * Decides how to connect to a member of this group or of another shard. With `raft-tls optional`,
 * the protocol is first a guess from this server's own ports. After an attempt without an answer,
 * the other protocol is tried.
 */

import type { TcpEndpoint } from '../../../common/platform/network.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import { hostAndPort, usesTls } from './address.ts';

const addressesMax = 4096;

export class Dialer {
  readonly #config: Config;
  readonly #isTls = new Map<string, boolean>();

  constructor(config: Config) {
    this.#config = config;
  }

  endpointOf(address: string): TcpEndpoint {
    const config = this.#config;
    const from = config.text('bind-source-addr');
    const { host, port } = hostAndPort(address);
    const guess = this.#isTls.get(address) ?? port !== config.integer('port');
    const isTls = config.enumeration('raft-tls') === 'optional' ? guess : usesTls(config);
    return { host, port, isTls, provesIdentity: true, ...(from !== '' && { from }) };
  }

  unanswered(address: string, tried: TcpEndpoint): void {
    if (this.#isTls.size >= addressesMax) this.#isTls.clear();
    this.#isTls.set(address, tried.isTls !== true);
  }
}

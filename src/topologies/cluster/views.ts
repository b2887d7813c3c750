/**
 * Address views: a node can announce different addresses to clients in specific networks. A view
 * maps one client network to the address that its clients should use. This lets a cluster in
 * containers serve internal clients directly and external clients through published ports.
 *
 *   cluster-announce-views "172.18.0.1/32=127.0.0.1:7001 10.0.0.0/8=10.1.2.3"
 *
 * (1) Each node announces its own views. A client that matches none of a node's views gets the
 *     address that the other nodes use for that node.
 * (2) A view takes precedence over the node's announced host name, because that name might not
 *     resolve in the client's network.
 */
import { addressBytes } from '../../common/base/ip-address.ts';
import type { NodeAddress } from './node.ts';
import type { ClientEndpoint } from './nodes-file.ts';

export interface AddressView {
  /** The view applies to clients whose address starts with the first `bits` bits of `network`. */
  readonly network: readonly number[];
  readonly bits: number;
  readonly host: string;
  /** 0 means the node's normal port. */
  readonly port: number;
}

/** Parses `cluster-announce-views`. Returns undefined if the value is invalid. */
export function parseViews(text: string): readonly AddressView[] | undefined {
  if (text === '') return [];
  const words = text.split(' ').filter((word) => word !== '');
  const views = words.map(parseView);
  return views.includes(undefined) ? undefined : (views as readonly AddressView[]);
}

function parseView(word: string): AddressView | undefined {
  const found = /^([0-9a-f.:]+)\/(\d{1,3})=(?:\[([0-9a-f:]+)\]|([\w.-]+))(?::(\d{1,5}))?$/i.exec(
    word,
  );
  if (found === null) return undefined;
  const network = addressBytes(found[1]);
  const bits = Number(found[2]);
  const port = Number(found[5] ?? 0);
  if (network === undefined || bits > 8 * network.length || port > 65_535) return undefined;
  return { network, bits, host: found[3] ?? found[4], port };
}

/** Returns the node's endpoint for this client address, with the plain or the TLS port. */
export function addressFor(
  client: readonly number[] | undefined,
  address: NodeAddress,
  views: readonly AddressView[],
  isTls = false,
): ClientEndpoint {
  const view = client && views.find((each) => contains(each, client));
  const port = isTls ? address.tlsPort : address.port;
  if (view === undefined) return { host: address.host, port };
  return { host: view.host, port: view.port === 0 ? port : view.port, isView: true };
}

function contains({ bits, network }: AddressView, client: readonly number[]): boolean {
  if (client.length !== network.length) return false;
  return network.every((byte, i) => {
    const counting = Math.min(8, Math.max(0, bits - 8 * i));
    return (byte ^ client[i]) >> (8 - counting) === 0;
  });
}

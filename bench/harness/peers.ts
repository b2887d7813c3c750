/** The servers that the published figures compare Starling with. */

/** Each server's name and command line. */
export type Peers = ReadonlyMap<string, readonly string[]>;

const redis = [process.env.STARLING_REDIS_LATEST ?? 'redis-server'];
const valkey = [process.env.STARLING_VALKEY ?? 'valkey-server'];

export const usualPeers: Peers = new Map([
  ['Redis', redis],
  ['Valkey', valkey],
]);

/** Adds the servers of `--against 'NAME=COMMAND'` options. */
export function peersWith(peers: Peers, against: readonly string[] = []): Peers {
  const added = against.map((text) => {
    const at = text.indexOf('=');
    return [text.slice(0, at), text.slice(at + 1).split(' ')] as const;
  });
  return new Map([...peers, ...added]);
}

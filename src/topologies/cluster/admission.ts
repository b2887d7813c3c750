/**
 * Decides whether the MEET of an unknown node counts. Without a password it always does. With one,
 * the node must prove a password, or a client must have named its address in CLUSTER MEET here.
 *
 * (1) A *proof* is a MAC of the sender's ID, keyed with the digest of a password. Any password of a
 *     user who may run CLUSTER MEET will do. No password is ever sent to an unknown node.
 * (2) Redis, Valkey and releases before 0.10.0 send no proof; see applicants.ts.
 * (3) The bus does not authenticate known nodes, because Redis cannot. Only TLS does.
 */
import { latin1Bytes } from '../../common/base/bytes.ts';
import { hmacSha256Hex } from '../../common/base/sha256.ts';
import { isSameDigest } from '../../database/engine/acl/user.ts';
import type { Engine } from '../../database/engine/engine.ts';
import type { Session } from '../../database/engine/session.ts';
import { type Header, noProof, proofField } from './bus/packet.ts';
import type { Cluster } from './cluster.ts';
import { type BusLink, nodeFlags } from './node.ts';

/** Returns the proof for the client that runs CLUSTER MEET. */
export function proofOf({ loginDigest, user }: Session, id: string): string {
  const passwords = user?.passwords ?? [];
  const digest = passwords.includes(loginDigest) ? loginDigest : passwords.at(-1);
  return digest === undefined ? noProof : macOf(digest, id);
}

export interface Meeting {
  readonly link: BusLink;
  readonly header: Header;
  readonly proof: string | undefined;
}

/** Returns true if an unknown node needs no proof. */
export function isOpenToAll({ acl, config }: Pick<Engine, 'acl' | 'config'>): boolean {
  const directive = 'cluster-bus-port-protected-mode';
  const isWaived = config.isGiven(directive) && !config.bool(directive);
  const isCertified =
    config.bool('tls-cluster') && config.enumeration('tls-auth-clients') === 'yes';
  return acl.allowsUnauthenticated || isWaived || isCertified;
}

export function admits(
  engine: Pick<Engine, 'acl' | 'config'>,
  { members, myself }: Cluster,
  { header, link, proof }: Meeting,
): boolean {
  if (isOpenToAll(engine)) return true;
  const { acl } = engine;
  const sender = link.node ?? members.get(header.sender);
  if (sender !== undefined && sender !== myself) return true;
  const isNamed = members.all.some((node) => {
    const { busPort, host } = node.address;
    const isThere = host === (header.host || link.remoteHost) && busPort === header.busPort;
    return isThere && node.is(nodeFlags.meet);
  });
  if (isNamed || proof === undefined) return isNamed;
  return acl.users
    .all()
    .filter((user) => user.isEnabled && acl.allows(user, ['cluster|meet']))
    .some(({ passwords }) =>
      passwords.some((one) => isSameDigest(macOf(one, header.sender), proof)),
    );
}

function macOf(digest: string, id: string): string {
  return hmacSha256Hex(latin1Bytes(digest), `meet ${id}`).slice(0, proofField.bytes);
}

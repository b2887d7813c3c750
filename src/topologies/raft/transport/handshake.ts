/**
 * Mutual authentication of two servers, on the port that clients use.
 *
 *   dialer                         acceptor
 *     "RAFT LINK 1"         ──▶
 *                           ◀──    challenge: nonce, group
 *     hello: nonce, proofs  ──▶
 *                           ◀──    welcome: proof
 *
 * Two members of a group prove that they have the group's key, which no client knows and which
 * survives a change of password. A server that lacks the key proves that it knows an
 * administrator's password. That only allows it to be adopted.
 *
 * (1) No secret is sent, and the acceptor proves nothing to a dialer that has not proved itself.
 */

import { bytesEqual, latin1Bytes } from '../../../common/base/bytes.ts';
import { hmacSha256Hex } from '../../../common/base/sha256.ts';
import type { Identity, Message, MessageOf } from './messages.ts';
import { releaseRefusal } from './releases.ts';

export const greeting = latin1Bytes('RAFT LINK 1\r\n');

export function isGreeting(bytes: Uint8Array, start: number, end: number): boolean {
  return bytesEqual(bytes, start, end, greeting, 0, greeting.length);
}

export interface Credentials {
  readonly identity: Identity;
  /** The group's key, and its former keys while some member may still need them. */
  readonly keys: readonly string[];
  /** The digests of the passwords that admit a new member. '' stands for no password. */
  readonly passwords: readonly string[];
  /** True if a server of the same group that has missed a new key may prove a password instead. */
  readonly readmits: boolean;
}

export type HandshakeStep =
  | { readonly is: 'continuing'; readonly send: Message }
  | { readonly is: 'failed'; readonly reason: string; readonly send?: Message }
  | {
      readonly is: 'done';
      readonly peer: Identity;
      readonly isMember: boolean;
      readonly send?: Message;
    };

export const sameDirectory = 'two servers use copies of the same directory';
export const otherGroup = 'it belongs to another Raft group';
export const wrongSecret = 'the password or the group key is different';

export class Handshake {
  readonly #own: Credentials;
  readonly #nonce: string;
  readonly #isDialer: boolean;
  #theirNonce = '';
  #secrets: readonly string[] = [];
  #isSameGroup = false;
  /** The secret that both sides turned out to have. */
  #secret = '';

  constructor(own: Credentials, nonce: string, isDialer: boolean) {
    this.#own = own;
    this.#nonce = nonce;
    this.#isDialer = isDialer;
  }

  /** The acceptor's first message. */
  get challenge(): Message {
    return { type: 'challenge', nonce: this.#nonce, group: this.#own.identity.group };
  }

  take(message: Message): HandshakeStep {
    const isFirst = this.#theirNonce === '';
    if (message.type === 'refusal') return { is: 'failed', reason: message.reason };
    if (this.#isDialer && isFirst && message.type === 'challenge') return this.#hello(message);
    if (this.#isDialer && !isFirst && message.type === 'welcome') return this.#finish(message);
    if (!this.#isDialer && message.type === 'hello') return this.#welcome(message);
    return { is: 'failed', reason: 'it does not follow the protocol' };
  }

  /** Encrypts or decrypts the group's key, 64 hexadecimal digits, for this connection. */
  seal(key: string): string {
    const pad = this.#sign(this.#secret, 'key');
    const digit = (text: string, at: number): number => Number.parseInt(text[at] ?? '0', 16);
    return Array.from(pad, (_, at) => (digit(pad, at) ^ digit(key, at)).toString(16)).join('');
  }

  /** A secret that only the two ends of this connection know. */
  get token(): string {
    return this.#sign(this.#secret, 'token');
  }

  /** True if the secret that both sides turned out to have is among these. */
  provesOneOf(secrets: readonly string[]): boolean {
    return secrets.includes(this.#secret);
  }

  get #isMember(): boolean {
    return this.#isSameGroup && this.#own.keys.includes(this.#secret);
  }

  #hello({ group, nonce }: MessageOf<'challenge'>): HandshakeStep {
    const { identity } = this.#own;
    const reason = this.#chooseSecrets(nonce, group);
    if (reason !== undefined) return { is: 'failed', reason };
    const proofs = this.#secrets.map((secret) => this.#prove(secret, 'dialer', identity)).join(' ');
    return { is: 'continuing', send: { ...identity, type: 'hello', nonce: this.#nonce, proofs } };
  }

  #welcome(hello: MessageOf<'hello'>): HandshakeStep {
    const { identity } = this.#own;
    const unrelated = this.#chooseSecrets(hello.nonce, hello.group);
    const secret = this.#secretOf(hello.proofs.split(' '), 'dialer', hello);
    const reason = unrelated ?? (secret === undefined ? wrongSecret : this.#mismatch(hello));
    if (reason !== undefined) return { is: 'failed', reason, send: { type: 'refusal', reason } };
    const proof = this.#prove(this.#secret, 'acceptor', identity);
    const send: Message = { ...identity, type: 'welcome', proof };
    return { is: 'done', peer: hello, isMember: this.#isMember, send };
  }

  #finish(welcome: MessageOf<'welcome'>): HandshakeStep {
    const secret = this.#secretOf([welcome.proof], 'acceptor', welcome);
    if (secret === undefined) return { is: 'failed', reason: wrongSecret };
    const reason = releaseRefusal(welcome.release);
    if (reason !== undefined) return { is: 'failed', reason };
    return { is: 'done', peer: welcome, isMember: this.#isMember };
  }

  /** Returns a reason if the servers cannot talk to each other. */
  #chooseSecrets(nonce: string, group: string): string | undefined {
    const { identity, keys, passwords, readmits } = this.#own;
    this.#theirNonce = `:${nonce}`;
    this.#isSameGroup = group !== '' && identity.group !== '';
    if (this.#isSameGroup && group !== identity.group) return otherGroup;
    const fallBack = readmits ? passwords : [];
    this.#secrets = this.#isSameGroup ? [...keys, ...fallBack] : passwords;
    return undefined;
  }

  #mismatch(peer: Identity): string | undefined {
    const { databases, id, runId } = this.#own.identity;
    if (peer.databases !== databases) return "the 'databases' directive is different";
    const isClone = peer.id === id && peer.runId !== runId;
    return isClone ? sameDirectory : releaseRefusal(peer.release);
  }

  #secretOf(proofs: readonly string[], side: string, peer: Identity): string | undefined {
    // Each proof is for a new nonce, so the timing of the comparison reveals nothing useful.
    const secret = this.#secrets.find((one) => proofs.includes(this.#prove(one, side, peer)));
    this.#secret = secret ?? '';
    return secret;
  }

  #prove(secret: string, side: string, { address, group, id, runId }: Identity): string {
    return this.#sign(secret, JSON.stringify([side, id, runId, group, address]));
  }

  #sign(secret: string, text: string): string {
    const nonces = [`:${this.#nonce}`, this.#theirNonce];
    if (!this.#isDialer) nonces.reverse();
    return hmacSha256Hex(latin1Bytes(secret), JSON.stringify([...nonces, text]));
  }
}

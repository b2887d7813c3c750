/**
 * Makes a change of the cluster's settings on the controller.
 *
 * (1) Cluster clients send a change to every primary or every node, so it arrives several times.
 *     A repetition succeeds and changes nothing. Where the command would fail or add a second
 *     selector, the repetition is recognized by the result that is already there.
 */

import { asciiLower } from '../../../common/base/ascii.ts';
import { fileLines } from '../../../common/base/byte-text.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha256Hex } from '../../../common/base/sha256.ts';
import { ReplyError } from '../../../database/engine/reply-error.ts';
import { decodeLibraries } from '../../../database/persistence/rdb/library-payload.ts';
import { isText, parseJson, shape } from '../../raft/json-checks.ts';
import { printable } from '../../raft/settings/names.ts';
import {
  type Dropped,
  isDropped,
  reportName,
  reportPeriodMs,
} from '../../raft/settings/removals.ts';
import type { ShardId } from '../map/shard-map.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { commandNamed, errorOf, parsePairs, runCommand, settingsText } from './settings-copy.ts';

/**
 * `kind` is the name of a command, and `words` are its request. ACL LOAD has the path and the text
 * of its file instead, and the kind `edits` has the edited settings of a member's configuration.
 */
export interface Change {
  readonly kind: string;
  readonly words: readonly string[];
  /** Who asked for it, for the log. */
  readonly origin: string;
}

const ok = '+OK\r\n';
const resultsMax = 256;
const reportMsMax = 5 * reportPeriodMs;
const isReport = shape({ shard: isText, dropped: isDropped });

export class SettingsMaker {
  readonly #leader: ShardLeader;
  /** The rules that the latest ACL SETUSER and SETROLE requests have led to, by their digests. */
  readonly #results = new Map<string, string | undefined>();
  readonly #reports = new Map<ShardId, { readonly dropped: Dropped; readonly atMs: number }>();

  constructor(leader: ShardLeader) {
    this.#leader = leader;
  }

  get isReady(): boolean {
    const { settings, shard } = this.#leader;
    const isIdle = shard.server.engine.gates.busy === undefined;
    return settings.isController && !settings.lags && shard.isVerified && isIdle;
  }

  /** Returns the reply in RESP, or undefined if this shard may not make changes now. */
  make(change: Change): string | undefined {
    const { settings, shard } = this.#leader;
    if (!this.isReady) return undefined;
    const before = settingsText(shard);
    const reply = shard.raft.settings.onBehalfOf(printable(change.origin), () => this.#run(change));
    if (settingsText(shard) !== before) settings.count();
    return reply;
  }

  #run(change: Change): string {
    const { kind, origin, words } = change;
    const { raft, server } = this.#leader.shard;
    const failed = (why: string): string => `-ERR ${why.replace(/[\r\n]/g, ' ')}\r\n`;
    if (kind === 'edits') {
      const edits = parsePairs(words[0]) ?? [];
      if (edits[0]?.[0] === reportName) return this.#remove(edits[0][1]);
      const error = raft.settings.configure(edits, printable(origin));
      return error === undefined ? ok : failed(error.replace(/^ERR /, ''));
    }
    if (!commandNamed(server, kind)?.has('settings') || words.length < 2)
      return failed('the change is invalid');
    if (kind === 'acl|setuser' || kind === 'acl|setrole') return this.#setRules(change);
    if (kind !== 'acl|load') return this.#repeatedReply(change) ?? runCommand(server, kind, words);
    const users = server.engine.acl.readFile(fileLines(words[1]), words[0]);
    if (typeof users === 'string') return failed(users);
    server.engine.acl.replaceAll(server.engine.sessions, users, raft.applier.session);
    return ok;
  }

  /** Removes what every shard has lately reported as dropped; see raft/settings/removals.ts. */
  #remove(text: string): string {
    const { map, nowMs, shard } = this.#leader;
    const { shards } = map.plan;
    const report = parseJson(text, isReport);
    if (report === undefined || !shards.includes(report.shard)) return ok;
    this.#reports.set(report.shard, { dropped: report.dropped, atMs: nowMs });
    for (const [id, { atMs }] of this.#reports) {
      if (nowMs - atMs > reportMsMax) this.#reports.delete(id);
    }
    const agreed = Object.entries(report.dropped).filter(([name]) =>
      shards.every((id) => this.#reports.get(id)?.dropped[name] !== undefined),
    );
    if (agreed.length === 0) return ok;
    this.#reports.clear();
    shard.raft.settings.removals.apply(Object.fromEntries(agreed));
    return ok;
  }

  #setRules({ kind, words }: Change): string {
    const { server } = this.#leader.shard;
    const { users } = server.engine.acl;
    const rules = (): string | undefined =>
      (kind === 'acl|setuser' ? users : users.roles).get(words[2])?.text;
    const digest = sha256Hex(latin1Bytes(JSON.stringify([kind, ...words.slice(2)])));
    if (rules() !== undefined && this.#results.get(digest) === rules()) return ok;
    const reply = runCommand(server, kind, words);
    if (errorOf(reply) === undefined) this.#results.set(digest, rules());
    if (this.#results.size > resultsMax) this.#results.delete([...this.#results.keys()][0]);
    return reply;
  }

  /** Returns the reply to a FUNCTION command whose result is there already. */
  #repeatedReply({ kind, words }: Change): string | undefined {
    const { codes, functions } = this.#leader.server.scripting.functions;
    if (words.length < 3) return undefined;
    if (kind === 'function|delete') return functions.libraries.has(words[2]) ? undefined : ok;
    if (kind === 'function|load' && words.length === 3) {
      const found = [...functions.libraries.values()].find(({ code }) => code === words[2]);
      return found && `$${found.name.length}\r\n${found.name}\r\n`;
    }
    const appends = words.length <= 4 && asciiLower(words[3] ?? 'append') === 'append';
    if (kind !== 'function|restore' || !appends) return undefined;
    try {
      const restored = decodeLibraries(latin1Bytes(words[2]), 0, words[2].length);
      return restored.every((code) => codes.includes(code)) ? ok : undefined;
    } catch (error) {
      if (error instanceof ReplyError) return undefined;
      throw error;
    }
  }
}

/**
 * The state machine of the replica's handshake with its primary. It takes the primary's reply lines
 * as input. It returns the requests to send and, at the end, the outcome.
 *
 *   PING ──▶ AUTH, REPLCONF listening-port, ip-address, capa, version, INFO ──▶ PSYNC id offset
 *
 *   PSYNC ──┬──▶ +CONTINUE [id]
 *           ├──▶ +FULLRESYNC id offset
 *           └──▶ an error: fall back to SYNC, or retry later
 *
 * The reply to INFO shows where the primary's history diverged from the replica's. The replica can
 * therefore tell which of its writes a full sync would discard. If it would rather keep them, it
 * sends REPLCONF ROLLBACK instead of PSYNC, and the handshake fails.
 *
 * In a cluster the replica also sends its own node ID, and the ID that it expects the primary to
 * have. After a restart another node might have the primary's address, and that node's data must
 * not replace the replica's.
 *
 * A replica that reconnects for a partial resync pipelines the whole handshake into one round trip.
 * A primary can refuse a PSYNC that arrives while its earlier replies are still unsent. Redis
 * always refuses such a PSYNC; Starling refuses it only if a full sync is needed. After a refusal,
 * the replica sends the PSYNC again.
 *
 * The primary sends empty lines to keep the connection alive while it prepares its reply.
 */
import { idLength } from '../history.ts';
import { type Lineage, LineageReader, type PrimaryReport } from '../lineage.ts';
import { backupCapability, rdbCapabilities } from '../primary/preferences.ts';
import type { RollbackState } from '../restart/rollback.ts';
import { syncBufferCapability } from '../sync-frames.ts';

export interface HandshakePlan {
  readonly user: string;
  readonly password: string;
  readonly port: number;
  /** The address to announce. If empty, the primary uses the connection's address. */
  readonly address: string;
  /** The position to resume from, or undefined if a partial resync is impossible. */
  readonly known: { readonly id: string; readonly offset: number } | undefined;
  /** This server was the primary and asks the peer to take over (FAILOVER). */
  readonly handsOver: boolean;
  /**
   * True if we have data that could be lost. We then send INFO to learn where the histories
   * diverged.
   */
  readonly asksLineage: boolean;
  /** Returns the reason not to sync with this primary, if there is one. */
  readonly declines?: (report: PrimaryReport) => RollbackState | undefined;
  readonly makesBackups: boolean;
  /** The payload will not be stored, so we ask for one without compression and checksum. */
  readonly loadsFromSocket?: boolean;
  /** How much of the stream we take during the transfer of a payload. */
  readonly syncBufferBytes?: number;
  /** In cluster mode: our node ID and that of our primary. */
  readonly nodeIds?: { readonly own: string; readonly primary: string } | undefined;
  /** Pipeline the whole handshake. */
  readonly isPipelined: boolean;
}

export type HandshakeOutcome =
  /** `id` is the primary's current replication ID, or empty if it sent none. */
  | { readonly is: 'continue'; readonly id: string }
  /** `offset` is -1 if unknown, which rules out a later partial resync. */
  | { readonly is: 'full'; readonly id: string; readonly offset: number }
  /** The peer refused to take over in a FAILOVER. `leads` is true if it is already a primary. */
  | { readonly is: 'refused'; readonly leads: boolean }
  | { readonly is: 'failed' };

export type LogLevel = 'notice' | 'warning';

export interface HandshakeStep {
  readonly sends: readonly (readonly string[])[];
  readonly logs: readonly (readonly [LogLevel, string])[];
  readonly outcome?: HandshakeOutcome;
}

type ReplconfStep =
  'port' | 'address' | 'plain' | 'capabilities' | 'version' | 'ownId' | 'primaryId';
type Waiting = 'ping' | 'auth' | ReplconfStep | 'lineage' | 'rollback' | 'psync';

/**
 * The newest Valkey version whose RDB files and replication stream we can read. A Valkey primary
 * uses the format of the version that its replica announces. If no version is announced, the
 * primary uses the format of Redis 7.2, which cannot store the expiry times of hash fields.
 */
export const valkeyVersionRead = '9.1.0';
/** Each REPLCONF option, as named in the log. */
const replconfLogNames: Readonly<Record<ReplconfStep, string>> = {
  port: 'listening-port',
  address: 'ip-address',
  plain: 'rdb-no-compress/checksum',
  capabilities: 'capa',
  version: 'version',
  ownId: 'SET-CLUSTER-NODE-ID',
  primaryId: 'EXPECT-CLUSTER-NODE-ID',
};
const nothing: HandshakeStep = { sends: [], logs: [] };
const pendingOutputError = '-ERR SYNC and PSYNC are invalid with pending output';
/**
 * Transient errors in reply to PSYNC. We get MASTERDOWN if our primary is itself a replica, and
 * lost its own primary after it answered our PING.
 */
const laterErrors = ['-NOMASTERLINK', '-LOADING', '-MASTERDOWN'];
const authErrors = ['-NOAUTH', '-NOPERM', '-ERR operation not permitted'];

export class Handshake {
  /** True if the primary has refused REPLCONF VERSION, which Starling and Valkey know. */
  isRedis = false;
  readonly #plan: HandshakePlan;
  #waiting: Waiting = 'ping';
  readonly #lineage = new LineageReader();
  /** True if the remaining requests were already sent in the pipeline. */
  #isAhead: boolean;
  #wasInfoDenied = false;

  constructor(plan: HandshakePlan) {
    this.#plan = plan;
    this.#isAhead = plan.isPipelined;
  }

  /** True if the primary refused the pipelined PSYNC. */
  get refusedPipelining(): boolean {
    return this.#plan.isPipelined && !this.#isAhead;
  }

  /** The replication IDs and offsets that the primary reported, if we sent INFO. */
  get lineage(): Lineage | undefined {
    return this.#lineage.lineage;
  }

  /**
   * True if the primary supports REPLICATION REPLAY. That command reapplies lost writes: writes
   * that a replica had and that a full sync discarded.
   */
  get canReplay(): boolean {
    return this.#lineage.canReplay;
  }

  get #asksLineage(): boolean {
    return this.#plan.asksLineage && !this.#plan.handsOver;
  }

  begin(): HandshakeStep {
    const sends = this.#isAhead ? [['PING'], ...this.#introduction(), this.#request()] : [['PING']];
    return { sends, logs: [['notice', 'Non blocking connect for SYNC fired the event.']] };
  }

  /** Handles one Latin-1 reply line, without its line terminator. */
  line(text: string): HandshakeStep {
    switch (this.#waiting) {
      case 'ping':
        return this.#pinged(text);
      case 'auth':
        return this.#authenticated(text);
      case 'lineage':
        return this.#takeInfo(text);
      case 'rollback':
        // The refusal of a pipelined PSYNC precedes the reply.
        if (this.#isAhead && text.startsWith('-')) {
          this.#isAhead = false;
          return nothing;
        }
        return { ...nothing, outcome: { is: 'failed' } };
      case 'psync':
        return text === '' ? nothing : this.#answered(text);
      default:
        return this.#handleReplconfReply(text, this.#waiting);
    }
  }

  #pinged(text: string): HandshakeStep {
    const failure = pingFailure(text, this.#plan.password);
    if (failure !== undefined) return failed(failure);
    this.#waiting = this.#plan.password === '' ? 'port' : 'auth';
    return {
      sends: this.#isAhead ? [] : this.#introduction(),
      logs: [['notice', 'Master replied to PING, replication can continue...']],
    };
  }

  /** Returns the requests between PING and PSYNC. */
  #introduction(): string[][] {
    const { address, nodeIds, password, port, syncBufferBytes, user } = this.#plan;
    const sends: string[][] = [];
    if (password !== '') sends.push(user === '' ? ['AUTH', password] : ['AUTH', user, password]);
    sends.push(['REPLCONF', 'listening-port', String(port)]);
    if (address !== '') sends.push(['REPLCONF', 'ip-address', address]);
    if (this.#plan.loadsFromSocket === true)
      sends.push(['REPLCONF', 'rdb-no-compress', '1', 'rdb-no-checksum', '1']);
    const capabilities = ['eof', 'psync2', ...rdbCapabilities()];
    if (this.#plan.makesBackups) capabilities.push(backupCapability);
    if (syncBufferBytes) capabilities.push(syncBufferCapability + syncBufferBytes);
    sends.push(['REPLCONF', ...capabilities.flatMap((name) => ['capa', name])]);
    sends.push(['REPLCONF', 'version', valkeyVersionRead]);
    if (nodeIds !== undefined) {
      sends.push(['REPLCONF', replconfLogNames.ownId, nodeIds.own]);
      sends.push(['REPLCONF', replconfLogNames.primaryId, nodeIds.primary]);
    }
    if (this.#asksLineage) sends.push(['INFO']);
    return sends;
  }

  #authenticated(text: string): HandshakeStep {
    if (text.startsWith('-')) return failed(`Unable to AUTH to MASTER: ${text}`);
    this.#waiting = 'port';
    return nothing;
  }

  /** Handles a REPLCONF reply. An unsupported option is not an error. */
  #handleReplconfReply(text: string, what: ReplconfStep): HandshakeStep {
    const logs: (readonly [LogLevel, string])[] = [];
    if (what === 'version') this.isRedis = text.startsWith('-');
    if (text.startsWith('-WRONGNODE')) return failed(`Not synchronizing with this node: ${text}`);
    if (text.startsWith('-')) {
      logs.push([
        'notice',
        `(Non critical) Master does not understand REPLCONF ${replconfLogNames[what]}: ${text}`,
      ]);
    }
    const afterAddress = this.#plan.loadsFromSocket === true ? 'plain' : 'capabilities';
    if (what === 'port') this.#waiting = this.#plan.address === '' ? afterAddress : 'address';
    else if (what === 'address') this.#waiting = afterAddress;
    else if (what === 'plain') this.#waiting = 'capabilities';
    else if (what === 'capabilities') this.#waiting = 'version';
    else if (what === 'version' && this.#plan.nodeIds !== undefined) this.#waiting = 'ownId';
    else if (what === 'ownId') this.#waiting = 'primaryId';
    else if (this.#asksLineage) this.#waiting = 'lineage';
    else return this.#ask(logs);
    return { sends: [], logs };
  }

  /** The ACL rules that Redis recommends for replicas allow REPLCONF, but not INFO. */
  #takeInfo(text: string): HandshakeStep {
    const isDenied = text.startsWith('-NOPERM') || text.startsWith('-ERR unknown command');
    if (isDenied && !this.#wasInfoDenied && !this.#isAhead) {
      this.#wasInfoDenied = true;
      return { sends: [['REPLCONF', 'info', 'replication']], logs: [] };
    }
    return this.#lineage.take(text) ? this.#reported() : nothing;
  }

  #reported(): HandshakeStep {
    const { report } = this.#lineage;
    const state = report && this.#plan.declines?.(report);
    if (state === undefined) return this.#ask([]);
    this.#waiting = 'rollback';
    return { sends: [['REPLCONF', 'rollback', state]], logs: [] };
  }

  #ask(logs: (readonly [LogLevel, string])[]): HandshakeStep {
    this.#waiting = 'psync';
    const { known } = this.#plan;
    const line =
      known === undefined
        ? 'Partial resynchronization not possible (no cached master)'
        : `Trying a partial resynchronization (request ${known.id}:${known.offset + 1}).`;
    logs.push(['notice', line]);
    return { sends: this.#isAhead ? [] : [this.#request()], logs };
  }

  #request(): string[] {
    const { handsOver, known } = this.#plan;
    const failover = handsOver ? ['FAILOVER'] : [];
    if (known === undefined) return ['PSYNC', '?', '-1', ...failover];
    return ['PSYNC', known.id, String(known.offset + 1), ...failover];
  }

  #answered(text: string): HandshakeStep {
    if (this.#isAhead && text === pendingOutputError) {
      this.#isAhead = false;
      return { sends: [this.#request()], logs: [] };
    }
    if (text.startsWith('+FULLRESYNC')) return fullResync(text);
    if (text.startsWith('+CONTINUE')) {
      const id = text.slice('+CONTINUE '.length);
      return {
        sends: [],
        logs: [['notice', 'Successful partial resynchronization with master.']],
        outcome: { is: 'continue', id: id.length === idLength ? id : '' },
      };
    }
    const { handsOver } = this.#plan;
    const isPrimary = text.includes("can't be sent to a master");
    if (laterErrors.some((error) => text.startsWith(error))) {
      return {
        sends: [],
        logs: [
          ['notice', `Master is currently unable to PSYNC but should be in the future: ${text}`],
        ],
        outcome: handsOver ? { is: 'refused', leads: isPrimary } : { is: 'failed' },
      };
    }
    return handsOver
      ? { sends: [], logs: [notSupported(text)], outcome: { is: 'refused', leads: isPrimary } }
      : oldProtocol(text);
  }
}

/** Returns why replication cannot continue after this reply line to PING, if it cannot. */
export function pingFailure(text: string, password: string): string | undefined {
  // The later requests are too long for a client that has not logged in. The primary would close
  // the connection with a protocol error, which hides the cause.
  if (password === '' && text.startsWith('-NOAUTH')) {
    return `Unable to AUTH to MASTER: masterauth is not set (${text})`;
  }
  const isUsable = text.startsWith('+') || authErrors.some((error) => text.startsWith(error));
  return isUsable ? undefined : `Error reply to PING from master: '${text}'`;
}

function fullResync(text: string): HandshakeStep {
  const [, id, offsetText] = text.split(' ');
  const offset = Number(offsetText);
  if (id?.length !== idLength || !Number.isSafeInteger(offset) || offset < 0) {
    return {
      sends: [],
      logs: [['warning', 'Master replied with wrong +FULLRESYNC syntax.']],
      outcome: { is: 'full', id: '', offset: -1 },
    };
  }
  return {
    sends: [],
    logs: [['notice', `Full resync from master: ${id}:${offset}`]],
    outcome: { is: 'full', id, offset },
  };
}

/** Falls back to SYNC for a primary that does not support PSYNC. */
function oldProtocol(text: string): HandshakeStep {
  return {
    sends: [['SYNC']],
    logs: [notSupported(text), ['notice', 'Retrying with SYNC...']],
    outcome: { is: 'full', id: '', offset: -1 },
  };
}

function notSupported(text: string): readonly [LogLevel, string] {
  return text.startsWith('-ERR')
    ? ['notice', `Master does not support PSYNC or is in error state (reply: ${text})`]
    : ['warning', `Unexpected reply to PSYNC from master: ${text}`];
}

function failed(line: string): HandshakeStep {
  return { sends: [], logs: [['warning', line]], outcome: { is: 'failed' } };
}

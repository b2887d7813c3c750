/**
 * The topology as one console user sees it: the nodes that this node knows, with the metrics that
 * they report.
 *
 * (1) Only this node's primary can add nodes to the topology, by reporting its other replicas. The
 *     console never connects to an address just because some other node reports it.
 */

import { Census, type NodeReport } from './census.ts';
import type { ConsoleHost } from './host.ts';
import type { Json } from './json.ts';
import type { NodeAddress, RemoteNodes } from './remote-nodes.ts';
import {
  endpointText,
  type KnownNode,
  type KnownTopology,
  type SlotMove,
  type Subject,
} from './subject.ts';

export class Topology {
  readonly #subject: Subject;
  readonly #host: ConsoleHost;
  readonly #census: Census;

  constructor(host: ConsoleHost, subject: Subject, others: RemoteNodes) {
    this.#host = host;
    this.#subject = subject;
    this.#census = new Census(host, others);
  }

  /** Returns all nodes of the topology. The user reaches this node at `here`. */
  nodes(here: NodeAddress): readonly KnownNode[] {
    return this.#wholeOf(this.#subject.knownTopology(here));
  }

  /** Returns the node with this address, if it is in the topology. */
  find(here: NodeAddress, address: string): KnownNode | undefined {
    const nodes = this.nodes(here);
    return (
      nodes.find(({ endpoint }) => endpointText(endpoint) === address) ??
      nodes.find(({ aliases }) => aliases?.includes(address))
    );
  }

  json(here: NodeAddress, own: { readonly version: string }): Json {
    const knownTopology = this.#subject.knownTopology(here);
    const nodes = this.#wholeOf(knownTopology);
    this.#census.ask(nodes, knownTopology.group === undefined);
    const missing: Json[] = [];
    const described = nodes.map((node): Json => {
      const report = this.#census.of(node);
      const address = endpointText(node.endpoint);
      if (report?.why !== undefined) missing.push({ node: address, why: report.why });
      const state = report?.isSilent === true && node.state !== 'failed' ? 'suspected' : node.state;
      const metrics = node.isHere ? this.#ownMetrics(own.version) : metricsOf(report);
      return { ...node, ...metrics, state, endpoint: undefined, aliases: undefined, address };
    });
    const moves = new Map<string, SlotMove>();
    const reported = nodes.flatMap((node) => this.#census.of(node)?.moves ?? []);
    for (const move of [...reported, ...knownTopology.moves]) {
      moves.set(`${move.from} ${move.to} ${String(move.slots)}`, move);
    }
    return {
      kind: knownTopology.kind,
      group: knownTopology.group,
      nodes: described,
      moves: [...moves.values()].map(jsonOf),
      missing,
    };
  }

  #ownMetrics(version: string): { readonly [name: string]: Json } {
    const { memoryBytes } = this.#subject.figures();
    return {
      memory: Number.isNaN(memoryBytes) ? null : memoryBytes,
      requestsPerSecond: this.#host.commandsPerSecond(),
      version,
    };
  }

  /** Adds the primary's other replicas to the known nodes; see (1). */
  #wholeOf({ askAlso, hereThere, nodes }: KnownTopology): readonly KnownNode[] {
    const reporter = nodes.find(({ id }) => id === askAlso);
    const report = reporter === undefined ? undefined : this.#census.of(reporter);
    if (reporter === undefined || report === undefined) return nodes;
    const known = new Set([hereThere, ...nodes.map(({ id }) => id)]);
    const reporterOffset = numberOf(report.fields.get('master_repl_offset'));
    const others = replicasIn(report, reporterOffset, reporter.id).filter(
      ({ id }) => !known.has(id),
    );
    return [
      ...nodes.map((node) => (node === reporter ? { ...node, offset: reporterOffset } : node)),
      ...others,
    ];
  }
}

const jsonOf = ({ done, from, slots, to }: SlotMove): Json => ({
  done,
  from,
  slots,
  to,
});

function metricsOf(report: NodeReport | undefined): { readonly [name: string]: Json | undefined } {
  const fields = report?.fields;
  const version = fields?.get('starling_version') ?? fields?.get('valkey_version');
  return {
    memory: numberOf(fields?.get('used_memory')),
    requestsPerSecond: numberOf(fields?.get('instantaneous_ops_per_sec')),
    version: version ?? fields?.get('redis_version') ?? null,
    data: fields === undefined || fields.size === 0 ? undefined : dataFields(fields),
  };
}

/** The INFO fields from which the overview sums up the keys and judges a node's health. */
const dataNames = new RegExp(
  [
    '^(db\\d+|loading|role|raft_role|backup_(health|error|safe_\\w+)|\\w+_(status|refusal)',
    'paused_(actions|reason)|master_(host|port|link_down_since_seconds)|sentinel_tilt',
    'min_slaves_good_slaves|connected_clients|maxclients',
    'raft_enabled|connected_slaves|sync_writes_(state|replicas))$',
  ].join('|'),
);

function dataFields(fields: NodeReport['fields']): string {
  return [...fields]
    .filter(([name]) => dataNames.test(name))
    .map(([name, value]) => `${name}:${value}`)
    .join('\n');
}

/** Parses the replica lines of INFO: `slave0:ip=10.0.0.1,port=6379,state=online,offset=17,lag=0` */
function replicasIn(
  { fields }: NodeReport,
  reporterOffset: number | null,
  id: string,
): KnownNode[] {
  return [...fields].flatMap(([name, value]): KnownNode[] => {
    const found = /^ip=(.+),port=(\d+),state=(\w+),offset=(\d+)/.exec(value);
    if (!/^slave\d+$/.test(name) || found === null) return [];
    const endpoint = { host: found[1], port: Number(found[2]) };
    const offset = Number(found[4]);
    return [
      {
        id: endpointText(endpoint),
        endpoint,
        role: 'replica',
        primary: id,
        slots: [],
        isHere: false,
        offset,
        lag: reporterOffset === null ? null : Math.max(0, reporterOffset - offset),
        state: found[3] === 'online' ? 'online' : 'loading',
      },
    ];
  });
}

function numberOf(text: string | undefined): number | null {
  const value = text === undefined || text === '' ? Number.NaN : Number(text);
  return Number.isNaN(value) ? null : value;
}

/**
 * The dialog for adding a node. In a cluster, the dialog sends CLUSTER MEET and optionally makes
 * the new node a replica. In a Raft group, it sends RAFT ADD. Otherwise it shows the REPLICAOF
 * command that the user must run on the new server.
 */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { errorOf } from '../../../common/replies/reply.ts';
import { shellCommand } from '../../../common/replies/text.ts';
import { additionPlan } from '../model/raft.ts';
import { managedAs, reachablePrimaries, type Topology } from '../model/topology.ts';
import { readTopology, run, runOne, type Session } from './api.ts';
import { Action, CopyButton, Dialog } from './parts.tsx';
import { PlanPart } from './plan.tsx';

export interface AddProps {
  readonly topology: Topology;
  readonly session: Session;
  readonly close: () => void;
}

const checksMax = 60;
const checkIntervalMs = 500;

export function AddNode({ close, session, topology }: AddProps): VNode {
  const [address, setAddress] = useState('');
  const isRight = /^\s*\S+:\d{1,5}\s*$/.test(address);
  const kind = managedAs(topology);
  return (
    <Dialog title="Add node" close={close}>
      <label>
        Address
        <input
          placeholder="host:port"
          autocapitalize="none"
          spellcheck={false}
          value={address}
          onInput={(event) => setAddress(event.currentTarget.value)}
        />
      </label>
      {kind === 'raft' && topology.kind === 'cluster' && (
        <p class="quiet">
          This adds a member to this node's shard. To add a shard, start a group with cluster-join.
        </p>
      )}
      {kind === 'cluster' && (
        <IntoCluster address={isRight ? address.trim() : ''} topology={topology} close={close} />
      )}
      {kind === 'raft' && isRight && (
        <PlanPart plan={additionPlan(address.trim())} label="Add" session={session} done={close} />
      )}
      {kind !== 'cluster' && kind !== 'raft' && (
        <AsReplica address={isRight ? address.trim() : ''} topology={topology} />
      )}
      {session.kind === 'sentinel' && (
        <p class="quiet">Sentinel discovers new replicas automatically.</p>
      )}
    </Dialog>
  );
}

interface PartProps {
  /** Empty until the input is a valid address. */
  readonly address: string;
  readonly topology: Topology;
}

function IntoCluster({ address, close, topology }: PartProps & { close: () => void }): VNode {
  const [primary, setPrimary] = useState('');
  const primaries = reachablePrimaries(topology);
  return (
    <>
      <label>
        Role
        <select value={primary} onChange={(event) => setPrimary(event.currentTarget.value)}>
          <option value="">Primary without slots</option>
          {primaries.map((node) => (
            <option key={node.id} value={node.id}>
              Replica of {node.address}
            </option>
          ))}
        </select>
      </label>
      <p class="quiet">
        The new node must run in cluster mode, hold no keys and belong to no other cluster. The
        other nodes discover it within seconds. No slots are moved automatically.
      </p>
      <footer>
        <Action
          kind="main"
          label="Add"
          isOff={address === ''}
          run={() => join(address, primary).then(close)}
        />
      </footer>
    </>
  );
}

function AsReplica({ address, topology }: PartProps): VNode {
  const primary = topology.nodes.find((node) => node.role === 'primary') ?? topology.nodes[0];
  const command = ['REPLICAOF', ...targetOf(primary.address)];
  return (
    <>
      <p>
        Run this command on the new server to make it a replica of {primary.address}. Its existing
        keys are replaced with those of the primary.
      </p>
      <pre class="value">{address === '' ? command.join(' ') : shellCommand(command, address)}</pre>
      <footer>
        {address !== '' && (
          <CopyButton text={shellCommand(command, address)} label="Copy as command" />
        )}
      </footer>
    </>
  );
}

/** Splits an address into host and port. */
function targetOf(address: string): [string, string] {
  const colon = address.lastIndexOf(':');
  return [address.slice(0, colon), address.slice(colon + 1)];
}

/**
 * Adds the node at `address` to the cluster and waits until it appears in the topology. Then makes
 * it a replica of `primary`, unless `primary` is empty.
 */
async function join(address: string, primary: string): Promise<void> {
  await runOne(['CLUSTER', 'MEET', ...targetOf(address)]);
  // MEET replies OK even if nothing listens at the address.
  for (let looks = 0; looks < checksMax; looks++) {
    const { nodes } = await readTopology();
    if (nodes.some((node) => node.address === address)) {
      if (primary === '') return;
      const [reply] = await run([['CLUSTER', 'REPLICATE', primary]], { node: address });
      const error = errorOf(reply);
      if (error === undefined) return;
      // The new node learns of the primary through gossip, so retry while the primary is unknown.
      if (!error.startsWith('ERR Unknown node')) throw new Error(error);
    }
    await new Promise((done) => setTimeout(done, checkIntervalMs));
  }
  throw new Error(
    'The node did not join the cluster. Check that its cluster bus port is reachable.',
  );
}

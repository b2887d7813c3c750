/** Wires pass a half-close on to the node, also when they delay its input. */

import { halfCloseConformance } from '../../../common/platform/network-half-close.conformance.ts';
import { halfClosingPeer } from '../../../platforms/node/half-closing-peer.conformance.ts';
import { nodePlatform } from '../../../platforms/node/platform.ts';
import { nodeTrial } from '../../../platforms/node/trial.conformance.ts';
import { Time } from './time.ts';
import { NetworkHost, Wires } from './wires.ts';

for (const delayMs of [0, 5]) {
  const make = () => {
    const { clock, network } = nodePlatform();
    const host = new NetworkHost();
    host.delayMs = delayMs;
    const wired = new Wires(new Time(clock)).networkOf(host, network);
    return nodeTrial({ clock, network: { ...network, ...wired } });
  };
  halfCloseConformance(`wires with a delay of ${delayMs} ms`, make, halfClosingPeer('plain'));
}

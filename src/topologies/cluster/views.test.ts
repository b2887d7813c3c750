import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressBytes } from '../../common/base/ip-address.ts';
import { ClusterNode } from './node.ts';
import { Lab, type LabNode } from './testing.ts';
import { type EndpointType, preferredHost } from './topology.ts';
import { addressFor, parseViews } from './views.ts';

const address = { host: '172.18.0.2', port: 6379, tlsPort: 0, busPort: 16_379 };

test('a TLS client is given the TLS port', () => {
  const address = { host: '10.0.0.1', port: 7000, tlsPort: 7443, busPort: 17000 };
  const views = parseViews('172.0.0.0/8=outside 173.0.0.0/8=outside:9') ?? [];
  const seen = (client: string) => addressFor(addressBytes(client), address, views, true);
  assert.deepEqual(seen('10.0.0.9'), { host: '10.0.0.1', port: 7443 });
  assert.deepEqual(seen('172.0.0.9'), { host: 'outside', port: 7443, isView: true });
  assert.deepEqual(seen('173.0.0.9'), { host: 'outside', port: 9, isView: true });
});

test('a client is given the address for the first network that contains it', () => {
  const views =
    parseViews('172.18.0.1/32=127.0.0.1:7001 10.0.0.0/9=db1.example fd00::/8=[fd00::1]:7') ?? [];
  const reported = (client: string): string => {
    const { host, port } = addressFor(addressBytes(client), address, views);
    return `${host}:${port}`;
  };
  assert.equal(reported('172.18.0.1'), '127.0.0.1:7001');
  assert.equal(reported('172.18.0.3'), '172.18.0.2:6379');
  assert.equal(reported('10.127.1.1'), 'db1.example:6379');
  assert.equal(reported('10.128.1.1'), '172.18.0.2:6379');
  assert.equal(reported('fd12::9'), 'fd00::1:7');
  assert.equal(reported('/tmp/socket'), '172.18.0.2:6379');
});

test('the host name is given to clients that match no view', () => {
  const views = parseViews('172.18.0.1/32=127.0.0.1:7001') ?? [];
  const node = new ClusterNode('a'.repeat(40), 'b'.repeat(40), 0, 0);
  node.hostname = 'node1';
  const reported = (client: string, prefers: EndpointType): string => {
    const addressOf = () => addressFor(addressBytes(client), address, views);
    return preferredHost(node, { prefers, isTls: false, addressOf });
  };
  assert.equal(reported('172.18.0.1', 'hostname'), '127.0.0.1');
  assert.equal(reported('172.18.0.3', 'hostname'), 'node1');
  assert.equal(reported('172.18.0.1', 'unknown-endpoint'), '');
});

test('an invalid view is refused', () => {
  for (const text of [
    'x',
    '10.0.0.0=1.2.3.4',
    '10.0.0.0/33=a',
    '10.0.0.256/8=a',
    '1.2.3.4/8=a:99999',
  ])
    assert.equal(parseViews(text), undefined, text);
  assert.deepEqual(parseViews(''), []);
});

test("nodes know each other's addresses for all views as soon as the handshake ends", () => {
  const lab = new Lab();
  const [one, two] = ['a', 'b'].map((name) => lab.add(name, { views: `10.0.0.0/8=${name}` }));
  const { busPort, port } = one.cluster.settings;
  const address = { host: '127.0.0.1', port, tlsPort: 0, busPort };
  lab.input(two, () => two.cluster.members.meet(address));
  const viewsIn = ({ cluster }: LabNode): readonly string[] =>
    cluster.members.all.flatMap((node) =>
      node === cluster.myself ? [] : node.views.map(({ host }) => host),
    );
  const areMembers = (): boolean =>
    [one, two].every(({ cluster: { members } }) => {
      return members.size === 2 && members.all.every((node) => !node.isInHandshake);
    });
  for (let left = 50; left > 0 && !areMembers(); left--) lab.run(100);
  lab.run(100);
  assert.deepEqual([viewsIn(one), viewsIn(two)], [['b'], ['a']]);
});

/**
 * The conformance test of a registered value type. Its values must survive every way in which a key
 * can be copied or stored, such as DUMP, persistence, replication and backups. Each test creates
 * sample values on a real server, transfers them in one of these ways and compares digests.
 */
import { describe } from 'node:test';
import type { TypeDescriptor } from '../../src/types/descriptor.ts';
import { Fixture, type Samples } from './fixture.ts';
import { keyspaceTests } from './keyspace.ts';
import { persistenceTests } from './persistence.ts';
import { toolTests } from './tools.ts';
import { topologyTests } from './topologies.ts';

export function typeConformance(type: TypeDescriptor, samples: Samples): void {
  const fixture = new Fixture(type, samples);
  describe(`type ${type.name}`, () => {
    keyspaceTests(fixture);
    persistenceTests(fixture);
    topologyTests(fixture);
    toolTests(fixture);
  });
}

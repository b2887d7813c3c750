/**
 * The conformance test of a registered value type. Its values must survive every way in which a key
 * can be copied or stored, such as DUMP, persistence, replication and backups. Each test creates
 * sample values on a real server, transfers them in one of these ways and compares digests.
 *
 * The tests that start threads, processes or topologies transfer all types at once. To learn which
 * type fails such a test, set STARLING_THOROUGH=1, which repeats it with each type alone.
 */
import { describe } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { DataSet, type Fixture } from './fixture.ts';
import { keyspaceTests } from './keyspace.ts';
import { aofTests, rdbTests } from './persistence.ts';
import { consoleTest, toolTests } from './tools.ts';
import { olderReplicaTest, topologyTests } from './topologies.ts';

export function typeConformance(fixtures: readonly Fixture[]): void {
  for (const fixture of fixtures) {
    describe(`type ${fixture.type.name}`, () => {
      keyspaceTests(fixture);
      rdbTests(fixture);
      olderReplicaTest(fixture);
      consoleTest(fixture);
      if (extent(false, fixtures.length > 1)) transferTests(fixture);
    });
  }
  describe('all types together', () => transferTests(new DataSet(fixtures)));
}

function transferTests(data: DataSet): void {
  aofTests(data);
  topologyTests(data);
  toolTests(data);
}

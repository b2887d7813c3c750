import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientsText } from './introspection.ts';

test('clients compare equal whether or not a reply has been sent yet', () => {
  const line = (id: number, events: string): string =>
    `id=${id} addr=/socket:0 name=one flags=U db=0 age=3 events=${events} cmd=get resp=2`;
  const expected = 'name=one flags=U db=0 events=r cmd=get resp=2';
  assert.equal(clientsText(`${line(10, 'rw')}\n${line(9, 'r')}\n`), `${expected}\n${expected}`);
  assert.notEqual(clientsText(line(9, 'w')), expected);
});

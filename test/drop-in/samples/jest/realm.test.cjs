/** Runs twice in one process. An interception must end with its file. */
const Real = require('ioredis');
const { interceptClients } = require('starling/ioredis');

test('a file starts without an interception', () => {
  expect(new Real({ lazyConnect: true }).options.Connector).toBeUndefined();
  interceptClients();
});

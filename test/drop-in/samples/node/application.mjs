/** An application that is bundled, or started from the root of a workspace. */
import Real from 'ioredis';
import Redis, { interceptClients } from 'starling/ioredis';
import { createClient } from 'starling/redis';

interceptClients();
Promise.all([new Redis().incr('n'), new Real().incr('n')])
  .then(() => createClient().connect())
  .then((client) => client.get('n'))
  .then(console.log);

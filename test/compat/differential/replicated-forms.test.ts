/**
 * `starling-backup restore --before` must know the form in which each command is replicated. The
 * requests are those of the differential test.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../src/common/base/prng.ts';
import { testEngine } from '../../../src/database/engine/testing.ts';
import { dumpFamily } from '../../../src/database/persistence/dump-commands.ts';
import { families } from '../../../src/server/families.ts';
import { exceptionalForms, usualForms } from '../../../src/tools/backup/replicated-forms.ts';
import { Generator } from './generator.ts';
import { moduleDraws } from './module-requests.ts';

const batches = 150;
const skipped = /^(multi|exec|discard|watch|hello|client|reset|quit|monitor|.?subscribe)$/i;

test('every write is replicated in a form that a restore finds by the name of the command', () => {
  const prng = new Prng(1);
  const generator = new Generator(prng, '2', ([name]) => !skipped.test(name));
  const engine = testEngine([...families, dumpFamily()]);
  const client = engine.session();
  client.session.deniesBlocking = true;
  const unknown = new Set<string>();
  const rewritten = new Set<string>();
  for (let i = 0; i < batches; i++) {
    const requests = generator.batch().commands.map(({ words }) => words);
    for (const words of [...requests, ...moduleDraws.map((draw) => draw(prng))]) {
      const name = words[0].toLowerCase();
      if (skipped.test(name)) continue;
      client.wire(...words);
      const logged = engine.feed().map((line) => line.split(' ', 1)[0].toLowerCase());
      if (logged.length === 0 || logged.includes(name)) continue;
      rewritten.add(name);
      const forms = [...usualForms(name), ...exceptionalForms(name)];
      if (!logged.some((form) => forms.includes(form))) unknown.add(`${name}: ${logged[0]}`);
    }
  }
  // Replicas get XCFGSET as an annotation, so only a primary's own backup has that command.
  assert.deepEqual([...unknown], ['xcfgset: ping']);
  assert(rewritten.size >= 35, `only ${rewritten.size} commands were replicated in another form`);
});

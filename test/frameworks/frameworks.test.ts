/**
 * Follows the manual's set-up for each web framework, with the packed release: the development
 * server, the production build, and a second deployment over the first one's data.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { blocksFor, commandsOf } from '../compat/manual/blocks.ts';
import { scratch } from '../package/projects.ts';
import { type Application, applications, probeModule, sharedFiles } from './applications.ts';
import { Project, type WebServer } from './project.ts';

const blocks = blocksFor('test/frameworks/frameworks.test.ts', 'embedding/README.md');

for (const [name, application] of Object.entries(applications)) {
  test(`${name}: the development server shares the database, and runs edited code`, async (t) => {
    const project = await projectOf(`${name}-development`, application);
    const server = await project.serve(t, application.develop);
    await expectVisit(server, 1, 'first');
    const edit = (file: string, text: string, reply: RegExp): Promise<void> =>
      server.until('GET /probe', reply, () =>
        project.write({ [`${application.lib}/${file}`]: text }),
      );
    await edit('label.js', "export const label = () => 'second';", /^probe: second$/);
    await edit('module.js', probeModule("label() + ' edit'"), /^probe: second edit$/);
    await expectVisit(server, 2, 'second edit');
    const declared = probeModule("'declared'", "optional: ['string'],");
    await edit('module.js', declared, /^probe: declared$|restart this process/);
  });

  test(`${name}: a second deployment keeps the data of the first`, (t) =>
    deployTwice(t, name, application));
}

async function deployTwice(t: TestContext, name: string, application: Application): Promise<void> {
  const project = await projectOf(name, application);
  const session = blocks.find((block) => block.startsWith(`$ npx ${application.build}\n`));
  const [build, start] = commandsOf(session ?? assert.fail('no session')).map(({ text }) =>
    text.replace('/var/lib/shop', join(scratch, `${name}-data`)),
  );
  assert.doesNotMatch(await project.run(build), /node_modules\/starling/, 'a warning');
  const first = await project.serve(t, start);
  await expectVisit(first, 1, 'first');
  if (name === 'Next.js') {
    assert.match(await first.send('GET /'), /Visits: 1/);
    assert.equal(await first.send('GET /kit'), 'started');
    const careless = await project.serve(t, start.replace(/^DATA_DIR=\S+/, ''));
    await careless.send('POST /visit');
    await careless.stop('SIGKILL');
    assert.match(careless.output, /Error: .* is inside the build directory .*\.next\b/);
  }

  project.write({
    ...application.later,
    [`${application.lib}/label.js`]: "export const label = () => 'second';",
  });
  assert.doesNotMatch(await project.run(build), /node_modules\/starling/, 'a warning');
  const second = await project.serve(t, start);
  // Until the first release stops, it is the owner, and its handlers run.
  await expectVisit(second, 2, 'first');
  await first.stop('SIGTERM');
  await second.until('GET /probe', /^probe: second$/);
  await expectVisit(second, 3, 'second');
  assert.doesNotMatch(first.output + second.output, /StarlingWarning/);
}

function projectOf(name: string, { documented, files, lib }: Application): Promise<Project> {
  const named = blocks.map((block) => [/^\/\/ (\S+)/.exec(block)?.[1] ?? '', block]);
  const shown = Object.fromEntries(named.filter(([path]) => documented.test(path)));
  const all = Object.entries<string>({ ...shown, ...sharedFiles, ...files });
  const placed = all.map(([path, text]) => [path.replace(/^lib\b/, lib), text]);
  return Project.create(name, Object.fromEntries(placed));
}

async function expectVisit(server: WebServer, count: number, label: string): Promise<void> {
  assert.equal(await server.send('POST /visit'), String(count), server.output);
  assert.equal(await server.send('GET /probe'), `probe: ${label}`, server.output);
  assert.match(await server.send('GET /shown'), new RegExp(`probe: ${label}`));
}

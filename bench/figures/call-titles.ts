/**
 * Describes a call of the benchmark `every-command` in words. Its measurements are named
 * "family: `template`", in the notation of `test/sweep/template.ts`.
 */

/** What the calls of a family work on. */
const subjects: Readonly<Record<string, string>> = {
  array: 'a large array',
  fivefold: 'a very large value',
  hash: 'a large hash',
  list: 'a large list',
  set: 'a large set',
  sort: 'a large collection',
  stream: 'a large stream',
  string: 'a long string',
  vectors: 'a large vector set',
  zset: 'a large sorted set',
};

/** Returns any other name unchanged. */
export function callTitle(name: string): string {
  const [, family, template] = /^([\w-]+): `(.*)`$/.exec(name) ?? [];
  if (template === undefined) return name;
  const commands = template.split(' & ').map((request) => {
    const [command] = /[A-Z][A-Z_.-]+(?: [A-Z][A-Z-]+\b)?/.exec(request) ?? [request];
    return `${request.startsWith('each ') ? 'many calls of ' : ''}\`${command}\``;
  });
  const subject = family in subjects ? ` on ${subjects[family]}` : '';
  const title = commands.join(', then ') + subject + argumentsText(template);
  return title[0].toUpperCase() + title.slice(1);
}

function argumentsText(template: string): string {
  if (template.includes(' ( ')) return ' with many arguments';
  return /<.+>/.test(template) ? ' with a long argument' : '';
}

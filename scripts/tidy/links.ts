/**
 * Checks that the files, directories and sections that the docs link to exist. Also checks that the
 * project paths in the docs' code spans exist.
 */
import { posix } from 'node:path';

const link = /\]\(([^)\s]+)\)/g;
const namedPath = /`((?:bench|docs|scripts|src|test)\/[\w./-]*\w\/?)`/g;
const heading = /^#{1,6} +(.+)$/gm;
/** URLs with a scheme are not checked. */
const isOutside = (target: string): boolean => /^[a-z]+:/.test(target);

const forContributors =
  /^(?:docs\/(?:decisions|formats|internals)(?:\/|$)|ARCHITECTURE\.md|CONTRIBUTING\.md)/;
/** These pages of the package show contributors the way to their pages. */
const homePages = ['README.md', 'docs/index.md'];

/**
 * Returns true if the npm package includes the path. The package has the users' part of `docs/` and
 * of the top-level documents, but no sources, tests or examples.
 */
const isShipped = (path: string): boolean =>
  /^(?:docs(?:\/|$)|[A-Z]+(?:\.md)?$)/.test(path) && !forContributors.test(path);

const mayLink = (from: string, to: string): boolean =>
  !isShipped(from) || isShipped(to) || (homePages.includes(from) && forContributors.test(to));

/** `paths` lists all files of the project. */
export function checkLinks(
  documents: ReadonlyMap<string, string>,
  paths: readonly string[],
): string[] {
  const files = new Set(paths);
  const exists = (path: string): boolean =>
    files.has(path) || paths.some((file) => file.startsWith(`${path.replace(/\/$/, '')}/`));
  return [...documents].flatMap(([path, text]) => {
    const broken: string[] = [];
    for (const [, target] of text.matchAll(link)) {
      if (isOutside(target)) continue;
      const [file, section] = target.split('#');
      const to = file === '' ? path : posix.join(posix.dirname(path), file);
      const sections = section === undefined ? undefined : sectionsOf(documents.get(to) ?? '');
      if (!exists(to)) broken.push(`${path}: links to ${target}, which does not exist`);
      else if (sections?.has(section) === false) {
        broken.push(`${path}: links to ${target}, and there is no such section`);
      } else if (!mayLink(path, to)) {
        broken.push(`${path}: links to ${target}, which the package lacks; give its path instead`);
      }
    }
    for (const [, named] of text.matchAll(namedPath)) {
      if (!exists(named)) broken.push(`${path}: names ${named}, which does not exist`);
    }
    return broken;
  });
}

/** Returns the anchors of a document's headings. */
export function sectionsOf(text: string): Set<string> {
  const names = [...text.matchAll(heading)].map(([, title]) =>
    title
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .replace(/ /g, '-'),
  );
  return new Set(names);
}

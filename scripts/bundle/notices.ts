/**
 * Collects the licenses of the libraries that are bundled into the package, and of their
 * dependencies. `npm run tidy` checks that the sources import no library that `layers.ts` omits.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundledLibraries } from '../layers.ts';

export const noticesFile = 'THIRD-PARTY-NOTICES.txt';

/** Covers `src/common/base/portable-math/logarithms.ts`. The license requires this wording. */
const fdlibmNotice = `fdlibm (SunPro)

Starling's logarithms and exponentials use the constants and the order of operations of fdlibm.

Copyright (C) 1993, 2004 by Sun Microsystems, Inc. All rights reserved.

Developed at SunPro, a Sun Microsystems, Inc. business.
Permission to use, copy, modify, and distribute this
software is freely granted, provided that this notice
is preserved.
`;

/** Returns the text of all license notices. */
export function thirdPartyNotices(root: string): string {
  const installed = (name: string, below = root): string => join(below, 'node_modules', name);
  const directories = new Set(
    Object.values(bundledLibraries)
      .flat()
      .map((name) => installed(name)),
  );
  for (const directory of directories) {
    const { dependencies = {} } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    for (const name of Object.keys(dependencies)) {
      const nested = installed(name, directory);
      directories.add(existsSync(nested) ? nested : installed(name));
    }
  }
  const heading = 'Starling includes the following third-party software.\n';
  const notices = [fdlibmNotice, ...[...directories].map(noticeOf)];
  return [heading, ...notices.sort()].join(`\n${'-'.repeat(80)}\n\n`);
}

/**
 * Returns the license notice of one library. Throws if the library has no license file, because the
 * library cannot be redistributed properly without one.
 */
export function noticeOf(directory: string): string {
  const read = (file: string): string => readFileSync(join(directory, file), 'utf8');
  const { license = 'see below', name, version } = JSON.parse(read('package.json'));
  const files = readdirSync(directory).filter((file) =>
    /^(?:licen[cs]e|copying|notice)/i.test(file),
  );
  if (files.length === 0 && license === 'Apache-2.0' && name.startsWith('@aws-sdk/')) {
    return `${name} ${version} (${license})\n\nSee the license of @aws-sdk/client-s3.\n`;
  }
  if (files.length === 0) throw new Error(`${name} is bundled but has no license file`);
  const texts = files.sort().map((file) => read(file).trim());
  return `${name} ${version} (${license})\n\n${texts.join('\n\n')}\n`;
}

/** Scan mode: prints the keys, one per line. They are quoted if the output mode is `standard`. */

import { quoteText } from '../../../common/base/words.ts';
import { print } from '../output.ts';
import type { Session } from '../session.ts';
import { KeyspaceScan } from './keyspace-scan.ts';

export async function runScan(session: Session): Promise<number> {
  const isQuoted = session.options.output === 'standard';
  for await (const keys of new KeyspaceScan(session).pages(true)) {
    print(keys.map((key) => `${isQuoted ? quoteText(key) : key}\n`).join(''));
  }
  return 0;
}

/** Reads arrays and the types of the modules of Redis 8. */
import {
  bytesOf,
  fieldsOf,
  listOf,
  numberOf,
  pairsOf,
  type Reply,
} from '../../common/replies/reply.ts';
import { readJson } from './json-reader.ts';
import { addRange, ask, askIfKnown, canonicalNumber, checked, type Reader } from './steps.ts';

const arrayIndexMax = String(2n ** 64n - 2n);
const seriesDetails = [
  'duplicatePolicy',
  'chunkSize',
  'chunkType',
  'ignoreMaxTimeDiff',
  'ignoreMaxValDiff',
];

/** Keyed by the reply of TYPE. */
export const moduleReaders: Readonly<Record<string, Reader>> = {
  *array(key, digest) {
    digest.add(yield* ask('ARNEXT', key));
    yield* addRange(digest, {
      length: numberOf(yield* ask('ARCOUNT', key)),
      *page(count, last) {
        return pairsOf(yield* ask('ARSCAN', key, indexAfter(last), arrayIndexMax, 'LIMIT', count));
      },
    });
  },

  *vectorset(key, digest) {
    const length = numberOf(yield* ask('VCARD', key));
    // Before Redis 8.4, the names can only be read all at once.
    const hasRanges = (yield* askIfKnown(['VRANGE', key, '-', '+', '1'])) !== undefined;
    const all = hasRanges
      ? undefined
      : listOf(yield* ask('VRANDMEMBER', key, length))
          .map(bytesOf)
          .sort();
    yield* addRange(digest, {
      length,
      *page(count, last, done) {
        const from = last === undefined ? '-' : `(${bytesOf(listOf(last)[0])}`;
        const names =
          all?.slice(done, done + count) ??
          listOf(yield* ask('VRANGE', key, from, '+', count)).map(bytesOf);
        const replies = yield names.flatMap((name) => [
          ['VEMB', key, name],
          ['VGETATTR', key, name],
        ]);
        return names.map((name, i) => [
          name,
          listOf(checked(replies[2 * i])).map((component) => Math.fround(numberOf(component))),
          bytesOf(checked(replies[2 * i + 1])),
        ]);
      },
    });
  },

  'ReJSON-RL': readJson,

  *'TSDB-TYPE'(key, digest) {
    const info = fieldsOf(yield* ask('TS.INFO', key));
    digest.add(['retentionTime', 'sourceKey'].map((name) => info.get(name)));
    for (const name of seriesDetails) {
      const text = bytesOf(info.get(name));
      if (text !== '') digest.addDetail(name, canonicalNumber(text));
    }
    for (const name of ['labels', 'rules']) {
      for (const item of listOf(info.get(name))) digest.addUnordered(item);
    }
    yield* addRange(digest, {
      length: numberOf(info.get('totalSamples')),
      *page(count, last) {
        const samples = pairsOf(yield* ask('TS.RANGE', key, indexAfter(last), '+', 'COUNT', count));
        return samples.map(([time, value]) => [time, canonicalNumber(bytesOf(value))]);
      },
    });
  },

  'MBbloom--': filterReader('BF.SCANDUMP'),
  MBbloomCF: filterReader('CF.SCANDUMP'),
};

/** No command returns the whole contents of these types. Their readers read what is visible. */
export const summaryReaders: Readonly<Record<string, Reader>> = {
  *'CMSk-TYPE'(key, digest) {
    const info = fieldsOf(yield* ask('CMS.INFO', key));
    digest.add(['width', 'depth', 'count'].map((name) => info.get(name)));
  },

  *'TopK-TYPE'(key, digest) {
    for (const item of pairsOf(yield* ask('TOPK.LIST', key, 'WITHCOUNT')))
      digest.addUnordered(item);
  },

  *'TDIS-TYPE'(key, digest) {
    const info = fieldsOf(yield* ask('TDIGEST.INFO', key));
    digest.add([info.get('Compression'), info.get('Observations')]);
    for (const command of ['TDIGEST.MIN', 'TDIGEST.MAX']) {
      digest.add(canonicalNumber(bytesOf(yield* ask(command, key))));
    }
  },

  *trietype0(key, digest) {
    digest.add(yield* ask('FT.SUGLEN', key));
  },
};

function indexAfter(pair: Reply | undefined): string {
  return pair === undefined ? '0' : String(BigInt(bytesOf(listOf(pair)[0])) + 1n);
}

function filterReader(command: string): Reader {
  return function* (key, digest) {
    for (let cursor = '0'; ;) {
      const [next, chunk] = listOf(yield* ask(command, key, cursor));
      cursor = bytesOf(next);
      if (cursor === '0') return;
      digest.add(chunk);
    }
  };
}

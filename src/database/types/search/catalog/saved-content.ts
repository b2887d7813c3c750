/**
 * Saves the content of indexes in a restart image, so that a start need not index the keys again.
 *
 * (1) Content is saved only if building the index again would find the same documents and terms.
 *     Any other index is built after the start, as it is without an image.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { Engine } from '../../../engine/engine.ts';
import type { DerivedState } from '../../descriptor.ts';
import type { SearchIndex } from '../index/search-index.ts';
import { searchSettings } from '../settings.ts';
import { catalogOf, type IndexEntry } from './catalog.ts';
import { indexerOf } from './indexer.ts';

type Saved = {
  readonly analysis: string;
  readonly indexes: { database: number; name: string; content: StateOf<SearchIndex> }[];
};

export const savedContent: DerivedState = {
  bytes: (engine) =>
    savable(engine).reduce((sum, { content }) => sum + content!.bytes + content!.spareBytes, 0),

  save(engine): Saved {
    indexerOf(engine).settle();
    const indexes = savable(engine).map(({ content, database, definition: { name } }) => {
      return { database, name, content: content!.save() };
    });
    return { analysis: analysisOf(engine), indexes };
  },

  restore(engine, saved) {
    const { analysis, indexes } = saved as Saved;
    if (analysis !== analysisOf(engine)) return;
    const indexer = indexerOf(engine);
    for (const { content, database, name } of indexes) {
      const entry = indexer.catalog.named(database, name)!;
      indexer.start(entry, false).restore(content);
      entry.resized();
    }
  },
};

/** See (1). */
function savable({ keyspace }: Engine): IndexEntry[] {
  return [...catalogOf(keyspace).entries].filter(
    ({ content, purge, scan, subset }) =>
      content?.canSave === true && (purge ?? scan ?? subset) === undefined,
  );
}

/** All that decides which terms a document has, besides the index's definition. */
function analysisOf(engine: Engine): string {
  const { documentBytesMax, elementsMax, termsMax, ...more } = searchSettings({ engine });
  const directives = [more.stemLengthMin, more.phoneticLengthMin, more.multiTextSlop];
  const limits = [documentBytesMax, elementsMax, termsMax];
  return [...directives, ...limits, engine.mode.hasExactReplicas].join(' ');
}

/** The implementation of search, which is loaded on first use. */

import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { TypeImplementation } from '../descriptor.ts';
import { Catalog, catalogOf } from './catalog/catalog.ts';
import { savedContent } from './catalog/saved-content.ts';
import { stampOf } from './cluster/stamp.ts';
import { synchronizerOf } from './cluster/synchronizer.ts';
import { searchCommands, searchWork } from './commands.ts';
import { OwnState } from './storage/own-state.ts';
import { Dictionaries } from './suggest/dictionaries.ts';
import { SuggestionReader, SuggestionWriter } from './suggest/rdb.ts';
import { SuggestionStore } from './suggest/store.ts';

export const implementation: TypeImplementation = {
  commands: searchCommands,
  work: searchWork,
  derived: savedContent,
  createStore: (host) => new SuggestionStore(host),
  createReader: (builder, input) => new SuggestionReader(builder, input),
  createWriter: (view, output) => new SuggestionWriter(view, output),
};

export const definitions = { catalogOf, stampOf, synchronizerOf };

export const states = {
  catalog: (keyspace: Keyspace) => new Catalog(keyspace),
  own: (keyspace: Keyspace) => new OwnState(keyspace),
  dictionaries: () => new Dictionaries(),
};

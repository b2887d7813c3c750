/** Runs the snapshot conformance suite with Node.js threads as the readers. */
import { snapshotConformance } from '../../storage/memory/snapshot.conformance.ts';
import { nodeTrial } from './trial.conformance.ts';

snapshotConformance('node threads', () => nodeTrial({}));

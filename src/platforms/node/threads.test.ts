/** Runs the thread conformance suite on the Node.js implementation. */
import { threadsConformance } from '../../common/platform/threads.conformance.ts';
import { nodeTrial } from './trial.conformance.ts';

threadsConformance('node threads', () => nodeTrial({}));

/** Runs the clock conformance suite on the Node.js implementation. */
import { clockConformance } from '../../common/platform/clock.conformance.ts';
import { nodeTrial } from './trial.conformance.ts';

clockConformance('node clock', () => nodeTrial({}));

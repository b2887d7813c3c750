/** Runs the conformance suite for random numbers on the Node.js implementation. */
import { randomConformance } from '../../common/platform/random.conformance.ts';
import { nodeTrial } from './trial.conformance.ts';

randomConformance('node random', () => nodeTrial({}));

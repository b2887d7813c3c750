/**
 * The API of the built package, for tests in directories that have a `package.json` of their own.
 * Node.js resolves the name `starling` only in files that belong to the project's package.
 */
// biome-ignore-all lint/performance/noBarrelFile: that is its purpose
export { startCluster, startRaft, startReplicas, startSentinel, startServer } from 'starling';
export { type Lab, lab } from 'starling/lab';

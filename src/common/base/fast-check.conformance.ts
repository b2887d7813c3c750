/** Tests import fast-check only through this file; see `fast-check-runs.conformance.ts`. */
// biome-ignore lint/performance/noBarrelFile lint/performance/noReExportAll: tests use `fc.`
export * as fc from './fast-check-runs.conformance.ts';

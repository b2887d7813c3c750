// biome-ignore lint/style/noDefaultExport: Vitest reads the default export
export default { test: { globals: true, setupFiles: ['starling/vitest'] } };

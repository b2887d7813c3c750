/** Vite itself looks up `localhost`, so only the workers lose the network. */
const setupFiles = ['../no-network.cjs'];
const intercepting = [...setupFiles, 'starling/intercept'];
const alias = { ioredis: 'starling/ioredis', redis: 'starling/redis' };

// biome-ignore lint/style/noDefaultExport: Vitest reads the default export
export default {
  test: {
    fileParallelism: false,
    projects: [
      { test: { name: 'mock', include: ['mock.test.mjs'], setupFiles: intercepting } },
      { test: { name: 'time', include: ['time.test.mjs', 'memory.test.mjs'], setupFiles } },
      { test: { name: 'busy', include: ['busy.test.mjs'] } },
      { test: { name: 'alias', include: ['alias.test.mjs'], setupFiles, alias } },
    ],
  },
};

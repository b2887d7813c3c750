/** Vite itself looks up `localhost`, so only the workers lose the network. */
const setupFiles = ['../no-network.cjs'];
const alias = { ioredis: 'starling/ioredis', redis: 'starling/redis' };

// biome-ignore lint/style/noDefaultExport: Vitest reads the default export
export default {
  test: {
    fileParallelism: false,
    projects: [
      { test: { name: 'mock', include: ['mock.test.mjs', 'time.test.mjs'], setupFiles } },
      { test: { name: 'alias', include: ['alias.test.mjs'], setupFiles, alias } },
    ],
  },
};

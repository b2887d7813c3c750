describe.each([false, true])('inline: %s', (inline) => {
  test.each([false, true])('a database runs under fake timers (legacy: %s)', async (isLegacy) => {
    jest.useFakeTimers({ legacyFakeTimers: isLegacy });
    jest.resetModules();
    const db = await require('starling/embedded').open(':memory:', { inline });
    expect(await db.call('SET', 'key', 'value')).toBe('OK');
    expect(await db.call('BLPOP', 'none', 0.01)).toBeNull();
    await db.close();
    jest.useRealTimers();
  });
});

/** The URL of a database's socket, in a form that both ioredis and node-redis understand. */

/** Only ioredis reads the password. node-redis 6 fails if a `unix://` URL has a login. */
export function urlOf(address: string, password: string): string {
  const login = password === '' ? [] : [`password=${encodeURIComponent(password)}`];
  if (address.startsWith('/')) return [`unix://${address}`, ...login].join('?');
  // A named pipe. node-redis decodes the path, and Windows resolves `a/b/c/../../..` to nothing.
  // ioredis does not decode it, but resolves the `..` segments to an empty path and reads the
  // query.
  const pipe = encodeURIComponent(`${address.slice(1).replaceAll('\\', '/')}/a/b/c`);
  return [`unix:///${pipe}/../../..?path=${encodeURIComponent(address)}`, ...login].join('&');
}

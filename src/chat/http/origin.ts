/**
 * Protects the web pages from requests that another site makes a visitor's browser send.
 *
 * Listening on 127.0.0.1 is not enough for that. Any page can post to a local port, which shows in the `Origin` header,
 * and a site can make its own name resolve to 127.0.0.1 (DNS rebinding), which shows in the `Host` header.
 */

/** The names of this machine. The page of another site cannot have them as its `Host`. */
const loopback = /^(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])$/i

/**
 * Whether a `Host` is a name of this machine or the configured public address. Another site can let its own name point here
 * (DNS rebinding).
 */
export function isOurHost(host: string, publicUrl: string | undefined): boolean {
  return loopback.test(host.replace(/:\d+$/, '')) || isPublicHost(host, publicUrl)
}

/** Returns whether a `Host` is the public address. Its port is optional, because nginx's `$host` leaves it out. */
export function isPublicHost(host: string, publicUrl: string | undefined): boolean {
  if (publicUrl === undefined) return false

  const { hostname, port, protocol } = new URL(publicUrl)
  const defaultPort = protocol === 'https:' ? '443' : '80'
  return [hostname, `${hostname}:${port || defaultPort}`].includes(host.toLowerCase())
}

/** Whether an `Origin` is that of the page under this `Host` or under the public address. */
export function isOurOrigin(origin: string, host: string, publicUrl: string | undefined): boolean {
  if (publicUrl !== undefined && origin === new URL(publicUrl).origin) return true

  // If a proxy has removed the port from the public `Host`, a page on the default port would match. It is another site.
  const isRewritten = isPublicHost(host, publicUrl) && host.toLowerCase() !== new URL(publicUrl!).host
  if (isRewritten) return false
  return origin === `http://${host}` || origin === `https://${host}`
}

/**
 * Protects the web pages from requests that another site makes through a visitor's browser.
 *
 * Listening on 127.0.0.1 isn't enough. Any page can post to a local port, which we detect from the `Origin` header. A
 * site can also make its own name resolve to 127.0.0.1 (DNS rebinding), which we detect from the `Host` header.
 */

/** Matches the loopback names and addresses. A page from another site can't have these as its `Host`. */
const loopback = /^(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])$/i

/** Returns whether a `Host` header is a loopback name or our public address. This prevents DNS rebinding. */
export function isOurHost(host: string, publicUrl: string | undefined): boolean {
  return loopback.test(host.replace(/:\d+$/, '')) || isPublicHost(host, publicUrl)
}

/** Returns whether a `Host` header is our public address. The port is optional, as nginx's `$host` omits it. */
export function isPublicHost(host: string, publicUrl: string | undefined): boolean {
  if (publicUrl === undefined) return false

  const { hostname, port, protocol } = new URL(publicUrl)
  const defaultPort = protocol === 'https:' ? '443' : '80'
  return [hostname, `${hostname}:${port || defaultPort}`].includes(host.toLowerCase())
}

/** Returns whether an `Origin` header matches our public address or the request's `Host`. */
export function isOurOrigin(origin: string, host: string, publicUrl: string | undefined): boolean {
  if (publicUrl !== undefined && origin === new URL(publicUrl).origin) return true

  // If a proxy removed the port from our public `Host`, don't compare with it: that would match another site on the
  // default port.
  const isRewritten = isPublicHost(host, publicUrl) && host.toLowerCase() !== new URL(publicUrl!).host
  if (isRewritten) return false
  return origin === `http://${host}` || origin === `https://${host}`
}

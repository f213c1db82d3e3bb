/**
 * Lets the bot's pages and webhooks live below the path of `http.publicUrl`, as in `https://example.com/quorum`.
 *
 * Some proxies remove that path from a request and others pass it on, so the listeners accept both forms.
 */

/** Returns the path of the public address without a trailing slash: `/quorum`, or an empty string if it has none. */
export function getPublicPath(publicUrl: string | undefined): string {
  if (publicUrl === undefined) return ''

  const segments = new URL(publicUrl).pathname.split('/').filter((segment) => segment !== '')
  return segments.map((segment) => `/${segment}`).join('')
}

/**
 * Builds a function that turns the target of a request into the one that the routes expect: `/quorum/api/me?a=b`
 * becomes `/api/me?a=b`.
 *
 * If a route itself begins with the public path, as with `https://example.com/api`, the two forms cannot be told apart.
 * The path is then left in place, and the proxy has to remove it.
 */
export function createPathRemover(publicPath: string, routePaths: readonly string[]): (target: string) => string {
  const isBelowPublicPath = (target: string): boolean =>
    target === publicPath || target.startsWith(`${publicPath}/`) || target.startsWith(`${publicPath}?`)
  const isAmbiguous = routePaths.some(isBelowPublicPath)

  return (target) => {
    const hasPublicPath = !isAmbiguous && isBelowPublicPath(target)
    const rest = hasPublicPath ? target.slice(publicPath.length) : target
    // A proxy that replaces `/quorum` with `/` sends `//api/me`.
    return rest.replace(/^\/*/, '/')
  }
}

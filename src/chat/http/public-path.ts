/**
 * Lets the bot serve its pages and webhooks under the path of `http.publicUrl`, as in `https://example.com/quorum`.
 *
 * Some proxies strip that path from a request and others forward it, so our listeners accept both forms.
 */

/** Returns the path of the public address without a trailing slash: `/quorum`, or an empty string if it has none. */
export function getPublicPath(publicUrl: string | undefined): string {
  if (publicUrl === undefined) return ''

  const segments = new URL(publicUrl).pathname.split('/').filter((segment) => segment !== '')
  return segments.map((segment) => `/${segment}`).join('')
}

/**
 * Builds a function that strips the public path from a request's URL: `/quorum/api/me?a=b` becomes `/api/me?a=b`.
 *
 * If one of our routes starts with the public path, as with `https://example.com/api`, we can't tell the two forms
 * apart. In that case we leave the path in place, and the proxy has to strip it.
 */
export function createPathRemover(publicPath: string, routePaths: readonly string[]): (target: string) => string {
  const isBelowPublicPath = (target: string): boolean =>
    target === publicPath || target.startsWith(`${publicPath}/`) || target.startsWith(`${publicPath}?`)
  const isAmbiguous = routePaths.some(isBelowPublicPath)

  return (target) => {
    const hasPublicPath = !isAmbiguous && isBelowPublicPath(target)
    const rest = hasPublicPath ? target.slice(publicPath.length) : target
    // Collapse leading slashes, because a proxy that replaces `/quorum` with `/` sends `//api/me`.
    return rest.replace(/^\/*/, '/')
  }
}

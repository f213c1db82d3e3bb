/**
 * Reads, sets and deletes the web chat's session cookie.
 *
 * The chat can be reached both directly on its own machine and at `http.publicUrl` through a proxy, and each address
 * has its own cookie. If `publicUrl` has a path, the public cookie is limited to that path, so that browsers don't send
 * it to the host's other applications.
 *
 * | `publicUrl`                | Public cookie                     | Direct cookie        |
 * |----------------------------|-----------------------------------|----------------------|
 * | `https://example.com`      | `__Host-quorum` on `/`            | `quorum` on `/`      |
 * | `https://example.com/chat` | `__Secure-quorum.chat` on `/chat` | `quorum.chat` on `/` |
 * | `http://example.com/chat`  | `quorum-at.chat` on `/chat`       | `quorum.chat` on `/` |
 *
 * Browsers only accept the two prefixes over TLS. `__Host-` also keeps other hosts of the domain from setting the
 * cookie, but requires the path `/`. The name includes the path, so that several chats can share a host.
 */
import type { Context } from 'hono'
import { deleteCookie, getCookie, setCookie } from 'hono/cookie'
import { isPublicHost } from '../http/origin.ts'
import { getPublicPath } from '../http/public-path.ts'

interface CookieSpec {
  name: string
  path: string
  secure: boolean
}

const toNameSuffix = (publicUrl: string | undefined): string => getPublicPath(publicUrl).replaceAll(/[^\w-]/g, '.')

function getDirectCookie(publicUrl: string | undefined): CookieSpec {
  return { name: `quorum${toNameSuffix(publicUrl)}`, path: '/', secure: false }
}

function getPublicCookie(publicUrl: string | undefined): CookieSpec {
  const secure = !publicUrl?.startsWith('http://')
  const path = getPublicPath(publicUrl)
  if (path === '') return secure ? { name: '__Host-quorum', path: '/', secure } : getDirectCookie(publicUrl)

  const prefix = secure ? '__Secure-quorum' : 'quorum-at'
  return { name: `${prefix}${toNameSuffix(publicUrl)}`, path, secure }
}

const toOptions = ({ path, secure }: CookieSpec) => ({ path, secure, httpOnly: true, sameSite: 'Strict' }) as const

/**
 * Returns whether the request came through the public address. Also checks `Origin`, because a proxy may rewrite `Host`
 * but leaves `Origin` intact.
 */
function isPublicRequest(c: Context, publicUrl: string | undefined): boolean {
  if (publicUrl === undefined) return false
  return isPublicHost(c.req.header('host') ?? '', publicUrl) || c.req.header('origin') === new URL(publicUrl).origin
}

/**
 * Returns the request's session cookie. The public host only accepts its own cookie, which with HTTPS can't have been
 * set over plain HTTP.
 */
export function sessionCookie(c: Context, publicUrl: string | undefined): string | undefined {
  const publicValue = getCookie(c, getPublicCookie(publicUrl).name)
  if (isPublicHost(c.req.header('host') ?? '', publicUrl)) return publicValue
  return publicValue ?? getCookie(c, getDirectCookie(publicUrl).name)
}

export function setSessionCookie(
  c: Context,
  session: { cookie: string; until: number },
  publicUrl: string | undefined,
): void {
  const spec = isPublicRequest(c, publicUrl) ? getPublicCookie(publicUrl) : getDirectCookie(publicUrl)
  setCookie(c, spec.name, session.cookie, { ...toOptions(spec), expires: new Date(session.until) })
}

export function deleteSessionCookies(c: Context, publicUrl: string | undefined): void {
  deleteIfSent(c, getPublicCookie(publicUrl))
  deleteIfSent(c, getDirectCookie(publicUrl))
}

function deleteIfSent(c: Context, spec: CookieSpec): void {
  if (getCookie(c, spec.name) !== undefined) deleteCookie(c, spec.name, toOptions(spec))
}

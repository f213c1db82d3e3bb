/**
 * Implements passwordless sign-in for the web chat.
 *
 * The person who runs Quorum creates a one-time link with `quorum web-login NAME`, and redeeming the link sets a
 * session cookie. The chat can be reached both over plain HTTP on its own machine and over HTTPS through a proxy, so
 * there are two cookies. The HTTPS address only accepts the `__Host-` cookie, which can't have been set over plain
 * HTTP.
 */
import { type Context, Hono } from 'hono'
import { deleteCookie, getCookie, setCookie } from 'hono/cookie'
import { acceptLanguage, defineTexts, interpolate, type Language, pickLanguage } from '../../core/language.ts'
import { en } from '../../text/en.ts'
import { es } from '../../text/es.ts'
import { isPublicHost } from '../http/origin.ts'
import { escapeHtml, plainPage, plainPageHeaders } from '../http/plain-page.ts'
import { getPublicPath } from '../http/public-path.ts'

const texts = defineTexts({ en: en.pages, es: es.pages })

interface Session {
  identity: string
  /** When the session expires, in milliseconds since the epoch. */
  until: number
}

/** `gone` means that the link has been used or has expired, and `slow` that there were too many attempts. */
type LinkFailure = 'gone' | 'slow'

/** Stores one-time links and the sessions that they start. `redeem` consumes a link, but `checkLink` doesn't. */
export interface Sessions {
  checkLink(token: string): Promise<{ identity: string } | LinkFailure>
  redeem(token: string): Promise<(Session & { cookie: string }) | LinkFailure>
  open(identity: string): Promise<Session & { cookie: string }>
  /** Returns the cookie's session, or `undefined` if the cookie is forged or expired, or the user has signed out. */
  readSession(cookie: string | undefined): Promise<Session | undefined>
  end(cookie: string | undefined): Promise<void>
}

/**
 * Returns the names of the HTTPS and HTTP session cookies.
 *
 * Browsers only accept a `__Host-` cookie if it is set over TLS, by the exact host, and for the path `/`. Chats under
 * different paths of one host therefore can't scope their cookies by path, so we add the path to the cookie's name.
 */
function getCookieNames(publicUrl: string | undefined): { secure: string; plain: string } {
  const suffix = getPublicPath(publicUrl).replaceAll(/[^\w-]/g, '.')
  return { secure: `__Host-quorum${suffix}`, plain: `quorum${suffix}` }
}

/** Returns the request's session cookie. At the public HTTPS address, only the `__Host-` cookie is accepted. */
export function sessionCookie(c: Context, publicUrl: string | undefined): string | undefined {
  // Fall back to the cookie names without a path, which Quorum 0.5.0 and earlier used.
  const readCookie = (kind: 'secure' | 'plain'): string | undefined =>
    getCookie(c, getCookieNames(publicUrl)[kind]) ?? getCookie(c, getCookieNames(undefined)[kind])

  const secureCookie = readCookie('secure')
  if (secureCookie !== undefined) return secureCookie

  const isPublic = isSecure(publicUrl) && isPublicHost(c.req.header('host') ?? '', publicUrl)
  return isPublic ? undefined : readCookie('plain')
}

const isSecure = (publicUrl: string | undefined) => publicUrl?.startsWith('https://') === true

/**
 * Returns whether the request came through the public HTTPS address. Also checks `Origin`, because a proxy may rewrite
 * `Host` but leaves `Origin` intact.
 */
function isTlsRequest(c: Context, publicUrl: string | undefined): boolean {
  if (publicUrl === undefined || !isSecure(publicUrl)) return false
  return isPublicHost(c.req.header('host') ?? '', publicUrl) || c.req.header('origin') === new URL(publicUrl).origin
}

/**
 * Returns the routes for signing in and out.
 *
 * `GET /sign-in?link=…` only shows the user's name and a button, because chat platforms fetch links to preview them.
 * The button's POST consumes the link and sets the cookie. `POST /api/sign-out` ends the session.
 */
export function signInPages(sessions: Sessions, publicUrl: string | undefined): Hono {
  const app = new Hono()

  app.get('/sign-in', async (c) => {
    const link = c.req.query('link') ?? ''
    const linkStatus = await sessions.checkLink(link)
    return typeof linkStatus === 'string'
      ? sendLinkFailure(c, linkStatus)
      : sendSignInPage(c, link, linkStatus.identity)
  })

  app.post('/sign-in', async (c) => {
    const { link } = await c.req.parseBody()
    const session = await sessions.redeem(typeof link === 'string' ? link : '')
    if (typeof session === 'string') return sendLinkFailure(c, session)

    setSessionCookie(c, session, publicUrl)
    // Use a relative URL, because a proxy may serve the chat under a subpath.
    return c.redirect('./', 303)
  })

  app.post('/api/sign-out', async (c) => {
    await sessions.end(sessionCookie(c, publicUrl))
    const cookieNames = getCookieNames(publicUrl)
    deleteCookie(c, cookieNames.plain, { path: '/', httpOnly: true, sameSite: 'Strict' })
    deleteCookie(c, cookieNames.secure, { path: '/', httpOnly: true, sameSite: 'Strict', secure: true })
    return c.json({})
  })

  return app
}

export function setSessionCookie(
  c: Context,
  session: Session & { cookie: string },
  publicUrl: string | undefined,
): void {
  const cookieNames = getCookieNames(publicUrl)
  const secure = isTlsRequest(c, publicUrl)
  setCookie(c, secure ? cookieNames.secure : cookieNames.plain, session.cookie, {
    path: '/',
    httpOnly: true,
    sameSite: 'Strict',
    secure,
    expires: new Date(session.until),
  })
}

const chooseLanguage = (c: Context): Language =>
  pickLanguage(...acceptLanguage(c.req.header('accept-language'))) ?? 'en'

/** Headers for pages with a form. With `no-referrer`, the browser would submit our form with `Origin: null`. */
export const formHeaders = { ...plainPageHeaders, 'referrer-policy': 'same-origin' }

function sendSignInPage(c: Context, link: string, identity: string): Response {
  const language = chooseLanguage(c)
  const strings = texts[language]
  const who = identity.replace(/^web:/, '')
  const body = `<p>${escapeHtml(interpolate(strings.signInAsk, { who }))}</p>
<form method="post" action="sign-in">
<input type="hidden" name="link" value="${escapeHtml(link)}">
<button type="submit">${escapeHtml(interpolate(strings.signInButton, { who }))}</button>
</form>`
  return c.body(plainPage({ language, title: strings.signIn, body }), 200, formHeaders)
}

function sendLinkFailure(c: Context, failure: LinkFailure): Response {
  const language = chooseLanguage(c)
  const strings = texts[language]
  const hint =
    failure === 'slow' ? strings.slow : interpolate(strings.linkGoneHint, { command: 'quorum web-login NAME' })
  const page = plainPage({ language, title: strings.linkGone, body: `<p>${escapeHtml(hint)}</p>` })
  return failure === 'slow'
    ? c.body(page, 429, { ...formHeaders, 'retry-after': '60' })
    : c.body(page, 404, formHeaders)
}

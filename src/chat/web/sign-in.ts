/**
 * Signs people in to the web chat, which has no passwords.
 *
 * Whoever runs Quorum makes a one-time link with `quorum web-login NAME`, and redeeming it sets a session cookie. The
 * chat can be reached both over plain HTTP on its own machine and over HTTPS through a proxy, so there are two cookies,
 * and the HTTPS address accepts only the one that plain HTTP cannot have set.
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
  /** Milliseconds since the epoch. */
  until: number
}

/** The link is used up or has expired (`gone`), or there were too many tries (`slow`). */
type LinkFailure = 'gone' | 'slow'

/** One-time links and the sessions that they open. `checkLink` does not use a link up; `redeem` does. */
export interface Sessions {
  checkLink(token: string): Promise<{ identity: string } | LinkFailure>
  redeem(token: string): Promise<(Session & { cookie: string }) | LinkFailure>
  open(identity: string): Promise<Session & { cookie: string }>
  /** Finds the session of a cookie. One that is forged, expired or signed out has none. */
  readSession(cookie: string | undefined): Promise<Session | undefined>
  end(cookie: string | undefined): Promise<void>
}

/**
 * Returns the names of the two session cookies. Browsers accept the prefix `__Host-` only over TLS, from this very host
 * and for the path `/`. So chats below different paths of one host keep their sessions apart by the cookies' names.
 */
function getCookieNames(publicUrl: string | undefined): { secure: string; plain: string } {
  const suffix = getPublicPath(publicUrl).replaceAll(/[^\w-]/g, '.')
  return { secure: `__Host-quorum${suffix}`, plain: `quorum${suffix}` }
}

/** The session cookie of a request. At the public https address only the one with the prefix counts. */
export function sessionCookie(c: Context, publicUrl: string | undefined): string | undefined {
  // Sessions of Quorum 0.5.0 and earlier have the names without a path.
  const readCookie = (kind: 'secure' | 'plain'): string | undefined =>
    getCookie(c, getCookieNames(publicUrl)[kind]) ?? getCookie(c, getCookieNames(undefined)[kind])

  const secureCookie = readCookie('secure')
  if (secureCookie !== undefined) return secureCookie

  const isPublic = isSecure(publicUrl) && isPublicHost(c.req.header('host') ?? '', publicUrl)
  return isPublic ? undefined : readCookie('plain')
}

const isSecure = (publicUrl: string | undefined) => publicUrl?.startsWith('https://') === true

/** Proxies can replace the `Host`, but not the `Origin`. */
function isTlsRequest(c: Context, publicUrl: string | undefined): boolean {
  if (publicUrl === undefined || !isSecure(publicUrl)) return false
  return isPublicHost(c.req.header('host') ?? '', publicUrl) || c.req.header('origin') === new URL(publicUrl).origin
}

/**
 * `GET /sign-in?link=…` shows who would be signed in, and a button whose POST uses the link up and sets the cookie: chat platforms
 * open links to preview them. `POST /api/sign-out` ends the session.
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
    // Relative, since a proxy can serve the chat below a path.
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

/** With `no-referrer` the POST of our own form would have `Origin: null`. */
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

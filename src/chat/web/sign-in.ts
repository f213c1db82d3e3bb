/**
 * Implements passwordless sign-in for the web chat.
 *
 * The person who runs Quorum creates a one-time link with `quorum web-login NAME`, and redeeming the link sets a
 * session cookie. session-cookie.ts chooses the cookie's name and path.
 */
import { type Context, Hono } from 'hono'
import { acceptLanguage, defineTexts, interpolate, type Language, pickLanguage } from '../../core/language.ts'
import { en } from '../../text/en.ts'
import { es } from '../../text/es.ts'
import { escapeHtml, plainPage, plainPageHeaders } from '../http/plain-page.ts'
import { deleteSessionCookies, sessionCookie, setSessionCookie } from './session-cookie.ts'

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
  /** Returns the cookie's session, or `undefined` if the cookie is forged or the session has expired or ended. */
  readSession(cookie: string | undefined): Promise<Session | undefined>
  end(cookie: string | undefined): Promise<void>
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
    deleteSessionCookies(c, publicUrl)
    return c.json({})
  })

  return app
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
